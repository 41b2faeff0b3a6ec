import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { filesBelow, importsOf, packageNames, ROOT, resolveFrom } from './tree.ts';

/** The one direction: what each package may import. Nothing below reaches back up. */
const MAY_IMPORT: Readonly<Record<string, readonly string[]>> = {
  protocol: [],
  'data-directory': [],
  runtime: ['protocol'],
  linux: ['protocol'],
  memory: ['linux', 'protocol'],
  durable: ['data-directory', 'linux', 'protocol'],
  wire: ['data-directory', 'memory', 'protocol', 'runtime'],
  rpc: ['protocol', 'registry', 'wire'],
  raft: ['protocol'],
  metadata: ['protocol'],
  placement: ['protocol'],
  registry: ['placement', 'protocol'],
  schedule: ['protocol'],
  history: ['protocol', 'runtime'],
  api: ['history', 'protocol', 'runtime', 'schedule'],
  chunks: ['durable', 'linux', 'memory', 'protocol', 'runtime', 'wire'],
  'chunk-store': ['data-directory', 'durable', 'linux', 'protocol', 'runtime', 'wire'],
  consensus: ['durable', 'memory', 'protocol', 'raft', 'rpc', 'wire'],
  repair: [
    'chunk-store',
    'chunks',
    'durable',
    'metadata',
    'protocol',
    'registry',
    'rpc',
    'runtime',
    'wire',
  ],
  'state-store': ['chunk-store', 'durable', 'memory', 'metadata', 'protocol', 'runtime'],
  'intent-log': ['durable', 'linux', 'protocol', 'runtime', 'wire'],
  client: [
    'api',
    'chunks',
    'data-directory',
    'durable',
    'intent-log',
    'memory',
    'metadata',
    'protocol',
    'runtime',
    'wire',
  ],
  'fuse-mount': ['client', 'history', 'linux', 'memory', 'protocol', 'runtime', 'wire'],
  attachment: ['client', 'durable', 'fuse-mount', 'linux', 'memory', 'protocol', 'runtime'],
  'volume-driver': [
    'attachment',
    'client',
    'durable',
    'fuse-mount',
    'history',
    'protocol',
    'runtime',
    'volume-options',
    'wire',
  ],
  shard: [
    'chunks',
    'consensus',
    'data-directory',
    'durable',
    'intent-log',
    'metadata',
    'protocol',
    'registry',
    'rpc',
    'runtime',
    'state-store',
    'wire',
  ],
  'cold-tier': [
    'api',
    'chunk-store',
    'chunks',
    'data-directory',
    'durable',
    'object-store',
    'protocol',
    'repair',
    'rpc',
    'runtime',
    'shard',
    'wire',
  ],
  control: [
    'api',
    'chunk-store',
    'chunks',
    'cold-tier',
    'consensus',
    'data-directory',
    'durable',
    'encryption',
    'history',
    'metadata',
    'protocol',
    'registry',
    'repair',
    'rpc',
    'runtime',
    'schedule',
    'shard',
    'state-store',
    'volume-options',
    'wire',
  ],
  node: [
    'api',
    'chunk-store',
    'chunks',
    'cold-tier',
    'consensus',
    'control',
    'data-directory',
    'durable',
    'encryption',
    'history',
    'intent-log',
    'linux',
    'metadata',
    'protocol',
    'registry',
    'repair',
    'rpc',
    'runtime',
    'schedule',
    'shard',
    'state-store',
    'wire',
  ],
  'volume-options': ['protocol', 'schedule'],
  'object-store': ['protocol', 'runtime'],
  encryption: ['durable', 'linux', 'protocol'],
  'file-tree': ['linux', 'protocol', 'runtime'],
  archive: ['file-tree', 'protocol'],
  backup: ['file-tree', 'object-store', 'protocol', 'runtime', 'schedule'],
  'send-stream': ['file-tree', 'protocol'],
  'volume-jobs': [
    'api',
    'archive',
    'attachment',
    'backup',
    'client',
    'data-directory',
    'durable',
    'file-tree',
    'linux',
    'object-store',
    'protocol',
    'runtime',
    'schedule',
    'send-stream',
    'volume-options',
  ],
  'csi-driver': [
    'api',
    'attachment',
    'client',
    'file-tree',
    'history',
    'protocol',
    'runtime',
    'volume-jobs',
    'volume-options',
  ],
  host: [
    'api',
    'attachment',
    'client',
    'data-directory',
    'encryption',
    'fuse-mount',
    'node',
    'protocol',
    'runtime',
    'volume-driver',
    'volume-jobs',
  ],
  install: [
    'api',
    'client',
    'data-directory',
    'fuse-mount',
    'host',
    'node',
    'protocol',
    'runtime',
    'volume-driver',
  ],
  dashboard: ['protocol'],
  'dashboard-server': [
    'api',
    'client',
    'dashboard',
    'data-directory',
    'durable',
    'file-tree',
    'history',
    'node',
    'protocol',
    'rpc',
    'runtime',
    'volume-jobs',
    'wire',
  ],
  cli: [
    'api',
    'archive',
    'attachment',
    'backup',
    'client',
    'control',
    'csi-driver',
    'dashboard-server',
    'data-directory',
    'durable',
    'encryption',
    'file-tree',
    'fuse-mount',
    'history',
    'host',
    'install',
    'linux',
    'memory',
    'node',
    'protocol',
    'runtime',
    'schedule',
    'volume-driver',
    'volume-jobs',
    'volume-options',
  ],
};

