/** Peers of a local cluster that attach volumes as a host does, without a Docker Engine. */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { createWriteStream, existsSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { mountTable } from '../../packages/attachment/src/mount-table.ts';
import { loadIdentity } from '../../packages/client/src/index.ts';
import { attachmentsDirectory } from '../../packages/host/src/mounts/attachments.ts';
import { callPlugin } from '../../packages/volume-driver/src/testing/plugin-client.ts';
import { LAUNCHER } from '../demo/launcher.ts';
import { type LocalPeer, until } from '../demo/local-cluster.ts';

/** A peer with the two mounts and the volume driver of `holdfast run`. */
export class AttachingHost {
  readonly peer: LocalPeer;
  /** Where containers get their volumes from. */
  readonly volumesPath: string;
  readonly #home: string;
  readonly #socket: string;
  #driver: ChildProcess | undefined;

  /** The peer has no mount yet. */
  constructor(peer: LocalPeer) {
    this.peer = peer;
    this.#home = join(peer.mountPath, '..');
    this.volumesPath = join(this.#home, 'volumes', 'all');
    this.#socket = join(this.#home, 'holdfast.sock');
  }

  /** `options` are those of `holdfast mount`. */
  async start(...options: readonly string[]): Promise<void> {
    await Promise.all([this.startMount(...options), this.startDriver()]);
  }

  async startMount(...options: readonly string[]): Promise<void> {
    await this.peer.startMount('--volumes', this.volumesPath, ...options);
    await until('the mount for containers', () =>
      mountTable().some(({ mountPoint }) => mountPoint === this.volumesPath),
    );
  }

  async startDriver(): Promise<void> {
    rmSync(this.#socket, { force: true });
    const where = ['--mount-path', this.volumesPath, '--socket', this.#socket, '--engine', ''];
    const driver = spawn(LAUNCHER, ['--data', this.peer.dataDirectory, 'volume-driver', ...where]);
    for (const output of [driver.stdout, driver.stderr])
      output.pipe(createWriteStream(join(this.#home, 'driver.log'), { flags: 'a' }));
    this.#driver = driver;
    await until('the volume driver', () => existsSync(this.#socket));
  }

  async stopDriver(signal: NodeJS.Signals): Promise<void> {
    const driver = this.#driver;
    this.#driver = undefined;
    if (driver?.kill(signal)) await once(driver, 'exit');
  }

  /** A call of Docker's, such as 'Mount'. Resolves to the mountpoint, if it has one, and throws the driver's error. */
  async docker(call: string, body: object): Promise<string> {
    const answer = await callPlugin(this.#socket, `/VolumeDriver.${call}`, body);
    const { Err, Mountpoint = '' } = answer.body as { Err?: string; Mountpoint?: string };
    if (Err) throw new Error(Err);
    return Mountpoint;
  }

  /** Where its programs find a volume. */
  path(...names: readonly string[]): string {
    return join(this.peer.mountPath, ...names);
  }

  /** The images that it has mounted, and the loop devices that it has. */
  async leftovers(): Promise<string[]> {
    const directory = await this.#directory();
    const mounts = mountTable()
      .filter(({ type }) => type === 'ext4')
      .map(({ mountPoint }) => mountPoint);
    const images = readdirSync('/sys/block').flatMap((device) => {
      try {
        return readFileSync(`/sys/block/${device}/loop/backing_file`, 'utf8');
      } catch {
        return [];
      }
    });
    return [...mounts, ...images].filter((path) =>
      [directory, `${this.#home}/`].some((own) => path.startsWith(own)),
    );
  }

  /** Stops driver and mount, and removes the records. */
  async close(): Promise<void> {
    await this.stopDriver('SIGTERM');
    await this.peer.stopMount();
    if ((await this.leftovers()).length === 0)
      rmSync(await this.#directory(), { recursive: true, force: true });
  }

  async #directory(): Promise<string> {
    return attachmentsDirectory(await loadIdentity(this.peer.dataDirectory));
  }
}
