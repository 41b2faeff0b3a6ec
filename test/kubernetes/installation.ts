/** Holdfast's chart in a lab. No package has the sidecars of CSI, so the tests do the provisioner's work. */

import { randomUUID } from 'node:crypto';
import { join } from 'node:path';
import type { AccessMode, CsiVolume } from '../../packages/csi-driver/src/protocol/messages.ts';
import { KUBERNETES_FOLDER } from '../../scripts/manifests.ts';
import { capability, DriverClient, MIB } from '../csi/driver.ts';
import { callAdmin } from '../demo/call-api.ts';
import type { Kubernetes } from '../lab/kubernetes.ts';
import { BASE_IMAGE } from '../lab/kubernetes-settings.ts';
import { run, waitFor } from '../lab/processes.ts';

/** Milliseconds for what must come to come, on a busy machine. */
export const PATIENCE_MS = 300_000;

/** How the provisioner passes the modes of Kubernetes on. */
const MODES = {
  ReadWriteOnce: 'SINGLE_NODE_MULTI_WRITER',
  ReadWriteMany: 'MULTI_NODE_MULTI_WRITER',
} as const satisfies Record<string, AccessMode>;

/** What the tests read of a pod. */
export interface PodState {
  readonly spec: { readonly nodeName?: string };
  readonly status: {
    readonly containerStatuses?: readonly { ready: boolean; restartCount: number }[];
  };
}

export class Installation {
  readonly kubernetes: Kubernetes;
  /** That of h1. */
  readonly controller: DriverClient;

  constructor(kubernetes: Kubernetes) {
    this.kubernetes = kubernetes;
    const kubelet = kubernetes.lab.host(1).pathOf('/var/lib/kubelet');
    this.controller = new DriverClient(join(kubelet, 'plugins/holdfast/csi.sock'));
  }

  /** Installs or upgrades the chart, with these values beside the lab's. */
  async helm(...values: readonly string[]): Promise<void> {
    const ofLab = ['sidecars.replicas=0', 'settleSeconds=0', 'extraArgs={--no-ui,--no-backups}'];
    // Each kubelet takes all processors of the machine for its own, and there may be only two.
    const small = ['resources.storage.requests.cpu=100m'];
    const release = ['holdfast', join(KUBERNETES_FOLDER, 'chart'), '--namespace=holdfast'];
    const settings = [...ofLab, ...small, ...values].map((value) => `--set=${value}`);
    const install = ['helm', 'upgrade', '--install', '--create-namespace', ...release, ...settings];
    await run(this.kubernetes.command(install), { timeoutMs: PATIENCE_MS });
  }

  /** Resolves when all of Holdfast's pods are of the last upgrade, and ready. */
  async untilRolledOut(): Promise<void> {
    const status = ['rollout', 'status', 'daemonset', '--timeout=600s'];
    await this.kubernetes.kubectl(['--namespace=holdfast', ...status], {
      timeoutMs: 2 * PATIENCE_MS,
    });
  }

  /** Calls the admin API of h1's peer. */
  admin<T>(path: string, method = 'GET', body?: unknown): Promise<T> {
    const dataDirectory = this.kubernetes.lab.host(1).pathOf('/var/lib/holdfast');
    return callAdmin({ dataDirectory }, method, path, body);
  }

  /** Makes a claim and its volume. */
  async claim(name: string, mode: keyof typeof MODES, parameters = {}): Promise<CsiVolume> {
    const ofClaim = {
      'csi.storage.k8s.io/pvc/namespace': 'default',
      'csi.storage.k8s.io/pvc/name': name,
    };
    const volume = await this.controller.create(`pvc-${randomUUID()}`, {
      capacityRange: { requiredBytes: 512 * MIB },
      volumeCapabilities: [capability(MODES[mode])],
      parameters: { ...ofClaim, ...parameters },
    });
    const common = { accessModes: [mode], storageClassName: '' };
    const size = { storage: '512Mi' };
    const csi = { driver: 'holdfast', volumeHandle: volume.volumeId, fsType: 'ext4' };
    await this.kubernetes.apply(
      object('PersistentVolume', name, { ...common, capacity: size, csi }),
      object('PersistentVolumeClaim', name, {
        ...common,
        volumeName: name,
        resources: { requests: size },
      }),
    );
    return volume;
  }

  /** Starts a pod that has a claim at /data, and resolves when it runs. */
  async start(name: string, wanted: WantedPod): Promise<void> {
    const { node, claim, script = 'sleep 1000000', mount = {} } = wanted;
    const container = {
      name,
      image: BASE_IMAGE,
      command: ['sh', '-ec', script],
      volumeMounts: [{ name: 'data', mountPath: '/data', ...mount }],
    };
    await this.kubernetes.apply(
      object('Pod', name, {
        nodeName: node,
        terminationGracePeriodSeconds: 0,
        containers: [container],
        volumes: [{ name: 'data', persistentVolumeClaim: { claimName: claim } }],
      }),
    );
    await this.untilRuns(name);
  }

  /** Resolves when a pod is ready, after at least so many restarts. */
  async untilRuns(name: string, restarts = 0): Promise<void> {
    const runs = async (): Promise<boolean> => {
      const container = (await this.pod(name))?.status.containerStatuses?.[0];
      return container?.ready === true && container.restartCount >= restarts;
    };
    await waitFor(`pod ${name}`, runs, PATIENCE_MS);
  }

  async pod(name: string): Promise<PodState | undefined> {
    const get = ['get', 'pod', name, '--output=json', '--ignore-not-found'];
    const { stdout } = await this.kubernetes.kubectl(get);
    return stdout === '' ? undefined : (JSON.parse(stdout) as PodState);
  }

  /** What a script prints in a pod. */
  async inPod(name: string, script: string): Promise<string> {
    return (await this.kubernetes.kubectl(['exec', name, '--', 'sh', '-ec', script])).stdout;
  }

  /** The state of all pods, their events, and the end of Holdfast's logs: for a test that has failed. */
  async report(): Promise<string> {
    const logs = ['--selector=app.kubernetes.io/name=holdfast', '--all-containers', '--prefix'];
    const calls = [
      ['get', 'pods', '--all-namespaces', '--output=wide'],
      ['events', '--all-namespaces', '--types=Warning'],
      ['logs', '--namespace=holdfast', ...logs, '--tail=25', '--ignore-errors'],
    ];
    let text = '';
    for (const call of calls)
      text += (await this.kubernetes.kubectl(call, { check: false })).stdout;
    return text;
  }
}

interface WantedPod {
  readonly node: string;
  readonly claim: string;
  /** Default: it does nothing. */
  readonly script?: string;
  /** More fields of its volumeMount. */
  readonly mount?: object;
}

function object(kind: string, name: string, spec: object): object {
  return { apiVersion: 'v1', kind, metadata: { name }, spec };
}
