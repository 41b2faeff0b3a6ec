/** The Node service. A target is a bind mount of the host's one mount, so it outlives this process. */
import { mkdirSync, rmdirSync } from 'node:fs';
import { statfs } from 'node:fs/promises';
import type { Attachments, LocalUse } from '@holdfast/attachment';
import { KeyedQueue } from '@holdfast/attachment/keyed-queue';
import { reopenTarget } from '@holdfast/attachment/targets';
import type { Volumes } from '@holdfast/client';
import { codeOf, HoldfastError, whyMarked } from '@holdfast/protocol';
import { pause, Semaphore } from '@holdfast/runtime';
import { whyUnsupported } from '../capabilities.ts';
import { requireVolume } from '../find-volume.ts';
import { parseVolumeId } from '../names.ts';
import { conditionOf, healthOf } from '../protocol/health.ts';
import type { PublishRequest, VolumeCapability, VolumeHealthEntry } from '../protocol/messages.ts';
import type { CallAnswers } from '../protocol/serve.ts';
import { CsiRefusal, requireFields } from '../protocol/status-codes.ts';
import { isAlike, mountPointOf, targetOf, type WantedTarget, wantedUse } from './wanted-use.ts';

/** The name under which the host's attachments know this driver. */
export const CSI_USER = 'csi';

const CAPABILITIES = [
  'GET_VOLUME_STATS',
  'VOLUME_CONDITION',
  'GET_VOLUME_HEALTH',
  'SINGLE_NODE_MULTI_WRITER',
];

/**
 * Milliseconds that a publish waits for a mount that is starting, or for the lease of a silent host to end. A kubelet tries
 * again by itself, but at distances that grow to two minutes.
 */
const PUBLISH_MS = 25_000;
const AGAIN_MS = 500;
/** Milliseconds for the figures of a volume, and how many are asked at once: a mount that hangs must not take all threads. */
const STATS_MS = 10_000;
const STATS_AT_ONCE = 2;

/** What the Node service works with. */
export interface NodeServiceParts {
  /** Of {@link CSI_USER}. */
  readonly attachments: Attachments;
  readonly volumes: Pick<Volumes, 'get'>;
  /** This host's name in the cluster. */
  readonly host: string;
  /** Aborts when the driver stops. */
  readonly stopping: AbortSignal;
}

/** Calls for one target run one after the other. */
export function nodeAnswers(parts: NodeServiceParts): CallAnswers {
  const targets = new Targets(parts);
  return {
    NodeGetCapabilities: () => ({ capabilities: CAPABILITIES.map((type) => ({ rpc: { type } })) }),
    NodeGetInfo: () => ({ nodeId: parts.host }),
    NodePublishVolume: (request) => targets.publish(request),
    NodeUnpublishVolume: (request) => targets.unpublish(request),
    NodeGetVolumeStats: (request) => targets.stats(request),
    NodeGetVolumeHealth: (request) => targets.health(request),
  };
}

/** Its id is its target. */
type TargetUse = LocalUse & { readonly volume: string };

class Targets {
  readonly #parts: NodeServiceParts;
  readonly #queue = new KeyedQueue();
  readonly #asking = new Semaphore(STATS_AT_ONCE);

  constructor(parts: NodeServiceParts) {
    this.#parts = parts;
  }

