/** A cluster of one lab host, with a real Docker Engine and an image of busybox. */
import { join } from 'node:path';
import { LAUNCHER } from '../demo/launcher.ts';
import type { Host } from '../lab/host.ts';
import type { Lab } from '../lab/lab.ts';
import { waitFor } from '../lab/processes.ts';
import { packRootfs } from '../lab/rootfs.ts';

export const BUSYBOX = 'busybox:lab';
/** For `expect.poll`. */
export const SLOWLY = { timeout: 150_000, interval: 500 };

/** Of `holdfast run`, on the host. */
const PID_FILE = '/run/holdfast-run.pid';
const PATIENT = { timeoutMs: SLOWLY.timeout };

export class OneHost {
  readonly host: Host;

  private constructor(host: Host) {
    this.host = host;
  }

  /** Resolves when Docker can make volumes. */
  static async on(lab: Lab, number = 1): Promise<OneHost> {
    const one = new OneHost(lab.host(number));
    const { host } = one;
    const tar = join(lab.root, `${host.name}-busybox.tar`);
    await Promise.all([packRootfs(tar), one.holdfast('init', '--address', host.address)]);
    const run = ['sh', '-c', `echo $$ >${PID_FILE}; exec "$@"`, 'sh', LAUNCHER, 'run', '--no-ui'];
    host.spawn(run, join(lab.root, `${host.name}-run.txt`));
    await one.docker('import', tar, BUSYBOX);
    const hasDriver = async () =>
      (await host.docker(['volume', 'create', '-d', 'holdfast', 'probe'], { check: false }))
        .status === 0;
    await waitFor('the driver', hasDriver, SLOWLY.timeout);
    await one.holdfast('volume', 'rm', '--force', 'probe');
    return one;
  }

  /** Kills the child of `holdfast run` that runs this command, such as 'volume-driver'. */
  async killPart(command: string): Promise<void> {
    const child = `pgrep -P "$(cat ${PID_FILE})" -f ' ${command}( |$)'`;
    await this.host.exec(['sh', '-ec', `pid=$(${child}); kill -9 "$pid"`]);
  }

  /** What a command prints. Throws when it fails. */
  async holdfast(...words: string[]): Promise<string> {
    return (await this.host.exec([LAUNCHER, ...words], PATIENT)).stdout;
  }

  /** Likewise, of lines as a page has them. */
  async shell(script: string): Promise<string> {
    const withCommand = `holdfast() { "$0" "$@"; }\n${script}`;
    return (await this.host.exec(['sh', '-ec', withCommand, LAUNCHER], PATIENT)).stdout;
  }

  /** Likewise. */
  async docker(...words: string[]): Promise<string> {
    return (await this.host.docker(words, PATIENT)).stdout;
  }
}
