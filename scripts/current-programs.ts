// Runs tests against the newest Docker Engine, restic and PostgreSQL that can be had: `npm run test:current [-- VITEST-ARGUMENTS]`.
// They are unpacked into .tools/, and the machine's own stay as they are.
import { mkdirSync, renameSync } from 'node:fs';
import { basename, join } from 'node:path';
import process from 'node:process';
import { condaPrograms } from './conda-programs.ts';
import { resticOf, unpackedFrom } from './later-debian.ts';
import { output } from './own-apt.ts';

/** The programs that are taken from each package of Debian 14. Its runc needs a newer glibc, so the machine's is used. */
const ENGINE: Readonly<Record<string, readonly string[]>> = {
  'docker.io': ['usr/sbin/dockerd', 'usr/sbin/docker-proxy'],
  'docker-cli': ['usr/bin/docker'],
  'docker-compose': ['usr/libexec/docker/cli-plugins/docker-compose'],
  containerd: ['usr/bin/containerd', 'usr/bin/containerd-shim-runc-v2'],
};
/** From conda-forge, because Debian 14's needs a newer glibc too. */
const POSTGRES = 'postgresql=18';

function engineFolder(): string {
  return unpackedFrom(14, 'engine', (apt, folder) => {
    apt.unpack(Object.keys(ENGINE), `${folder}.all`);
    mkdirSync(folder);
    for (const path of Object.values(ENGINE).flat())
      renameSync(join(`${folder}.all`, path), join(folder, basename(path)));
  });
}

/** The variables that have tests use the programs. Printing their versions shows that they run on this machine. */
async function bringPrograms(): Promise<NodeJS.ProcessEnv> {
  const [engine, restic, postgres] = [engineFolder(), resticOf(14), await condaPrograms(POSTGRES)];
  const tell = (folder: string, name: string, argument = '--version'): void =>
    console.log(`[holdfast] ${output(join(folder, name), [argument]).trim()}`);
  for (const name of ['dockerd', 'docker-compose', 'containerd']) tell(engine, name);
  tell(restic, 'restic', 'version');
  tell(postgres, 'postgres');
  const PATH = `${restic}:${process.env['PATH']}`;
  return { LAB_ENGINE: engine, TEST_POSTGRES: postgres, TEST_RESTIC: restic, PATH };
}

const variables = await bringPrograms().catch((error: unknown) => {
  const reason = error instanceof Error ? error.message : String(error);
  console.error(`[holdfast] could not get the current programs: ${reason}`);
  console.error("[holdfast] to test an engine of your own: 'LAB_ENGINE=FOLDER pnpm test:docker'");
  process.exit(1);
});

// Vitest takes the place of this process, so it gets the signals and gives the exit status.
const vitest = join(import.meta.dirname, '..', 'node_modules', '.bin', 'vitest');
const projects = ['--project', 'cluster', '--project', 'docker'];
process.execve?.(vitest, [vitest, 'run', ...projects, ...process.argv.slice(2)], {
  ...process.env,
  ...variables,
});
