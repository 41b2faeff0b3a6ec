/** The few calls of the Kubernetes API by which a pod finds its cluster, with the rights of its service account. */
import { readFileSync } from 'node:fs';
import { request } from 'node:https';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { type ErrorCode, HoldfastError } from '@holdfast/protocol';
import { z } from 'zod';

/** Where the kubelet puts the token, the authority and the namespace of a pod. */
const ACCOUNT = '/var/run/secrets/kubernetes.io/serviceaccount';
/** Milliseconds for one call. */
const CALL_MS = 10_000;
/** All other failures may pass. */
const REFUSALS: Readonly<Record<number, ErrorCode>> = {
  403: 'FORBIDDEN',
  404: 'NOT_FOUND',
  409: 'CONFLICT',
};

const TEXTS = z.record(z.string(), z.string()).default({});
const NODE = z.object({
  metadata: z.object({ name: z.string(), labels: TEXTS }),
  status: z.object({
    addresses: z.array(z.object({ type: z.string(), address: z.string() })).default([]),
  }),
});
const SECRET = z.object({ metadata: z.object({ resourceVersion: z.string() }), data: TEXTS });

/** A node of Kubernetes. */
export interface KubernetesNode {
  readonly name: string;
  readonly labels: Readonly<Record<string, string>>;
  /** Undefined until its kubelet has told it. */
  readonly address: string | undefined;
}

/** The content of a Secret, as text. */
export interface SecretContent {
  readonly values: Readonly<Record<string, string>>;
  /** It is another one after each change. */
  readonly version: string;
}

/** All methods throw FORBIDDEN, NOT_FOUND and UNREACHABLE. */
export class KubernetesApi {
  readonly #secrets: string;

  /** Throws BAD_CONFIG outside a pod. */
  constructor() {
    this.#secrets = `/api/v1/namespaces/${ofAccount('namespace')}/secrets`;
  }

  /** The nodes that a selector such as `label=value` matches. */
  async nodes(selector: string): Promise<KubernetesNode[]> {
    const list = await call('GET', `/api/v1/nodes?labelSelector=${encodeURIComponent(selector)}`);
    return z
      .object({ items: z.array(NODE) })
      .parse(list)
      .items.map(({ metadata, status }) => ({
        ...metadata,
        address: status.addresses.find(({ type }) => type === 'InternalIP')?.address,
      }));
  }

  /** A Secret of the pod's namespace. */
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

function ofAccount(file: string): string {
  try {
    return readFileSync(join(ACCOUNT, file), 'utf8').trim();
  } catch (cause) {
    const message = `this runs only in the pods of Holdfast's chart, and ${ACCOUNT} is missing; see docs/tutorials/kubernetes.md`;
    throw new HoldfastError('BAD_CONFIG', message, { cause });
  }
}

async function call(method: string, path: string, patch?: object): Promise<unknown> {
  const options = {
    host: process.env['KUBERNETES_SERVICE_HOST'],
    port: process.env['KUBERNETES_SERVICE_PORT'],
    method,
    path,
    ca: ofAccount('ca.crt'),
    // Read each time, because the kubelet replaces it.
    headers: {
      authorization: `Bearer ${ofAccount('token')}`,
      'content-type': 'application/merge-patch+json',
    },
    agent: false,
    signal: AbortSignal.timeout(CALL_MS),
  };
  const { status, body } = await new Promise<{ status: number; body: string }>(
    (resolve, reject) => {
      request(options, (response) => {
        text(response).then(
          (all) => resolve({ status: response.statusCode ?? 0, body: all }),
          reject,
        );
      })
        .on('error', reject)
        .end(JSON.stringify(patch));
    },
  ).catch((cause: unknown) => {
    throw new HoldfastError('UNREACHABLE', `Kubernetes does not answer: ${String(cause)}`, {
      cause,
    });
  });
  if (status === 200) return JSON.parse(body);
  const message = `Kubernetes answers ${status} to ${method} ${path}: ${body.slice(0, 300)}`;
  throw new HoldfastError(REFUSALS[status] ?? 'UNREACHABLE', message);
}
