/** Upgrades the Holdfast that systemd runs from an unpacked archive (docs/how-to/systemd.md). */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import {
  copyFileSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  realpathSync,
  renameSync,
  rmSync,
  statSync,
} from 'node:fs';
import { resolve as absolute, dirname, join } from 'node:path';
import { LAUNCHER } from '@holdfast/host/launcher';
import { HoldfastError } from '@holdfast/protocol';
import { checkOnlyShipped } from './installed-tree.ts';
import { firstReport, type Installation, type UpgradeSide, upgrade } from './upgrade.ts';

const SERVICE = 'holdfast.service';
const SOCKET_SERVICE = 'holdfast-socket.service';
/** Where the units are installed, and where a tree has them. */
const UNITS = '/etc/systemd/system';
const UNITS_OF_TREE = 'packaging/systemd';

/**
 * Puts the build of an archive in the place of this one, and restarts the service with it. Resolves to its version. Throws
 * NOT_FOUND or BAD_REQUEST before anything has changed, and otherwise as {@link upgrade}.
 */
export async function upgradeService(
  archive: string,
  dataDirectory: string,
  progress: (step: string) => void,
): Promise<string> {
  const tree = dirname(dirname(LAUNCHER));
  await checkService(tree);
  const service = new SystemdService(tree, dataDirectory);
  try {
    progress(`unpacking ${archive}`);
    const version = await service.unpack(archive);
    await upgrade(service, progress);
    await must('systemctl', 'try-restart', SOCKET_SERVICE);
    return version;
  } finally {
    service.removeOtherTree();
  }
}

/** Throws unless this process may replace the tree, and the service runs from it. */
async function checkService(tree: string): Promise<void> {
  const shown = await run('systemctl', 'show', '--property=ExecStart', '--value', SERVICE);
  const [, program] = /path=(\S+)/.exec(shown.printed) ?? [];
  if (program === undefined || !existsSync(program) || realpathSync(program) !== LAUNCHER)
    throw new HoldfastError(
      'BAD_REQUEST',
      `systemd has no ${SERVICE} that runs ${LAUNCHER}; a container is upgraded by 'docker run --rm -v /run/docker.sock:/run/docker.sock NEW_IMAGE install'`,
    );
  if (process.getuid?.() !== 0)
    throw new HoldfastError('EPERM', 'an upgrade needs root; run it with sudo');
  checkOnlyShipped(tree);
}

class SystemdService implements Installation {
  readonly #tree: string;
  /** The build that is not in place: at first the new one. */
  readonly #other: string;
  readonly #dataDirectory: string;
  #inPlace: UpgradeSide = 'earlier';
  #holder: { readonly child: ChildProcess; readonly ended: Promise<unknown> } | undefined;

  constructor(tree: string, dataDirectory: string) {
    this.#tree = tree;
    this.#other = `${tree}.upgrade`;
    this.#dataDirectory = absolute(dataDirectory);
  }

  /** Resolves to the version of the new build, which shows that it runs on this machine. */
  async unpack(archive: string): Promise<string> {
    if (statSync(archive, { throwIfNoEntry: false })?.isFile() !== true)
      throw new HoldfastError('NOT_FOUND', `there is no file ${archive}`);
    this.removeOtherTree();
    mkdirSync(this.#other, { mode: 0o755 });
    const unusable = (why: string): HoldfastError =>
      new HoldfastError(
        'BAD_REQUEST',
        `${archive} is not a whole archive of Holdfast for linux-${process.arch}, and nothing was changed (${why})`,
      );
    const from = ['-xf', absolute(archive), '--strip-components=1', 'holdfast'];
    const unpacked = await run('tar', '-C', this.#other, ...from);
    if (unpacked.status !== 0) throw unusable(unpacked.printed);
    const version = await run(join(this.#other, 'bin/holdfast'), '--version');
    if (version.status !== 0) throw unusable(version.printed);
    // A power cut after the switch must not leave empty files.
    await must('sync', '-f', this.#other);
    return version.printed;
  }

  removeOtherTree(): void {
    for (const path of [this.#other, `${this.#other}.aside`])
      rmSync(path, { recursive: true, force: true });
  }

  hold(): Promise<string> {
    const words = ['--data', this.#dataDirectory, '--json', 'handover', 'hold'];
    // In a session of its own, it outlives this command and its terminal.
    const child = spawn('/bin/sh', ['-c', 'exec "$@" 2>&1', 'sh', LAUNCHER, ...words], {
      detached: true,
      stdio: ['ignore', 'pipe', 'ignore'],
    });
    this.#holder = { child, ended: once(child, 'exit') };
    const report = firstReport(child.stdout);
    child.unref();
    return report;
  }

  async release(): Promise<void> {
    this.#holder?.child.ref();
    this.#holder?.child.kill();
    await this.#holder?.ended;
  }

  async switchTo(side: UpgradeSide): Promise<void> {
    // Before the stop, since programs wait from then on.
    if (side !== this.#inPlace) await this.#renewUnits();
    await must('systemctl', 'stop', SERVICE);
    if (side !== this.#inPlace) {
      const aside = `${this.#other}.aside`;
      renameSync(this.#tree, aside);
      renameSync(this.#other, this.#tree);
      renameSync(aside, this.#other);
      this.#inPlace = side;
    }
    // A build that kept ending may have used up the starts that systemd allows.
    await run('systemctl', 'reset-failed', SERVICE);
    await must('systemctl', 'start', '--no-block', SERVICE);
  }

  /** Installs the units of the other build. One that somebody has edited stays. */
  async #renewUnits(): Promise<void> {
    const read = (...path: string[]): string | undefined =>
      existsSync(join(...path)) ? readFileSync(join(...path), 'utf8') : undefined;
    const units = join(this.#other, UNITS_OF_TREE);
    const changed = readdirSync(units).filter((name) => {
      const installed = read(UNITS, name);
      return installed === read(this.#tree, UNITS_OF_TREE, name) && installed !== read(units, name);
    });
    for (const name of changed) copyFileSync(join(units, name), join(UNITS, name));
    if (changed.length > 0) await must('systemctl', 'daemon-reload');
  }

  command(words: readonly string[]): Promise<{ status: number; printed: string }> {
    return run(LAUNCHER, '--data', this.#dataDirectory, ...words);
  }

  async log(): Promise<string> {
    return "'journalctl -u holdfast' has the log";
  }
}

/** Runs a program in a session of its own, where Ctrl-C and a closed terminal do not reach it. */
function run(program: string, ...args: string[]): Promise<{ status: number; printed: string }> {
  return new Promise((resolve) => {
    const child = spawn(program, args, { detached: true, stdio: ['ignore', 'pipe', 'pipe'] });
    let printed = '';
    for (const stream of [child.stdout, child.stderr])
      stream.setEncoding('utf8').on('data', (part: string) => {
        printed += part;
      });
    child.on('error', ({ message }) => resolve({ status: 1, printed: message }));
    child.on('close', (status) => resolve({ status: status ?? 1, printed: printed.trim() }));
  });
}

async function must(program: string, ...args: string[]): Promise<void> {
  const { status, printed } = await run(program, ...args);
  if (status !== 0)
    throw new HoldfastError('INTERNAL', `'${program} ${args.join(' ')}' failed: ${printed}`);
}
