/** The base of Holdfast's image, where no registry can be reached. */
import { copyFileSync } from 'node:fs';
import { join } from 'node:path';
import { unpackedFrom } from '../../scripts/later-debian.ts';
import { run } from './processes.ts';

/** What debian:13-slim is made of, and what docker/Dockerfile installs there. */
const PACKAGES = ['?priority(required)', 'e2fsprogs'];
const LEFT_OUT = ['doc', 'info', 'locale', 'man'].map((name) => `--exclude=./usr/share/${name}`);

/** Writes a tar of a root file system with Debian 13's programs. The first call downloads them, and blocks meanwhile. */
export async function packDebian13(tar: string): Promise<void> {
  const root = unpackedFrom(13, 'slim', (apt, folder) => {
    apt.unpack(apt.withDependencies(PACKAGES), folder);
    // No package's scripts are run, and these files are all that is missed of their work.
    for (const name of ['passwd', 'group'])
      copyFileSync(join(folder, `usr/share/base-passwd/${name}.master`), join(folder, 'etc', name));
  });
  await run(['tar', '-C', root, ...LEFT_OUT, '-cf', tar, '.'], { timeoutMs: 120_000 });
}
