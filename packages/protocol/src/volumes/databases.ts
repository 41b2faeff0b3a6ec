/**
 * Recognizes the data directories of database servers. Two servers that open one on two hosts destroy it, so a volume whose
 * access nobody has chosen gets access 'single' when it has one.
 */

/** The servers' names, for people. */
export const DATABASES = [
  'PostgreSQL',
  'MySQL',
  'MySQL or MariaDB',
  'MongoDB',
  'Redis or Valkey',
  'etcd',
  'Prometheus',
] as const;

/** One of {@link DATABASES}. */
export type Database = (typeof DATABASES)[number];

/** Levels below a volume's root at which a data directory without a running server is found: PostgreSQL's image uses `18/docker`. */
export const DATABASE_DEPTH_MAX = 2;

/** Entries of a directory that are read to recognize it. They are listed oldest first, and a server makes its own files first. */
export const DATABASE_ENTRIES_MAX = 256;

/** Names that are enough to recognize a data directory. The first one that is present decides. */
const MARKERS: readonly (readonly [name: string, database: Database])[] = [
  ['PG_VERSION', 'PostgreSQL'],
  ['mysql.ibd', 'MySQL'],
  ['ibdata1', 'MySQL or MariaDB'],
  ['aria_log_control', 'MySQL or MariaDB'],
  ['WiredTiger', 'MongoDB'],
  ['WiredTiger.wt', 'MongoDB'],
  ['mongod.lock', 'MongoDB'],
  ['appendonlydir', 'Redis or Valkey'],
  ['appendonly.aof', 'Redis or Valkey'],
  ['chunks_head', 'Prometheus'],
  ['queries.active', 'Prometheus'],
];

const REDIS_DUMP = /^(dump|temp-\d+)\.rdb$/;
const BESIDE_REDIS_DUMP = /^\.|\.(rdb|conf|acl|log|pid|sock)$/;

/**
 * Files that a server makes when it starts or saves. In this order: PostgreSQL, InnoDB, WiredTiger, etcd, Prometheus, and two
 * of Redis. Copies of its directory have some of them too.
 */
const MADE_BY_SERVER =
  /^(postmaster\.pid|ibtmp1|WiredTiger\.turtle\.set|wal\.tmp|queries\.active|temp-\d+\.rdb|temp-rewriteaof-.*\.aof)$/;

/** Without append-only files, Redis makes no file until it saves, which may take an hour. But it looks this up when it starts. */
export const LOOKED_UP_BY_SERVER = 'dump.rdb';

const SERVER_PROCESS =
  /^((.*-)?(postgres|postmaster)|mysqld|mariadbd|mongod|(redis|valkey|keydb)-server|etcd|prometheus)$/;

/** The server whose data directory has entries of these names; undefined for any other directory. */
export function databaseAmong(names: readonly string[]): Database | undefined {
  const has = (name: string): boolean => names.includes(name);
  const marked = MARKERS.find(([name]) => has(name));
  if (marked !== undefined) return marked[1];
  // This is etcd's directory `member`. Its log is called wal.tmp until it is complete.
  if (has('snap') && (has('wal') || has('wal.tmp'))) return 'etcd';
  // A dump among other files is a backup, or was left behind.
  const hasDump = names.some((name) => REDIS_DUMP.test(name));
  if (hasDump && names.every((name) => BESIDE_REDIS_DUMP.test(name))) return 'Redis or Valkey';
  return undefined;
}

/** Whether a process of this name, as in proc_pid_comm(5), is a database server. */
export function isServerProcess(name: string): boolean {
  return SERVER_PROCESS.test(name);
}

/** Whether a database server makes a file of this name in its data directory when it starts or saves. */
export function isMadeByServer(name: string): boolean {
  return MADE_BY_SERVER.test(name);
}

/**
 * The advice for a volume in which a database was detected, with the command that changes its
 * access. `isSingle` says that the volume was given access 'single' for that reason. Otherwise,
 * containers on several hosts were already using it.
 */
export function databaseAdvice(volume: string, database: Database, isSingle: boolean): string {
  const set = `holdfast volume set ${volume}`;
  const allow = `if no two servers will ever open the same files, allow several hosts with '${set} access=many'`;
  return isSingle
    ? `access was set to single because ${database} keeps its data here, and a server on a second host would destroy it; give a service one replica and --update-order stop-first, or, ${allow}`
    : `${database} keeps its data here, and servers on two hosts would destroy it: stop the containers on all hosts but one and run '${set} access=single'; or, ${allow}`;
}
