/** `holdfast csi` on a host of a local cluster, and the requests that an orchestrator sends it. */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { openSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { probeCsiDriver } from '../../packages/csi-driver/src/probe.ts';
import { callDriver } from '../../packages/csi-driver/src/protocol/call.ts';
import type {
  AccessMode,
  CsiSnapshot,
  CsiVolume,
  VolumeCapability,
} from '../../packages/csi-driver/src/protocol/messages.ts';
import { LAUNCHER } from '../demo/launcher.ts';
import { type LocalPeer, until } from '../demo/local-cluster.ts';

/** The status codes of gRPC that the specification prescribes, for `toMatchObject`. */
export const REFUSED = {
  invalidArgument: { code: 3 },
  notFound: { code: 5 },
  alreadyExists: { code: 6 },
  failedPrecondition: { code: 9 },
  aborted: { code: 10 },
  outOfRange: { code: 11 },
} as const;

export const MIB = 2 ** 20;

/** A file system in that mode. */
export function capability(mode: AccessMode, mountFlags: readonly string[] = []): VolumeCapability {
  return { mount: { fsType: '', mountFlags }, accessMode: { mode } };
}

/** Calls the driver at a socket. */
export class DriverClient {
  readonly socketPath: string;

  constructor(socketPath: string) {
    this.socketPath = socketPath;
  }

  call<Response = object>(name: string, request: object = {}): Promise<Response> {
    return callDriver(this.socketPath, name, request);
  }

  /** A volume of 64 MiB for one node, unless `request` says otherwise. */
  async create(name: string, request: object = {}): Promise<CsiVolume> {
    const usual = {
      capacityRange: { requiredBytes: 64 * MIB },
      volumeCapabilities: [capability('SINGLE_NODE_MULTI_WRITER')],
    };
    const asked = { name, ...usual, ...request };
    return (await this.call<{ volume: CsiVolume }>('CreateVolume', asked)).volume;
  }

  restore(name: string, { snapshotId }: CsiSnapshot, request: object = {}): Promise<CsiVolume> {
    return this.create(name, { volumeContentSource: { snapshot: { snapshotId } }, ...request });
  }

  async snapshot({ volumeId }: CsiVolume, name: string): Promise<CsiSnapshot> {
    const request = { sourceVolumeId: volumeId, name };
    return (await this.call<{ snapshot: CsiSnapshot }>('CreateSnapshot', request)).snapshot;
  }
}

/** The driver's process on one host. */
export class LocalDriver extends DriverClient {
  /** What the driver takes for the kubelet's folder. */
  readonly kubelet: string;
  readonly #peer: LocalPeer;
  #child: ChildProcess | undefined;

  constructor(peer: LocalPeer) {
    const kubelet = join(peer.dataDirectory, '..', 'kubelet');
    super(join(kubelet, 'plugins/holdfast/csi.sock'));
    this.kubelet = kubelet;
    this.#peer = peer;
  }

  /** Where its mount is to show the volumes to containers. */
  get volumesPath(): string {
    return join(this.#peer.dataDirectory, '..', 'for-containers', 'volumes');
  }

  /** What it has logged. */
  get log(): string {
    return readFileSync(this.#logPath, 'utf8');
  }

  get #logPath(): string {
    return join(this.#peer.dataDirectory, '..', 'csi.log');
  }

  /** Resolves when it answers. */
  async start(): Promise<void> {
    const { dataDirectory } = this.#peer;
    const places = ['--mount-path', this.volumesPath, '--kubelet', this.kubelet];
    const log = openSync(this.#logPath, 'a');
    const child = spawn(LAUNCHER, ['--data', dataDirectory, 'csi', ...places], {
      stdio: ['ignore', log, log],
    });
    this.#child = child;
    await until('the CSI driver', async () => {
      if (child.exitCode !== null) throw new Error(`the driver ended with ${child.exitCode}`);
      return (await probeCsiDriver(this.socketPath, AbortSignal.timeout(5_000))) === undefined;
    });
  }

  async stop(signal: NodeJS.Signals = 'SIGTERM'): Promise<void> {
    const child = this.#child;
    this.#child = undefined;
    if (child?.kill(signal)) await once(child, 'exit');
  }
}
