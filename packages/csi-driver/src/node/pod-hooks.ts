/** Runs hooks in the pods of this node. */
import type { Attachments } from '@holdfast/attachment';
import {
  HOOK_OUTPUT_MAX,
  type HookCommand,
  type HookContainer,
  type HookContainers,
  type HookExit,
} from '@holdfast/attachment/hooks/containers';
import { CONTAINER_LABEL } from '@holdfast/attachment/hooks/labels';
import { codeOf, HoldfastError } from '@holdfast/protocol';
import { CSI_USER } from './node.ts';

/** The kubelet's directory of a pod is named after its UID. */
const POD_OF_TARGET = /\/pods\/([^/]+)\/volumes\/kubernetes\.io~csi\//;

interface PodName {
  readonly namespace: string;
  readonly name: string;
}

/** What hooks need of the API server. Both throw NOT_FOUND, FORBIDDEN and outages. */
export interface PodCalls {
  describePod(pod: PodName): Promise<{
    readonly uid: string;
    readonly phase: string;
    readonly annotations: Readonly<Record<string, string>>;
    readonly labels: Readonly<Record<string, string>>;
    readonly containers: readonly string[];
  }>;
  exec(
    pod: PodName & { readonly container: string },
    command: { words: readonly string[]; outputMax: number; signal: AbortSignal },
  ): Promise<HookExit>;
}

/** Its id is NAMESPACE/NAME/UID, since a name comes back with another pod. */
interface HookedPod extends HookContainer {
  readonly place: Parameters<PodCalls['exec']>[0];
  readonly isRunning: boolean;
}

/** Only the pods for which this node's kubelet has asked for a volume are ever looked at. */
export class PodHooks implements HookContainers<HookedPod> {
  readonly #api: PodCalls;
  readonly #attachments: Pick<Attachments, 'uses' | 'hasUses'>;

  constructor(api: PodCalls, attachments: Pick<Attachments, 'uses' | 'hasUses'>) {
    this.#api = api;
    this.#attachments = attachments;
  }

  hasVolumes(): boolean {
    return this.#attachments.hasUses();
  }

  async usersOf(volume: string): Promise<HookedPod[]> {
    const ids = this.#attachments.uses(volume).flatMap(({ user, id, label, isSuspended }) => {
      const uid = POD_OF_TARGET.exec(id)?.[1];
      return user === CSI_USER && label && uid && !isSuspended ? `${label}/${uid}` : [];
    });
    const pods = await Promise.all([...new Set(ids)].map((id) => this.find(id)));
    return pods.flatMap((pod) => (pod?.isRunning ? pod : []));
  }

  async find(id: string): Promise<HookedPod | undefined> {
    const [namespace = '', name = '', uid] = id.split('/');
    const pod = await this.#api.describePod({ namespace, name }).catch((error: unknown) => {
      if (codeOf(error) !== 'NOT_FOUND') throw error;
    });
    if (pod === undefined || pod.uid !== uid) return undefined;
    if (pod.phase === 'Succeeded' || pod.phase === 'Failed') return undefined;
    const container = pod.annotations[CONTAINER_LABEL] ?? pod.containers[0] ?? '';
    return {
      id,
      name: `pod ${namespace}/${name}`,
      labels: pod.annotations,
      misplaced: { labels: pod.labels, advice: 'is a label of the pod; make it an annotation' },
      place: { namespace, name, container },
      isRunning: pod.phase === 'Running',
    };
  }

  async exec({ place }: HookedPod, { words, variable, signal }: HookCommand): Promise<HookExit> {
    // The API cannot set a variable.
    const command = { words: ['env', variable, ...words], outputMax: HOOK_OUTPUT_MAX, signal };
    try {
      return await this.#api.exec(place, command);
    } catch (error) {
      if (codeOf(error) !== 'FORBIDDEN') throw error;
      const message = `Holdfast may not run commands in namespace '${place.namespace}'; add it to the chart's value hookNamespaces`;
      throw new HoldfastError('FORBIDDEN', message, { cause: error });
    }
  }
}
