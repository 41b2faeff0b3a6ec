/** Builds the programs of Holdfast into a few files of JavaScript. They start faster and take less memory than some 2,000 modules. */
import { createRequire } from 'node:module';
import { dirname, join, relative, resolve } from 'node:path';
import { build, type Plugin } from 'rolldown';

/** Each becomes NAME.js. */
const PROGRAMS = {
  holdfast: 'packages/cli/src/main.ts',
  'mount-daemon': 'packages/fuse-mount/src/main.ts',
  'keeper-helper': 'packages/fuse-mount/src/keeper/steps.main.ts',
  'intent-logs': 'packages/intent-log/src/thread.main.ts',
  replayer: 'packages/fuse-mount/src/inotify/replayer/replayer.main.ts',
  notifier: 'packages/fuse-mount/src/device/notifier.main.ts',
  'plugin-socket': 'packages/install/src/container/plugin-socket.main.ts',
  healthcheck: 'docker/healthcheck.ts',
};

/** Packages that stay as they are, because they look for native code or other files beside themselves. */
const UNBUNDLED: ReadonlySet<string> = new Set([
  '@grpc/proto-loader',
  '@napi-rs/lzma',
  'classic-level',
  'koffi',
  'msgpackr',
]);

/** What the programs were made of, and what they need beside them. */
export interface Bundled {
  /** The paths of the modules that are in them. */
  readonly modules: readonly string[];
  /** For each package that is not, the folder of a module that imports it. */
  readonly unbundled: ReadonlyMap<string, string>;
}

/** Writes the programs of the workspace at `root` into `folder`, which has to lie at the top of the shipped tree. */
export async function bundle(root: string, folder: string): Promise<Bundled> {
  const unbundled = new Map<string, string>();
  const leaveOut: Plugin = {
    name: 'unbundled',
    resolveId(name, importer = '') {
      if (!UNBUNDLED.has(name)) return undefined;
      unbundled.set(name, dirname(importer));
      return { id: name, external: true };
    },
  };
  const { output } = await build({
    cwd: root,
    input: PROGRAMS,
    platform: 'node',
    // The context of the image has none. Imports stay as Node.js leaves them when it strips types.
    tsconfig: false,
    transform: { typescript: { onlyRemoveTypeImports: true } },
    plugins: [leaveOut, keepPaths(root)],
    // A warning is an import that cannot be followed, or code that would behave differently.
    onLog: (level, log, report) => report(level === 'warn' ? 'error' : level, log),
    checks: { pluginTimings: false, ineffectiveDynamicImport: false },
    output: {
      dir: folder,
      chunkFileNames: '[name]-[hash].part.js',
      keepNames: true,
      comments: false,
      // One other character makes V8 keep a whole file's text with two bytes for each.
      charset: 'ascii',
    },
  });
  const modules = output.flatMap((file) => (file.type === 'chunk' ? file.moduleIds : []));
  return { modules, unbundled };
}

/** The ways in which our sources name another file. */
const NAMING =
  /import\.meta\.resolve\('(?<specifier>[^']+)'\)|new URL\('(?<path>[^']+)', import\.meta\.url\)|import\.meta\.\w+/g;

/** Has a source that names another file still find it: a program among the built ones, and anything else in its old place. */
function keepPaths(root: string): Plugin {
  const urlOf = (path: string): string => {
    const inTree = relative(root, path);
    const program = Object.entries(PROGRAMS).find(([, source]) => source === inTree);
    if (program === undefined && inTree.endsWith('.ts'))
      throw new Error(`${inTree} is run as a program: add it to PROGRAMS in docker/bundle.ts`);
    const shipped = program === undefined ? `../${inTree}` : `./${program[0]}.js`;
    return `new URL(${JSON.stringify(shipped)}, import.meta.url)`;
  };
  return {
    name: 'keep-paths',
    transform: {
      filter: { id: /\.ts$/, code: 'import.meta' },
      handler: (code, source) =>
        code.replaceAll(NAMING, (text, specifier?: string, path?: string) => {
          if (specifier !== undefined)
            return `${urlOf(createRequire(source).resolve(specifier))}.href`;
          if (path !== undefined) return urlOf(resolve(dirname(source), path));
          if (text !== 'import.meta.dirname') throw new Error(`${source}: ${text} cannot be built`);
          return `(${text} + ${JSON.stringify(`/${join('..', relative(root, dirname(source)))}`)})`;
        }),
    },
  };
}
