import { expect, it } from 'vitest';
import { DirectoryOwners, REST_MS } from './directory-owners.ts';
import { keyOf, type ServerProcess } from './servers.ts';

const DATA = { device: '7:0', path: '/files/data' };
const KEY = keyOf(DATA) ?? '';

/** A process of PostgreSQL in the data directory. Lower numbers are older. */
function server(pid: number, container: string, more: Partial<ServerProcess> = {}): ServerProcess {
  const usual = { database: 'PostgreSQL', isSetUp: false, directory: DATA } as const;
  return { pid, startedAt: pid, container, ...usual, ...more };
}

const census = (servers: ServerProcess[], nowMs = 0, livesOn = false) => ({
  servers,
  nowMs,
  livesOn: () => livesOn,
});

it('keeps a directory for a server that was let in and has not entered it yet', () => {
  const owners = new DirectoryOwners();
  const older = server(1, 'a', { directory: undefined });
  const younger = server(2, 'b', { directory: undefined });
  owners.settle(KEY, census([older, younger]), younger);
  expect(owners.settle(KEY, census([older, younger]), older)).toEqual({ server: younger });
});

it('keeps it while a backend has outlived its postmaster, and no longer', () => {
  const owners = new DirectoryOwners();
  const [postmaster, backend, next] = [server(1, 'a'), server(2, 'a'), server(3, 'b')];
  owners.settle(KEY, census([postmaster, backend]));
  expect(owners.settle(KEY, census([backend, next]), next)).toEqual({ server: backend });
  expect(owners.settle(KEY, census([next]), next)).toEqual({ server: next });
});

it('gives it after a restart to the PostgreSQL that runs, although the one that asks is older', () => {
  const [asker, running] = [server(1, 'a'), server(2, 'b')];
  const owner = new DirectoryOwners().settle(KEY, census([asker, running]), asker);
  expect(owner).toEqual({ server: running });
});

it('gives it after a restart to the older Redis, although that is the one that asks', () => {
  const redis = { database: 'Redis or Valkey' } as const;
  const [saving, later] = [server(1, 'a', redis), server(2, 'b', redis)];
  const owner = new DirectoryOwners().settle(KEY, census([later, saving]), saving);
  expect(owner).toEqual({ server: saving });
});

it('keeps it between the servers that make a database, and for a while after the last', () => {
  const owners = new DirectoryOwners();
  const initdb = server(1, 'a', { isSetUp: true, directory: undefined });
  const replica = server(3, 'b');
  owners.settle(KEY, census([initdb, server(2, 'a')]));
  const ownerAt = (nowMs: number, ...more: ServerProcess[]) =>
    owners.settle(KEY, census([...more, replica], nowMs, true), replica);
  expect(ownerAt(0, initdb)).toEqual({ server: initdb });
  expect(ownerAt(2 * REST_MS)).toEqual({ server: initdb, restsSinceMs: 2 * REST_MS });
  expect(ownerAt(3 * REST_MS - 1)?.server).toEqual(initdb);
  expect(ownerAt(3 * REST_MS)).toEqual({ server: replica });
});

it('forgets a server that has only passed through', () => {
  const owners = new DirectoryOwners();
  owners.settle(KEY, census([server(1, 'a')]));
  const moved = server(1, 'a', { directory: { ...DATA, path: '/files/data/own' } });
  expect(owners.settle(KEY, census([moved]))).toBeUndefined();
  expect(owners.keys()).toEqual([]);
});