/** Folders of a package, lowest first: each imports only those before it. The files beside them put it together. */
const ROOMS = {
  node: ['membership', 'leaders', 'recovery', 'doors', 'offline'],
  control: [
    'access',
    'volumes',
    'jobs',
    'space',
    'mirrors',
    'health',
    'fire',
    'peers',
    'history',
    'calls',
  ],
};

const sources = filesBelow(['packages'], ['.ts', '.tsx']);

interface Manifest {
  readonly dependencies?: Readonly<Record<string, string>>;
  readonly devDependencies?: Readonly<Record<string, string>>;
}

function manifestOf(folder: string): Manifest {
  return JSON.parse(readFileSync(join(ROOT, folder, 'package.json'), 'utf8')) as Manifest;
}

/** Circles of imports, as paths that come back to their start. */
function cyclesIn(graph: ReadonlyMap<string, readonly string[]>): string[] {
  const done = new Set<string>();
  const cycles: string[] = [];
  const visit = (path: string, trail: readonly string[]): void => {
    const seenAt = trail.indexOf(path);
    if (seenAt >= 0) {
      cycles.push([...trail.slice(seenAt), path].join(' -> '));
      return;
    }
    if (done.has(path)) return;
    for (const next of graph.get(path) ?? []) visit(next, [...trail, path]);
    done.add(path);
  };
  for (const path of graph.keys()) visit(path, []);
  return cycles;
}

