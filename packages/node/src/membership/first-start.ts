/** The first start of the first peer: it tells its new system shard what init decided. */

import { createPublicKey } from 'node:crypto';
import { FEATURE_LEVEL, HoldfastError } from '@holdfast/protocol';
import { type PeerFacts, TABLE_VERSION } from '@holdfast/registry';
import { describeCertificate } from '@holdfast/rpc/certificates';
import type { Registry } from '@holdfast/shard/system/registry';
import { keyText } from '@holdfast/wire';
import { forgetFounding, type PeerIdentityFiles } from './identity.ts';

/** May be cut short at any point and repeated. */
export async function found(
  dataDirectory: string,
  identity: PeerIdentityFiles,
  facts: PeerFacts,
  registry: Registry,
): Promise<void> {
  const { founding, clusterId, clusterName } = identity;
  if (founding === undefined) return;
  const { serial } = describeCertificate(identity.tls.cert).identity;
  const { volumeShards, tokens } = founding;
  await registry.execute({
    op: 'init-cluster',
    clusterId,
    name: clusterName,
    volumeShards,
    tableVersion: TABLE_VERSION,
    level: FEATURE_LEVEL,
    peer: facts,
    serial,
  });
  const key = keyText(createPublicKey(identity.tls.key));
  await registry.execute({ op: 'note-peer-key', peer: identity.number, key });
  for (const token of tokens) {
    try {
      await registry.execute({ op: 'create-token', token });
    } catch (error) {
      if (!(error instanceof HoldfastError) || error.code !== 'EEXIST') throw error;
    }
  }
  await forgetFounding(dataDirectory);
}
