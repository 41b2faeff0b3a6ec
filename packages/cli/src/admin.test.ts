import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { createServer } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { callAdmin } from './admin.ts';

it('says that a change may have been made when the peer took it and did not answer', async () => {
  const dataDirectory = mkdtempSync(join(tmpdir(), 'holdfast-admin-'));
  onTestFinished(() => rmSync(dataDirectory, { recursive: true }));
  const failureOf = (method: string): Promise<unknown> =>
    callAdmin({ dataDirectory }, method, '/v1/volumes/v/snapshots').catch(String);
  expect(await failureOf('POST')).not.toMatch(/may still/);
  const server = createServer(({ socket }) => socket.destroy());
  onTestFinished(() => void server.close());
  await once(server.listen(join(dataDirectory, 'admin.sock')), 'listening');
  expect(await failureOf('POST')).toMatch(/may still take effect: look/);
  expect(await failureOf('GET')).not.toMatch(/may still take effect/);
});
