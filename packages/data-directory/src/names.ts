/** The names of what lies in a data directory. docs/internals/formats.md says what each holds. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';

/** Directly in the directory. */
export const DATA_NAMES = {
  version: 'VERSION',
  lock: 'LOCK',
  identity: 'identity',
  joining: 'joining.json',
  map: 'map.json',
  twin: 'TWIN',
  recovery: 'recovery.json',
  split: 'SPLIT',
  generations: 'generations.json',
  bucket: 'bucket.json',
  disks: 'disks.json',
  log: 'raft',
  state: 'state',
  chunks: 'chunks',
  discovery: 'discovery',
  history: 'history',
  mounted: 'mounted',
  mirrors: 'mirrors',
  volumeDriver: 'volume-driver',
  podHooks: 'pod-hooks.json',
  adminSocket: 'admin.sock',
  dashboardSocket: 'ui.sock',
  dashboardSessions: 'ui-sessions.json',
} as const;

/** In its directory `identity`. */
export const IDENTITY_NAMES = {
  identity: 'identity.json',
  ca: 'ca.pem',
  cert: 'cert.pem',
  key: 'key.pem',
  caKey: 'ca-key.pem',
  founding: 'founding.json',
  started: 'started',
} as const;

/** The path of a file of the host's identity. */
export function identityPath(dataDirectory: string, file: keyof typeof IDENTITY_NAMES): string {
  return join(dataDirectory, DATA_NAMES.identity, IDENTITY_NAMES[file]);
}

/** Where a peer keeps its intent logs. */
export function intentsPath(dataDirectory: string): string {
  return join(dataDirectory, DATA_NAMES.log, 'intents');
}

/** The file on which a process holds a lock of fcntl(2) while it uses the directory. LevelDB names it. */
export function lockPath(dataDirectory: string): string {
  return join(dataDirectory, DATA_NAMES.lock, 'LOCK');
}

/** Whether this host belongs to a cluster, as peer or client. */
export function isMember(dataDirectory: string): boolean {
  return existsSync(identityPath(dataDirectory, 'identity'));
}
