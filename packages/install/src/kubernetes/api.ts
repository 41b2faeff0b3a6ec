/** The few calls of the Kubernetes API that Holdfast's pods make, with the rights of their service account. */

import { randomBytes } from 'node:crypto';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { addAbortSignal } from 'node:stream';
import { codeOf, type ErrorCode, HoldfastError } from '@holdfast/protocol';
import { type HttpCall, readHttp, sendHttp } from '@holdfast/runtime/http';
import { z } from 'zod';
import { type ExecExit, runExec, type StartExec } from './exec-stream.ts';

/** Where the kubelet puts the token, the authority and the namespace of a pod. */
const ACCOUNT = '/var/run/secrets/kubernetes.io/serviceaccount';
/** Milliseconds for one call. */
const CALL_MS = 10_000;
/** All other failures may pass. */
const REFUSALS: Readonly<Record<number, ErrorCode>> = {
  400: 'BAD_REQUEST',
  403: 'FORBIDDEN',
  404: 'NOT_FOUND',
  409: 'CONFLICT',
};

/** Cluster Autoscaler and Karpenter set these taints instead of a cordon. */
const LEAVING_TAINTS = ['ToBeDeletedByClusterAutoscaler', 'karpenter.sh/disrupted'];

const TEXTS = z.record(z.string(), z.string()).default({});
const NAMED = z.object({
  name: z.string(),
  labels: TEXTS,
  deletionTimestamp: z.string().optional(),
});
const NODE = z.object({
  metadata: NAMED.extend({ annotations: TEXTS }),
  spec: z.object({
    providerID: z.string().optional(),
    unschedulable: z.boolean().default(false),
    taints: z.array(z.object({ key: z.string() })).default([]),
  }),
  status: z.object({
    addresses: z.array(z.object({ type: z.string(), address: z.string() })).default([]),
  }),
});
const NODE_CLAIM = z.object({
  spec: z.object({
    expireAfter: z.string().default('Never'),
    terminationGracePeriod: z.string().optional(),
  }),
  status: z.object({ providerID: z.string().optional() }).default({}),
});
const SECRET = z.object({ metadata: z.object({ resourceVersion: z.string() }), data: TEXTS });
const POD = z.object({
  metadata: NAMED,
  spec: z.object({ nodeName: z.string().optional() }),
  status: z.object({
    phase: z.string(),
    conditions: z.array(z.object({ type: z.string(), status: z.string() })).default([]),
  }),
});
const DESCRIBED_POD = z.object({
  metadata: z.object({ uid: z.string(), annotations: TEXTS, labels: TEXTS }),
  spec: z.object({ containers: z.array(z.object({ name: z.string() })) }),
  status: z.object({ phase: z.string() }),
});
const BUDGET = z.object({
  metadata: z.object({ resourceVersion: z.string(), annotations: TEXTS }),
  spec: z.object({ maxUnavailable: z.union([z.number(), z.string()]).default(0) }),
});
const SCALE = z.object({ spec: z.object({ replicas: z.number().default(0) }) });

/** A node of Kubernetes. */
export interface KubernetesNode {
  readonly name: string;
  readonly labels: Readonly<Record<string, string>>;
  readonly annotations: Readonly<Record<string, string>>;
  /** The cloud's name for its machine. */
  readonly providerId: string | undefined;
  /** Undefined until its kubelet has told it. */
  readonly address: string | undefined;
  /** It is cordoned or being deleted, as before a drain. Kubernetes does not tell whether one follows. */
  readonly isLeaving: boolean;
  /** It was deleted, and stays only until its finalizers are done. */
  readonly isBeingDeleted: boolean;
}

/** What Karpenter keeps of a node that it has made. Durations are as in '720h'. */
export interface NodeClaim {
  /** That of its node, once the machine is there. */
  readonly providerId: string | undefined;
  /** A duration, or 'Never'. */
  readonly expireAfter: string;
  /** So long after its deletion has begun, the node goes whatever its pods say. */
  readonly terminationGracePeriod: string | undefined;
}

/** A pod that has not ended, and is not being deleted. */
export interface KubernetesPod {
  readonly name: string;
  /** Undefined until it is bound to one. */
  readonly node: string | undefined;
  /** Before that, it is evicted whatever its budget says. */
  readonly isRunning: boolean;
  readonly isReady: boolean;
}

/** What Holdfast reads and sets of a PodDisruptionBudget. */
export interface DisruptionBudget {
  /** It lets one pod go. Otherwise none. */
  readonly isOpen: boolean;
  readonly annotations: Readonly<Record<string, string>>;
  /** It is another one after each change. */
  readonly version: string;
}