  async publish(request: PublishRequest): Promise<object> {
    const { volumeId, targetPath, volumeCapability } = request;
    requireFields({
      volume_id: volumeId,
      target_path: targetPath,
      volume_capability: volumeCapability,
    });
    const capability = volumeCapability as VolumeCapability;
    const never = whyUnsupported(capability, {});
    if (never !== undefined) throw new CsiRefusal('INVALID_ARGUMENT', never);
    const wanted = wantedUse(request, capability);
    await this.#queue.run(wanted.target, async () => {
      const known = this.#useAt(wanted.target);
      if (known !== undefined) {
        const isSame = known.volume === parseVolumeId(volumeId)?.name && isAlike(known, wanted);
        if (!isSame)
          throw new CsiRefusal(
            'ALREADY_EXISTS',
            `volume '${known.volume}' is published at ${wanted.target} in another way`,
          );
      }
      const volume = await requireVolume(this.#parts.volumes, volumeId);
      const { name, policy } = volume;
      const reason =
        whyUnsupported(capability, policy) ?? (known === undefined ? whyMarked(volume) : undefined);
      if (reason !== undefined) throw new CsiRefusal('FAILED_PRECONDITION', reason);
      if (known === undefined) makeTarget(wanted.target);
      await this.#attach(name, wanted).catch((error: unknown) => {
        if (known === undefined) removeTarget(wanted.target);
        throw error;
      });
    });
    return {};
  }

  async #attach(name: string, wanted: WantedTarget): Promise<void> {
    const { attachments, stopping } = this.#parts;
    const signal = AbortSignal.any([stopping, AbortSignal.timeout(PUBLISH_MS)]);
    for (;;) {
      try {
        await attachments.attach(name, wanted, stopping);
        return;
      } catch (error) {
        const { isPassing, isSilent } = error instanceof HoldfastError ? error.detail : {};
        if (signal.aborted || !(isPassing === true || isSilent === true)) throw error;
      }
      await pause(AGAIN_MS, signal);
    }
  }

  /** It needs no quorum, and succeeds for a target that was never published. */
  async unpublish({ volumeId, targetPath }: { volumeId: string; targetPath: string }) {
    requireFields({ volume_id: volumeId, target_path: targetPath });
    const target = targetOf(targetPath);
    await this.#queue.run(target, async () => {
      const known = this.#useAt(target);
      if (known !== undefined && known.volume !== parseVolumeId(volumeId)?.name) return;
      if (known !== undefined)
        await this.#parts.attachments.detach(known.volume, target, this.#parts.stopping);
      removeTarget(target);
    });
    return {};
  }

  async stats({ volumeId, volumePath }: { volumeId: string; volumePath: string }) {
    requireFields({ volume_id: volumeId, volume_path: volumePath });
    const target = mountPointOf(volumePath);
    const use = this.#useAt(target);
    if (use === undefined || use.volume !== parseVolumeId(volumeId)?.name)
      throw new CsiRefusal('NOT_FOUND', `volume '${volumeId}' is not published at ${volumePath}`);
    const { usage = [], trouble } = await this.#look(use);
    return { usage, volumeCondition: conditionOf(trouble) };
  }

  /** It may be asked for a volume that is not published, or not at that path. This node then knows of no trouble. */
  async health({ volumeId, volumePublishPath }: { volumeId: string; volumePublishPath: string }) {
    requireFields({ volume_id: volumeId });
    const target = volumePublishPath && mountPointOf(volumePublishPath);
    const use = this.#parts.attachments
      .uses()
      .filter(({ user, volume }) => user === CSI_USER && volume === parseVolumeId(volumeId)?.name)
      .find(({ id }) => target === '' || id === target);
    if (use === undefined) await requireVolume(this.#parts.volumes, volumeId);
    return { volumeHealth: healthOf(volumeId, use && (await this.#look(use)).trouble) };
  }

  /** The figures of a target, or why it has none. */
  async #look(use: TargetUse): Promise<{ usage?: object[]; trouble?: VolumeHealthEntry }> {
    if (use.isSuspended)
      return inaccessible(
        'Fenced',
        'this node has lost the volume, and takes it again when it is free',
      );
    let usage: object[] = [];
    try {
      await this.#asking.runWithin(`volume '${use.volume}'`, STATS_MS, async () => {
        usage = await usageAt(use.id);
      });
    } catch (error) {
      const why = codeOf(error) ?? (error as NodeJS.ErrnoException).code;
      return inaccessible(
        'NoAnswer',
        `the volume does not answer (${why}); 'holdfast status' says more`,
      );
    }
    return { usage };
  }

  #useAt(target: string): TargetUse | undefined {
    return this.#parts.attachments
      .uses()
      .find(({ user, id }) => user === CSI_USER && id === target);
  }
}

/** A target that was closed stays so through a boot, which ends the record of its use. */
function makeTarget(target: string): void {
  reopenTarget(target);
  mkdirSync(target, { recursive: true, mode: 0o750 });
}

/** Never recursively: if something is still mounted there, that would delete its files. */
function removeTarget(target: string): void {
  reopenTarget(target);
  try {
    rmdirSync(target);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error;
  }
}

function inaccessible(reason: string, message: string): { trouble: VolumeHealthEntry } {
  return { trouble: { status: 'INACCESSIBLE', reason, message } };
}

async function usageAt(target: string): Promise<object[]> {
  const { bsize, blocks, bfree, bavail, files, ffree } = await statfs(target);
  return [
    {
      unit: 'BYTES',
      total: blocks * bsize,
      used: (blocks - bfree) * bsize,
      available: bavail * bsize,
    },
    { unit: 'INODES', total: files, used: files - ffree, available: ffree },
  ];
}
