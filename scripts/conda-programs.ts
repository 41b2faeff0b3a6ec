// Brings programs that tests need and Debian 12 lacks from conda-forge into .tools/. Nothing is installed elsewhere.
import { execFile } from 'node:child_process';
import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import process from 'node:process';
import { promisify } from 'node:util';

const FOLDER = join(import.meta.dirname, '..', '.tools', 'conda');

/** Each package has a folder of its own, so that tests can ask for any of them in any order. */
function prefixOf(spec: string): string {
  return join(FOLDER, spec.replace(/[^\w.-]+/g, '-'));
}

/** It is written last, so that an interrupted installation is done again. */
function stampOf(spec: string): string {
  return `${prefixOf(spec)}.installed`;
}

/**
 * Why these packages cannot be had on this machine, and what to do about it; undefined when they can.
 * It is meant as the reason of `context.skip`.
 */
export function lacksConda(...specs: readonly string[]): string | undefined {
  const missing = specs.filter((spec) => !existsSync(stampOf(spec)));
  const folders = (process.env['PATH'] ?? '').split(delimiter);
  if (missing.length === 0 || folders.some((folder) => existsSync(join(folder, 'micromamba'))))
    return undefined;
  return `this needs ${missing.join(' and ')} from conda-forge, and micromamba is missing to bring that: put it into PATH (see "Micromamba Installation" at mamba.readthedocs.io), then run this again`;
}

/**
 * The folder with the programs of a package of conda-forge, which is installed if need be.
 * `spec` is a name, with a version if that matters: `garage=2.2`. Several processes may ask at once.
 * Throws with the words of {@link lacksConda} without micromamba, and with micromamba's own when it fails.
 */
export async function condaPrograms(spec: string): Promise<string> {
  const [prefix, stamp] = [prefixOf(spec), stampOf(spec)];
  const reason = lacksConda(spec);
  if (reason !== undefined) throw new Error(reason);
  if (!existsSync(stamp)) {
    mkdirSync(FOLDER, { recursive: true });
    const lock = join(FOLDER, 'lock');
    writeFileSync(lock, '');
    const install =
      '[ -e "$3" ] || { rm -rf "$1" && micromamba create -q -y -p "$1" -c conda-forge "$2" && touch "$3"; }';
    await promisify(execFile)('flock', [lock, 'sh', '-c', install, 'sh', prefix, spec, stamp]);
  }
  return join(prefix, 'bin');
}