/** The content of a Secret, as text. */
export interface SecretContent {
  readonly values: Readonly<Record<string, string>>;
  /** It is another one after each change. */
  readonly version: string;
}

/** A pod of any namespace. */
interface PodPlace {
  readonly namespace: string;
  readonly name: string;
}

/** Whether this process has a service account. */
export function isInPod(): boolean {
  return existsSync(ACCOUNT);
}

/** Objects are of the pod's namespace, unless one is named. All methods throw FORBIDDEN, NOT_FOUND and UNREACHABLE. */
export class KubernetesApi {
  readonly #secrets: string;
  readonly #pods: string;
  readonly #budgets: string;
  readonly #replicaSets: string;

  /** Throws BAD_CONFIG outside a pod. */
  constructor() {
    const namespace = `v1/namespaces/${ofAccount('namespace')}`;
    this.#secrets = `/api/${namespace}/secrets`;
    this.#pods = `/api/${namespace}/pods`;
    this.#budgets = `/apis/policy/${namespace}/poddisruptionbudgets`;
    this.#replicaSets = `/apis/apps/${namespace}/replicasets`;
  }

  /** The nodes that a selector such as `label=value` matches. */
  nodes(selector: string): Promise<KubernetesNode[]> {
    return nodesBy({ labelSelector: selector });
  }

  /** Undefined when there is none. It needs only the right to list. */
  async node(name: string): Promise<KubernetesNode | undefined> {
    return (await nodesBy({ fieldSelector: `metadata.name=${name}` }))[0];
  }

  /** The NodeClaims that a selector matches. None where Karpenter 1 is not installed. */
  async nodeClaims(selector: string): Promise<NodeClaim[]> {
    const path = '/apis/karpenter.sh/v1/nodeclaims';
    const all = await list(path, { labelSelector: selector }, NODE_CLAIM).catch(
      (error: unknown) => {
        if (codeOf(error) === 'NOT_FOUND') return [];
        throw error;
      },
    );
    return all.map(({ spec: { expireAfter, terminationGracePeriod }, status }) => ({
      providerId: status.providerID,
      expireAfter,
      terminationGracePeriod,
    }));
  }

