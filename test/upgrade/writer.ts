/** A container that writes to a volume of its own while its host is upgraded. */

import { strictEqual } from 'node:assert';
import { join } from 'node:path';
import type { Host } from '../lab/host.ts';
import { waitFor } from '../lab/processes.ts';

/** One such container. */
export class Writer {
  readonly #host: Host;
  /** Of the container and of its volume. */
  readonly #name: string;
  #seenRounds = 0;

  private constructor(host: Host) {
    this.#host = host;
    this.#name = `writer-${host.name}`;
  }

  /** Resolves when it writes. `image` must have Node.js. */
  static async start(host: Host, image: string): Promise<Writer> {
    const writer = new Writer(host);
    const name = writer.#name;
    const program = `${join(import.meta.dirname, 'writer.main.ts')}:/writer.mts:ro`;
    const volumes = ['--volume-driver', 'holdfast', '-v', `${name}:/data`, '-v', program];
    await host.docker([
      'run',
      '-d',
      '--name',
      name,
      ...volumes,
      image,
      'node',
      '/writer.mts',
      '/data',
    ]);
    await writer.goesOn();
    return writer;
  }

  /** Waits for further rounds. Resolves to the milliseconds of the longest one since the last call. */
  async goesOn(): Promise<number> {
    const before = (await this.#rounds()).length;
    const isRunning = ['inspect', '--type=container', '-f', '{{.State.Running}}', this.#name];
    const hasMoved = async (): Promise<boolean> =>
      (await this.#rounds()).length > before + 5 ||
      (await this.#host.docker(isRunning)).stdout !== 'true\n';
    await waitFor(`${this.#name} to go on`, hasMoved, 240_000);
    strictEqual((await this.#host.docker(['logs', this.#name])).stderr, '');
    strictEqual((await this.#host.docker(isRunning)).stdout, 'true\n');
    const rounds = (await this.#rounds()).slice(this.#seenRounds);
    this.#seenRounds += rounds.length;
    return Math.max(...rounds);
  }

  /** Stops and removes it, and expects that another host reads each line that it wrote, once and in order. */
  async expectNothingLost(other: Host, { isBlock = false } = {}): Promise<void> {
    await this.#host.docker(['kill', '-s', 'TERM', this.#name]);
    strictEqual((await this.#host.docker(['wait', this.#name])).stdout, '0\n');
    const lines = (await this.#rounds()).map((_, index) => `${index + 1}\n`);
    if (isBlock) await other.exec(['holdfast', 'volume', 'attach', this.#name]);
    const { stdout } = await other.exec(['cat', `/mnt/cluster/${this.#name}/log`]);
    strictEqual(stdout, lines.join(''));
    await this.#host.docker(['rm', this.#name]);
  }

  /** The milliseconds of each round so far. */
  async #rounds(): Promise<number[]> {
    const { stdout } = await this.#host.docker(['logs', this.#name]);
    return [...stdout.matchAll(/^\d+ (\d+)$/gm)].map(([, ms]) => Number(ms));
  }
}