describe('packages', () => {
  it('are those whose direction is written down here', () => {
    expect(packageNames().sort()).toEqual(Object.keys(MAY_IMPORT).sort());
  });

  it('import one another in one direction only', () => {
    const wrong = sources.flatMap((file) =>
      importsOf(file)
        .filter(({ specifier }) => specifier.startsWith('@holdfast/'))
        .map(({ specifier }) => specifier.split('/')[1] ?? '')
        .filter((to) => !MAY_IMPORT[file.path.split('/')[1] ?? '']?.includes(to))
        .map((to) => `${file.path} imports @holdfast/${to}`),
    );
    expect(wrong).toEqual([]);
  });

  it('name each other in package.json in that direction only', () => {
    const wrong = Object.entries(MAY_IMPORT).flatMap(([from, allowed]) => {
      const { dependencies, devDependencies } = manifestOf(join('packages', from));
      return Object.keys({ ...dependencies, ...devDependencies })
        .filter((name) => name.startsWith('@holdfast/'))
        .map((name) => name.slice('@holdfast/'.length))
        .filter((name) => !allowed.includes(name))
        .map((name) => `packages/${from}/package.json depends on @holdfast/${name}`);
    });
    expect(wrong).toEqual([]);
  });

  it('reach each other by name, never by a path', () => {
    const wrong = sources.flatMap((file) => {
      const home = file.path.split('/').slice(0, 3).join('/');
      return importsOf(file)
        .filter(({ specifier }) => specifier.startsWith('.'))
        .filter(({ specifier }) => !resolveFrom(file.path, specifier).startsWith(`${home}/`))
        .map(({ specifier }) => `${file.path} imports ${specifier}`);
    });
    expect(wrong).toEqual([]);
  });

  it('hold no circle of modules, types included', () => {
    const graph = new Map(
      [...sources, ...filesBelow(['test'], ['.ts'])].map((file) => [
        file.path,
        importsOf(file)
          .filter(({ specifier }) => specifier.startsWith('.'))
          .map(({ specifier }) => resolveFrom(file.path, specifier)),
      ]),
    );
    expect(cyclesIn(graph)).toEqual([]);
  });

  it.each(Object.entries(ROOMS))('keep the rooms of %s in order', (name, rooms) => {
    const home = `packages/${name}/src/`;
    const roomOf = (path: string): string => path.slice(home.length).split('/')[0] ?? '';
    const parts = sources.filter(
      ({ path }) =>
        path.startsWith(home) && path.split('/').length > 4 && roomOf(path) !== 'testing',
    );
    expect([...new Set(parts.map(({ path }) => roomOf(path)))].sort()).toEqual([...rooms].sort());
    const wrong = parts.flatMap((file) =>
      importsOf(file)
        .filter(({ specifier }) => specifier.startsWith('.'))
        .map(({ specifier }) => roomOf(resolveFrom(file.path, specifier)))
        .filter((to) => to !== 'testing')
        .filter((to) => !rooms.includes(to) || rooms.indexOf(to) > rooms.indexOf(roomOf(file.path)))
        .map((to) => `${file.path} imports ${to}`),
    );
    expect(wrong).toEqual([]);
  });

  it('leave processes to others than the command line, which parses, calls and prints', () => {
    const wrong = sources
      .filter(({ path }) => path.startsWith('packages/cli/src/') && !path.endsWith('.test.ts'))
      .filter((file) =>
        importsOf(file).some(({ specifier }) => specifier === 'node:child_process'),
      );
    expect(wrong.map(({ path }) => path)).toEqual([]);
  });

  it('leave the C library to linux', () => {
    const users = sources.filter((file) =>
      importsOf(file).some(({ specifier }) => specifier === 'koffi'),
    );
    expect([...new Set(users.map(({ path }) => path.split('/')[1]))]).toEqual(['linux']);
  });

  it('let commands of volumes begin without the code of backups, which takes longer to load than most of them run', () => {
    const files = new Map(sources.map((file) => [file.path, file]));
    const loaded = new Set(['packages/cli/src/commands/volume.ts']);
    const packages = new Set<string>();
    for (const path of loaded)
      for (const { specifier, isTypeOnly } of importsOf(files.get(path) ?? { path, text: '' })) {
        if (isTypeOnly) continue;
        if (specifier.startsWith('.')) loaded.add(resolveFrom(path, specifier));
        else packages.add(specifier);
      }
    const large =
      /^@holdfast\/(?:api\/(?:table|calls|shapes)|backup|control|node|send-stream|volume-jobs\/(?:backup|receive|restore))(?:\/|$)/;
    expect([...packages].filter((name) => large.test(name))).toEqual([]);
  });

  it('keep the bytes of the FUSE protocol apart from the rest of the mount', () => {
    const kernel = 'packages/fuse-mount/src/kernel/';
    const wrong = sources
      .filter(({ path }) => path.startsWith(kernel) && !path.endsWith('.test.ts'))
      .flatMap((file) =>
        importsOf(file)
          .filter(({ specifier }) => specifier.startsWith('.'))
          .filter(({ specifier }) => !resolveFrom(file.path, specifier).startsWith(kernel))
          .map(({ specifier }) => `${file.path} imports ${specifier}`),
      );
    expect(wrong).toEqual([]);
  });

  it('have one index.ts, which lists public names and does nothing', () => {
    const indexes = sources.filter(({ path }) => path.endsWith('/index.ts'));
    const inner = indexes.map(({ path }) => path).filter((path) => path.split('/').length !== 4);
    expect(inner, 'an index.ts inside a package').toEqual([]);
    const statement = /export (?:type )?(?:\*|\{[^}]*\}) from '[^']+';|export \{\};/g;
    const comment = /\/\*[\s\S]*?\*\/|\/\/.*/g;
    const busy = indexes.filter(
      ({ text }) => text.replace(comment, '').replace(statement, '').trim() !== '',
    );
    expect(busy.map(({ path }) => path)).toEqual([]);
  });

  it('pin every dependency to one version', () => {
    const folders = ['.', 'test', ...packageNames().map((name) => join('packages', name))];
    const loose = folders.flatMap((folder) => {
      const { dependencies, devDependencies } = manifestOf(folder);
      return Object.entries({ ...dependencies, ...devDependencies })
        .filter(([, version]) => !/^(?:\d+\.\d+\.\d+\S*|catalog:|workspace:\*)$/.test(version))
        .map(([name, version]) => `${folder}/package.json: ${name} ${version}`);
    });
    expect(loose).toEqual([]);
  });
});
