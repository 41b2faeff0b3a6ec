/** Which Docker Engine the hosts of a lab run: the machine's, or one from a folder. */
import { existsSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { LabError } from './errors.ts';
import { run } from './processes.ts';

/** Where a host finds the machine's programs. */
export const SYSTEM_PATH = '/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin';

/**
 * A folder with `dockerd`, laid out like Docker's static archives. Other programs in it (`docker`, `containerd`,
 * `runc`, `docker-compose` and so on) also take the place of the machine's. Those that it lacks are the machine's.
 */
export class EnginePrograms {
  /** An absolute path; undefined for the machine's engine. */
  readonly folder: string | undefined;

  constructor(folder: string | undefined) {
    this.folder = folder;
  }

  /** The folder that LAB_ENGINE names, or else the machine's engine. Throws LabError when the folder has no `dockerd`. */
  static fromEnvironment(): EnginePrograms {
    const { LAB_ENGINE: folder = '' } = process.env;
    if (folder === '') return new EnginePrograms(undefined);
    if (!existsSync(join(folder, 'dockerd')))
      throw new LabError(
        `LAB_ENGINE must name a folder with dockerd in it, and '${folder}' is none`,
      );
    return new EnginePrograms(resolve(folder));
  }

  /** The client that belongs to the engine. Another one in the path may be too old or too new for it. */
  get client(): string {
    const beside = [this.folder ?? '/usr/bin', '/usr/bin'].map((folder) => join(folder, 'docker'));
    return beside.find((path) => existsSync(path)) ?? 'docker';
  }

  /** A value of PATH in which these programs come first. */
  before(path: string): string {
    return this.folder === undefined ? path : `${this.folder}:${path}`;
  }

  /** The version that `dockerd` names, such as `28.5.2+dfsg4`. Throws LabError when it does not run. */
  async version(): Promise<string> {
    const env = { PATH: this.before(SYSTEM_PATH) };
    const { stdout } = await run(['dockerd', '--version'], { env });
    const version = /version ([^\s,]+)/.exec(stdout)?.[1];
    if (version === undefined) throw new LabError(`dockerd names no version: ${stdout}`);
    return version;
  }
}
