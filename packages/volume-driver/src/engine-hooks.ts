/** Runs hooks in the containers of this host's Docker Engine. */
import { setTimeout as sleep } from 'node:timers/promises';
import {
  HOOK_OUTPUT_MAX,
  type HookCommand,
  type HookContainer,
  type HookContainers,
  type HookExit,
} from '@holdfast/attachment/hooks/containers';
import type { MisplacedLabels } from '@holdfast/attachment/hooks/labels';
import type { MountCountsView } from '@holdfast/attachment/mount-counts';
import { codeOf } from '@holdfast/protocol';
import { withDeadline } from '@holdfast/runtime';
import { z } from 'zod';
import type { EngineClient } from './engine.ts';
import type { EngineApi } from './engine-api.ts';

/** Milliseconds between two looks at a command that has closed its output, and still runs. */
const LOOK_MS = 100;
/** Bytes before each piece of output: its stream, three zeros, and its length (Engine API, "Attach to a container"). */
const HEADER_BYTES = 8;

/** Milliseconds that hooks wait for a manager, which may have no quorum. */
const SERVICE_MS = 2_000;

const SERVICE = z.object({ Spec: z.object({ Labels: z.record(z.string(), z.string()) }) });
const CREATED = z.object({ Id: z.string() });
const EXEC = z.object({ Running: z.boolean(), ExitCode: z.number().nullable() });

/** A hook runs as `docker exec` would: as the container's user, and with its environment. */
export class EngineHooks implements HookContainers {
  readonly #api: EngineApi;
  readonly #engine: EngineClient;
  readonly #mounts: Pick<MountCountsView, 'volumes'>;

  constructor(api: EngineApi, engine: EngineClient, mounts: Pick<MountCountsView, 'volumes'>) {
    this.#api = api;
    this.#engine = engine;
    this.#mounts = mounts;
  }

  hasVolumes(): boolean {
    return this.#mounts.volumes.length > 0;
  }

  async usersOf(volume: string): Promise<HookContainer[]> {
    const users = (await this.#engine.containersWith(volume)).map(described);
    return Promise.all(
      users.map(async (one) => ({ ...one, misplaced: await this.#ofService(one) })),
    );
  }

  /** The labels of a task's service, which its container does not get. Only a manager tells them. */
  async #ofService({ labels }: HookContainer): Promise<MisplacedLabels | undefined> {
    const service = labels['com.docker.swarm.service.id'];
    if (service === undefined) return undefined;
    const path = `/services/${encodeURIComponent(service)}`;
    const answer = await withDeadline('Swarm', SERVICE_MS, () => this.#api.call('GET', path)).catch(
      () => {},
    );
    const advice =
      "is a label of its service; move it out of 'deploy', or give it with --container-label";
    return { labels: SERVICE.safeParse(answer).data?.Spec.Labels ?? {}, advice };
  }

  async find(id: string): Promise<HookContainer | undefined> {
    try {
      return described({ id, ...(await this.#engine.inspect(id)) });
    } catch (error) {
      if (codeOf(error) === 'NOT_FOUND') return undefined;
      throw error;
    }
  }

  async exec({ id }: HookContainer, { words, variable, signal }: HookCommand): Promise<HookExit> {
    const wanted = { Cmd: words, Env: [variable], AttachStdout: true, AttachStderr: true };
    const { Id } = CREATED.parse(await this.#api.call('POST', `/containers/${id}/exec`, wanted));
    const output = await tailOf(await this.#api.open('POST', `/exec/${Id}/start`, signal, {}));
    for (;;) {
      const { Running, ExitCode } = EXEC.parse(await this.#api.call('GET', `/exec/${Id}/json`));
      if (!Running && ExitCode !== null) return { status: ExitCode, output };
      await sleep(LOOK_MS, undefined, { signal });
    }
  }
}

function described({ id, name, labels }: HookContainer): HookContainer {
  return { id, name: `container ${name}`, labels };
}

async function tailOf(stream: AsyncIterable<Buffer>): Promise<string> {
  let [output, rest] = ['', Buffer.alloc(0)];
  for await (const part of stream) {
    rest = Buffer.concat([rest, part]);
    while (rest.length >= HEADER_BYTES && rest.length >= HEADER_BYTES + rest.readUInt32BE(4)) {
      const end = HEADER_BYTES + rest.readUInt32BE(4);
      output = `${output}${rest.toString('utf8', HEADER_BYTES, end)}`.slice(-HOOK_OUTPUT_MAX);
      rest = rest.subarray(end);
    }
  }
  return output;
}
