import { mkdirSync, mkdtempSync, readdirSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { sealedJson } from '@holdfast/durable';
import { freePorts } from '@holdfast/rpc/testing/free-ports';
import { afterAll, expect, it } from 'vitest';
import { LOOPBACK } from '../testing/peers.ts';
import { noteMembership, refuseLostMember } from './empty-disk-guard.ts';
import { initCluster } from './init.ts';

const root = mkdtempSync(join(tmpdir(), 'holdfast-note-'));
afterAll(() => rmSync(root, { recursive: true }));

it('tells a lost disk from a new host, and how to join again', async () => {
  const [data, notes] = [join(root, 'data_1'), join(root, 'notes')];
  await refuseLostMember(data, notes);
  const port = await freePorts();
  const options = { dataDirectory: data, name: 'n1', address: LOOPBACK, port, zone: 'rack' };
  const { clusterId } = await initCluster(options);
  const other = { number: 2, state: 'up', grpcAddress: '10.0.0.2:7400' };
  const gone = { number: 3, state: 'out', grpcAddress: '10.0.0.3:7400' };
  const peers = [{ number: 1, state: 'up', grpcAddress: `${LOOPBACK}:${port}` }, gone, other];
  writeFileSync(join(data, 'map.json'), sealedJson({ peers }));
  await noteMembership(data, notes);
  await refuseLostMember(data, notes);
  renameSync(data, join(root, 'unmounted'));
  const command = `holdfast join TOKEN --peer 10.0.0.2:7400 --name n1 --address ${LOOPBACK} --port ${port} --zone rack`;
  for (const look of ['gone', 'empty']) {
    if (look === 'empty') mkdirSync(data);
    await expect(refuseLostMember(data, notes), look).rejects.toMatchObject({
      code: 'CONFLICT',
      message: expect.stringContaining(`'${command}' here`),
      detail: { clusterId },
    });
  }
  await refuseLostMember(join(root, 'data', '1'), notes); // another directory, whatever its name
  const [file = ''] = readdirSync(notes);
  writeFileSync(join(notes, file), '{');
  await expect(refuseLostMember(data, notes)).rejects.toThrow(/token create/);
});

it('names an IPv6 peer so that a shell does not take it for a pattern', async () => {
  const [data, notes] = [join(root, 'data_2'), join(root, 'notes_2')];
  const port = await freePorts();
  await initCluster({ dataDirectory: data, name: 'n1', address: LOOPBACK, port });
  const peers = [{ number: 2, state: 'up', grpcAddress: '[fd00::2]:7400' }];
  writeFileSync(join(data, 'map.json'), sealedJson({ peers }));
  await noteMembership(data, notes);
  rmSync(data, { recursive: true });
  await expect(refuseLostMember(data, notes)).rejects.toThrow('--peer "[fd00::2]:7400" --name');
});
