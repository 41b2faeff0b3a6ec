/** Workloads of programs that people run on a volume. */
import {
  appendFileSync,
  chownSync,
  existsSync,
  mkdirSync,
  readdirSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import {
  bytesPerSecond,
  type Figure,
  latency,
  operationsPerSecond,
  timed,
} from '@holdfast/host/bench/figures';
import { repeat } from '@holdfast/host/bench/repeat';
import type { Figures } from '@holdfast/host/bench/workloads';
import { Postgres } from '../applications/postgres.ts';
import { command } from '../applications/processes.ts';
import type { Scale } from './scale.ts';
import { withSourceTree } from './source-tree.ts';

/** Extracts a tar of a source tree. */
export function tar(directory: string): Promise<Figures> {
  return withSourceTree(async (tree, files) => {
    const archive = `${tree}.tar`;
    await command('tar', ['-C', tree, '-cf', archive, '.']);
    const target = join(directory, 'tar');
    mkdirSync(target);
    const ms = await timed(async () => {
      await command('tar', ['-C', target, '-xf', archive]);
    });
    return { 'extract a tar, files': operationsPerSecond(files, ms) };
  });
}

/** Clones a repository with one commit of a source tree, and looks for changes. */
export function git(directory: string): Promise<Figures> {
  return withSourceTree(async (tree, files) => {
    const run = (...args: string[]) => command('git', ['-C', tree, ...args]);
    await run('init', '-q');
    await run('add', '--force', '.');
    const author = ['-c', 'user.name=bench', '-c', 'user.email=bench@example.org'];
    await run(...author, 'commit', '-q', '-m', 'all');
    await run('gc', '-q');
    const target = join(directory, 'git');
    const cloneMs = await timed(async () => {
      // Hard links would spare the local disk alone the copy.
      await command('git', ['clone', '-q', '--no-hardlinks', tree, target]);
    });
    const statusMs = await timed(async () => {
      await command('git', ['-C', target, 'status', '--porcelain']);
    });
    return {
      'git clone, files': operationsPerSecond(files, cloneMs),
      'git status': latency(statusMs),
    };
  });
}

/** `npm ci` of the libraries in the source tree: from archives on the local disk, and without what they depend on. */
export function npm(directory: string): Promise<Figures> {
  return withSourceTree(async (tree, files) => {
    const dependencies: Record<string, string> = {};
    for (const name of readdirSync(tree)) {
      writeFileSync(join(tree, name, 'package.json'), JSON.stringify({ name, version: '1.0.0' }));
      await command('tar', ['-C', tree, '-czf', `${tree}-${name}.tgz`, name]);
      dependencies[name] = `file:${tree}-${name}.tgz`;
    }
    const project = join(directory, 'npm');
    mkdirSync(project);
    writeFileSync(join(project, 'package.json'), JSON.stringify({ dependencies }));
    const how = [
      '--prefix',
      project,
      '--cache',
      `${tree}-cache`,
      '--offline',
      '--no-audit',
      '--no-update-notifier',
    ];
    await command('npm', ['install', '--package-lock-only', ...how]);
    const ms = await timed(async () => {
      await command('npm', ['ci', ...how]);
    });
    return { 'npm ci, files': operationsPerSecond(files, ms) };
  });
}

/** Commits of one row each with synchronous=FULL: with a rollback journal, as SQLite does by default, and with WAL. */
export async function sqlite(directory: string, scale: Scale): Promise<Figures> {
  const commits = async (journal: 'DELETE' | 'WAL'): Promise<Figure> => {
    const database = new DatabaseSync(join(directory, `commits-${journal}.db`));
    try {
      database.exec(`PRAGMA journal_mode=${journal}; PRAGMA synchronous=FULL`);
      database.exec('CREATE TABLE t (id INTEGER PRIMARY KEY, text TEXT)');
      const insert = database.prepare('INSERT INTO t (text) VALUES (?)');
      const { times, ms } = await repeat(scale.sqliteCommits, scale, (i) => insert.run(`row ${i}`));
      return operationsPerSecond(times, ms);
    } finally {
      database.close();
    }
  };
  return {
    'SQLite commits, journal,': await commits('DELETE'),
    'SQLite commits, WAL,': await commits('WAL'),
  };
}

/** Four clients replay what a file server was asked; nothing where dbench is not installed. */
export async function dbench(directory: string, scale: Scale): Promise<Figures> {
  if (!existsSync('/usr/share/dbench/client.txt')) return {};
  const target = join(directory, 'dbench');
  mkdirSync(target);
  const seconds = String(scale.runSeconds);
  const report = await command('dbench', ['-D', target, '-t', seconds, '--skip-cleanup', '4']);
  const megabytes = /^Throughput ([\d.]+) MB\/sec/m.exec(report)?.[1];
  if (megabytes === undefined) throw new Error(`dbench names no throughput: ${report}`);
  return { 'dbench, 4 clients': bytesPerSecond(Number(megabytes) * 1e6, 1_000) };
}

/** Makes a database cluster, then has one client of pgbench use it, and eight; nothing where PostgreSQL is not installed. */
export function postgresql(directory: string, { runSeconds }: Scale): Promise<Figures> {
  return withPgbench(join(directory, 'postgresql'), async (server, { initMs, loadMs }) => ({
    'PostgreSQL initdb': latency(initMs),
    'PostgreSQL, load of pgbench at scale 8': latency(loadMs),
    'PostgreSQL transactions, 1 client,': await transactions(server, 1, runSeconds),
    'PostgreSQL transactions, 8 clients,': await transactions(server, 8, runSeconds),
  }));
}

/** Runs pgbench until checkpoints, vacuum and the file system's own background work have all begun. */
export function steady(directory: string, { steadySeconds, signal }: Scale): Promise<Figures> {
  return withPgbench(join(directory, 'steady'), async (server) => {
    const tenths: Figure[] = [];
    while (tenths.length < 10) {
      signal?.throwIfAborted();
      tenths.push(await transactions(server, 8, steadySeconds / 10));
    }
    const name = `PostgreSQL transactions, 8 clients for ${steadySeconds} s`;
    return {
      [`${name}, first tenth,`]: tenths[0] as Figure,
      [`${name}, last tenth,`]: tenths.at(-1) as Figure,
      [`${name}, slowest tenth,`]: tenths.reduce((a, b) => (b.value < a.value ? b : a)),
    };
  });
}

/** Runs `measure` on a new server with the tables of pgbench. They have a branch for each of eight clients, which else wait for each other's rows. */
async function withPgbench(
  data: string,
  measure: (server: Postgres, took: { initMs: number; loadMs: number }) => Promise<Figures>,
): Promise<Figures> {
  if (!existsSync('/usr/lib/postgresql')) return {};
  const owner = Postgres.owner();
  mkdirSync(data, { mode: 0o700 });
  chownSync(data, owner.uid, owner.gid);
  const server = new Postgres(data, owner);
  try {
    const initMs = await timed(() => server.initialise());
    appendFileSync(join(data, 'postgresql.conf'), 'log_min_messages = fatal\n');
    await server.start();
    const loadMs = await timed(async () => {
      await server.pgbench(['-i', '-q', '-s', '8']);
    });
    return await measure(server, { initMs, loadMs });
  } finally {
    await server.stop();
  }
}

async function transactions(server: Postgres, clients: number, seconds: number): Promise<Figure> {
  const report = await server.pgbench(['-n', '-c', String(clients), '-T', String(seconds)]);
  return operationsPerSecond(Number(/^tps = ([\d.]+)/m.exec(report)?.[1]), 1_000);
}
