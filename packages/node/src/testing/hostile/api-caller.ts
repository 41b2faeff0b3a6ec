/** Calls the admin API as its own description says, so that a new route is called without a word here. */
import type { IncomingMessage } from 'node:http';
import { request } from 'node:https';
import { text } from 'node:stream/consumers';
import { HoldfastError } from '@holdfast/protocol';
import type { TlsMaterial } from '@holdfast/wire';

interface Schema {
  readonly type?: string;
  readonly enum?: readonly unknown[];
  readonly anyOf?: readonly Schema[];
  readonly items?: Schema;
  readonly properties?: Readonly<Record<string, Schema>>;
}

interface Route {
  readonly parameters?: readonly { in: string; name: string; schema: Schema }[];
  readonly requestBody?: { content: { 'application/json': { schema: Schema } } };
}

/** What a request says, in the places where HTTP has them. */
interface Parts {
  readonly path?: object;
  readonly query?: object;
  readonly body?: unknown;
}

/** One host that calls the API. */
export class HostileApiCaller {
  readonly #port: number;
  readonly #tls: TlsMaterial;

  constructor(port: number, tls: TlsMaterial) {
    this.#port = port;
    this.#tls = tls;
  }

  /** A request of each route that is well-formed; the method is that of HTTP and the path. */
  async samples(): Promise<readonly { readonly method: string; readonly header: object }[]> {
    const { paths } = (await this.call('get /v1/openapi.json', {})) as {
      paths: Record<string, Record<string, Route>>;
    };
    return Object.entries(paths).flatMap(([path, routes]) =>
      Object.entries(routes).map(([verb, route]) => ({
        method: `${verb} ${path}`,
        header: partsOf(route),
      })),
    );
  }

  /** Throws what was answered as a refusal. */
  async call(method: string, { path = {}, query = {}, body }: Parts): Promise<unknown> {
    const [verb = '', pattern = ''] = method.split(' ');
    const values = path as Record<string, unknown>;
    const place = pattern.replaceAll(/\{(\w+)\}/g, (_, name: string) => escaped(values[name]));
    const asked = Object.entries(query).map(
      ([name, value]) => `${escaped(name)}=${escaped(value)}`,
    );
    const content = body === undefined ? '' : JSON.stringify(body);
    const response = await new Promise<IncomingMessage>((resolve, reject) => {
      const headers = { 'content-type': 'application/json' };
      const at = { host: '127.0.0.1', port: this.#port, path: `${place}?${asked.join('&')}` };
      const options = { ...this.#tls, ...at, headers, method: verb.toUpperCase() };
      request({ ...options, checkServerIdentity: () => undefined }, resolve)
        .on('error', reject)
        .end(content);
    });
    const answer = JSON.parse(await text(response)) as { code?: 'INTERNAL'; message?: string };
    if (response.statusCode === 200) return answer;
    throw new HoldfastError(answer.code ?? 'INTERNAL', answer.message);
  }
}

function partsOf({ parameters = [], requestBody }: Route): Parts {
  const inside = (place: string): object =>
    Object.fromEntries(
      parameters.filter((one) => one.in === place).map(({ name, schema }) => [name, like(schema)]),
    );
  const schema = requestBody?.content['application/json'].schema;
  return { path: inside('path'), query: inside('query'), body: schema && like(schema) };
}

/** Something that the schema may allow. */
function like(schema: Schema): unknown {
  const [first] = schema.anyOf ?? [];
  if (first !== undefined) return like(first);
  if (schema.enum !== undefined) return schema.enum[0];
  if (schema.type === 'array') return [like(schema.items ?? {})];
  if (schema.type === 'boolean') return false;
  if (schema.type === 'integer' || schema.type === 'number') return 1;
  if (schema.type !== 'object') return 'hostile';
  const properties = Object.entries(schema.properties ?? {});
  return Object.fromEntries(properties.map(([name, one]) => [name, like(one)]));
}

function escaped(value: unknown): string {
  return encodeURIComponent(String(value));
}