  /** The pods that a selector matches. */
  async pods(selector: string): Promise<KubernetesPod[]> {
    const all = await list(this.#pods, { labelSelector: selector }, POD);
    return all
      .filter(({ metadata }) => metadata.deletionTimestamp === undefined)
      .filter(({ status }) => status.phase !== 'Succeeded' && status.phase !== 'Failed')
      .map(({ metadata, spec, status: { phase, conditions } }) => ({
        name: metadata.name,
        node: spec.nodeName,
        isRunning: phase === 'Running',
        isReady: conditions.some(({ type, status }) => type === 'Ready' && status === 'True'),
      }));
  }

  /** `containers`: their names, in the order of its spec. */
  async describePod(pod: PodPlace) {
    const { metadata, spec, status } = DESCRIBED_POD.parse(await call('GET', pathOf(pod)));
    return { ...metadata, ...status, containers: spec.containers.map(({ name }) => name) };
  }

  /** Runs a program in a container to its end. `signal` ends only the wait. Also throws as {@link runExec}, and BAD_REQUEST. */
  async exec(
    pod: PodPlace & { readonly container: string },
    {
      words,
      outputMax,
      signal,
    }: { words: readonly string[]; outputMax: number; signal: AbortSignal },
  ): Promise<ExecExit> {
    const start: StartExec = async (command) => {
      const query = new URLSearchParams({ container: pod.container, stdout: '1', stderr: '1' });
      for (const word of command) query.append('command', word);
      const headers = {
        connection: 'Upgrade',
        upgrade: 'websocket',
        'sec-websocket-version': '13',
        'sec-websocket-key': randomBytes(16).toString('base64'),
        'sec-websocket-protocol': 'v4.channel.k8s.io',
      };
      const path = `${pathOf(pod)}/exec?${query.toString()}`;
      const { socket } = await send({ method: 'GET', path, headers, signal });
      return addAbortSignal(signal, socket);
    };
    return runExec(start, words, outputMax);
  }

  /** Puts a pod on a node, as a scheduler does. CONFLICT when it has one. */
  async bind(pod: string, node: string): Promise<void> {
    const binding = { metadata: { name: pod }, target: { kind: 'Node', name: node } };
    await call('POST', `${this.#pods}/${pod}/binding`, binding);
  }

  /** Whatever its budget says. */
  async deletePod(name: string): Promise<void> {
    await call('DELETE', `${this.#pods}/${name}`);
  }

  /** Sets how many pods a ReplicaSet has. */
  async scale(replicaSet: string, replicas: number): Promise<void> {
    const path = `${this.#replicaSets}/${replicaSet}/scale`;
    if (SCALE.parse(await call('GET', path)).spec.replicas !== replicas)
      await call('PATCH', path, { spec: { replicas } });
  }

  /** One without a limit lets no pod go. */
  async budget(name: string): Promise<DisruptionBudget> {
    const { metadata, spec } = BUDGET.parse(await call('GET', `${this.#budgets}/${name}`));
    const { annotations, resourceVersion: version } = metadata;
    return { isOpen: spec.maxUnavailable !== 0, annotations, version };
  }

  /** Leaves other annotations. Opening it throws CONFLICT if it, or its status, has changed since that version. */
  async setBudget(name: string, { isOpen, annotations, version }: DisruptionBudget): Promise<void> {
    await call('PATCH', `${this.#budgets}/${name}`, {
      metadata: { annotations, ...(isOpen && { resourceVersion: version }) },
      spec: { maxUnavailable: isOpen ? 1 : 0 },
    });
  }

  async secret(name: string): Promise<SecretContent> {
    const { metadata, data } = SECRET.parse(await call('GET', `${this.#secrets}/${name}`));
    const values = Object.entries(data).map(([key, value]) => [key, atob(value)]);
    return { values: Object.fromEntries(values), version: metadata.resourceVersion };
  }

  /** Sets these values and leaves the others. With `version`, it throws CONFLICT if the Secret has changed since. */
  async setInSecret(
    name: string,
    values: SecretContent['values'],
    version?: string,
  ): Promise<void> {
    const patch = { stringData: values, metadata: { resourceVersion: version } };
    await call('PATCH', `${this.#secrets}/${name}`, patch);
  }
}

function pathOf({ namespace, name }: PodPlace): string {
  return `/api/v1/namespaces/${encodeURIComponent(namespace)}/pods/${encodeURIComponent(name)}`;
}

async function nodesBy(query: Record<string, string>): Promise<KubernetesNode[]> {
  return (await list('/api/v1/nodes', query, NODE)).map(({ metadata, spec, status }) => ({
    name: metadata.name,
    labels: metadata.labels,
    annotations: metadata.annotations,
    providerId: spec.providerID,
    address: status.addresses.find(({ type }) => type === 'InternalIP')?.address,
    isLeaving:
      spec.unschedulable ||
      metadata.deletionTimestamp !== undefined ||
      spec.taints.some(({ key }) => LEAVING_TAINTS.includes(key)),
    isBeingDeleted: metadata.deletionTimestamp !== undefined,
  }));
}

async function list<T>(
  path: string,
  query: Record<string, string>,
  item: z.ZodType<T>,
): Promise<T[]> {
  const answer = await call('GET', `${path}?${new URLSearchParams(query).toString()}`);
  return z.object({ items: z.array(item) }).parse(answer).items;
}

function ofAccount(file: string): string {
  try {
    return readFileSync(join(ACCOUNT, file), 'utf8').trim();
  } catch (cause) {
    const message = `this runs only in the pods of Holdfast's chart, and ${ACCOUNT} is missing; see docs/tutorials/kubernetes.md`;
    throw new HoldfastError('BAD_CONFIG', message, { cause });
  }
}

async function call(method: string, path: string, body?: object): Promise<unknown> {
  const type = method === 'PATCH' ? 'application/merge-patch+json' : 'application/json';
  const signal = AbortSignal.timeout(CALL_MS);
  const response = await send({ method, path, headers: { 'content-type': type }, body, signal });
  return JSON.parse((await readHttp(response).catch(unreachable)).text);
}

/** Resolves at the head of an answer that is no failure. */
async function send(asked: HttpCall & { readonly method: string; readonly path: string }) {
  const server = {
    host: process.env['KUBERNETES_SERVICE_HOST'],
    port: process.env['KUBERNETES_SERVICE_PORT'],
    ca: ofAccount('ca.crt'),
  };
  // Read each time, because the kubelet replaces it.
  const headers = { ...asked.headers, authorization: `Bearer ${ofAccount('token')}` };
  const response = await sendHttp(server, { ...asked, headers }).catch(unreachable);
  if ((response.statusCode ?? 500) < 300) return response;
  const { status, text } = await readHttp(response).catch(unreachable);
  // The query of an exec has the command, which may hold a password.
  const [path] = asked.path.split('?');
  const message = `Kubernetes answers ${status} to ${asked.method} ${path}: ${text.slice(0, 300)}`;
  throw new HoldfastError(REFUSALS[status] ?? 'UNREACHABLE', message);
}

function unreachable(cause: unknown): never {
  throw new HoldfastError('UNREACHABLE', `Kubernetes does not answer: ${String(cause)}`, { cause });
}
