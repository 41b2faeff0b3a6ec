import type { TLSSocket } from 'node:tls';
import { expect, it } from 'vitest';
import { peerIdentity } from './identity.ts';

it('takes no role from a host name', () => {
  // As Node.js shows names with an apostrophe.
  const subjectaltname = `URI:"holdfast://cc/client/'", DNS:"URI:holdfast://cc/node/1 '"`;
  const socket = { getPeerCertificate: () => ({ subjectaltname, serialNumber: '41' }) };
  expect(() => peerIdentity(socket as TLSSocket, 'cc')).toThrow('no Holdfast certificate');
});
