// Debian's packages of another release or processor, unpacked into a folder. Nothing is installed.
import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

/** The standard output of a program. Throws when it fails; its standard error is shown. */
export function output(program: string, args: readonly string[]): string {
  return execFileSync(program, args, { encoding: 'utf8', stdio: ['ignore', 'pipe', 2] });
}

/** Apt with lists and a cache of its own. It keeps the machine's proxies, but runs none of its hooks. */
export class OwnApt {
  readonly #folder: string;
  readonly #configuration: string;

  /** `settings` are further lines of apt.conf(5). */
  constructor(folder: string, settings: readonly string[]) {
    this.#folder = folder;
    this.#configuration = join(folder, 'apt.conf');
    mkdirSync(join(folder, 'lists', 'partial'), { recursive: true });
    const own = [
      'Dir::Etc::Preferences "/dev/null";',
      'Dir::Etc::PreferencesParts "/dev/null";',
      `Dir::State::Lists "${join(folder, 'lists')}";`,
      'Dir::State::Status "/dev/null";',
      `Dir::Cache "${folder}";`,
      '#clear APT::Update;',
    ];
    writeFileSync(this.#configuration, `${[...own, ...settings].join('\n')}\n`);
  }

  /** The output of apt-get with these arguments. */
  get(...args: readonly string[]): string {
    return output('apt-get', ['-c', this.#configuration, '-qq', ...args]);
  }

  /** The names of the packages that match a regular expression, the highest version last. */
  search(pattern: string): string[] {
    return output('apt-cache', ['-c', this.#configuration, '--names-only', 'search', pattern])
      .split('\n')
      .flatMap((line) => /^\S+/.exec(line) ?? [])
      .sort((a, b) => a.localeCompare(b, 'en', { numeric: true }));
  }

  /** These packages and all that they depend on. */
  withDependencies(packages: readonly string[]): string[] {
    const plan = this.get('install', '--simulate', '--no-install-recommends', ...packages);
    return plan.match(/(?<=^Inst )\S+/gm) ?? [];
  }

  /** Downloads the packages, and unpacks their files into a folder. */
  unpack(packages: readonly string[], folder: string): void {
    const work = mkdtempSync(join(this.#folder, 'download-'));
    try {
      const download = ['-c', this.#configuration, '-qq', 'download', ...packages];
      execFileSync('apt-get', download, { cwd: work, stdio: ['ignore', 2, 2] });
      mkdirSync(folder, { recursive: true });
      for (const file of readdirSync(work)) output('dpkg-deb', ['-x', join(work, file), folder]);
    } finally {
      rmSync(work, { recursive: true, force: true });
    }
  }
}
