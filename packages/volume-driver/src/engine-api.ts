/** Calls of the Docker Engine's API, on the engine's own socket. */

import type { IncomingMessage } from 'node:http';
import { Readable } from 'node:stream';
import { type ErrorCode, HoldfastError } from '@holdfast/protocol';
import { withDeadline } from '@holdfast/runtime';
import { sendHttp } from '@holdfast/runtime/http';

/** Where the engine answers, unless it is told otherwise. */
export const ENGINE_SOCKET = '/run/docker.sock';

/** Milliseconds for one answer of the engine; while it looks for plugins it may be slow. */
const ANSWER_MS = 60_000;

/** Milliseconds for the engine to take and unpack an archive. */
const UPLOAD_MS = 600_000;

/** Bytes of an answer; a host with ten thousand containers stays below. */
const ANSWER_BYTES_MAX = 64 * 1024 * 1024;

/** What went wrong, by the status of the engine's answer; for any other the engine counts as unreachable. */
const CODES: Readonly<Record<number, ErrorCode>> = {
  400: 'BAD_REQUEST',
  404: 'NOT_FOUND',
  409: 'CONFLICT',
};

/** Root of a container is a stranger to the engine's socket where the engine has 'userns-remap'. */
const DENIED = "run it as root, and in a container add '--userns=host' to 'docker run'";

/**
 * The API of the Docker Engine on this host (docs.docker.com/reference/api/engine). Paths name no version, so each engine
 * answers in its own: Engine 20.10 knows none above 1.41, and Engine 29.0 refuses those below 1.44.
 */
export class EngineApi {
  readonly #socketPath: string;

  constructor(socketPath: string) {
    this.#socketPath = socketPath;
  }

  /**
   * One call; the answer is parsed JSON, or undefined when there is no text. Throws UNREACHABLE or DEADLINE when no
   * engine answers, and BAD_REQUEST, NOT_FOUND or CONFLICT with the engine's own words.
   */
  async call(method: string, path: string, body?: unknown): Promise<unknown> {
    const text = await this.text(method, path, body);
    return text === '' ? undefined : (JSON.parse(text) as unknown);
  }

  /** The containers that may write to their volumes, as the engine lists them. */
  activeContainers(): Promise<unknown> {
    const filters = JSON.stringify({ status: ['running', 'paused', 'restarting'] });
    return this.call('GET', `/containers/json?filters=${encodeURIComponent(filters)}`);
  }

  /** As {@link call}, for answers that are not JSON. */
  async text(method: string, path: string, body?: unknown): Promise<string> {
    return withDeadline(`the engine at ${this.#socketPath}`, ANSWER_MS, async (signal) => {
      return readAll(await this.open(method, path, signal, body), path);
    });
  }

  /** Sends a tar archive. Throws as {@link call}. */
  async upload(path: string, archive: Readable): Promise<void> {
    await withDeadline(`the engine at ${this.#socketPath}`, UPLOAD_MS, async (signal) => {
      await readAll(await this.open('POST', path, signal, archive), path);
    });
  }

  /** One call whose answer is read by the caller as it comes. A stream is sent as it is, everything else as JSON. */
  async open(
    method: string,
    path: string,
    signal: AbortSignal,
    body?: unknown,
  ): Promise<IncomingMessage> {
    const response = await this.#send(method, path, signal, body);
    const { statusCode = 500 } = response;
    // 304: it was so already.
    if (statusCode < 300 || statusCode === 304) return response;
    const said = wordsIn(await readAll(response, path));
    const message = `the engine at ${this.#socketPath} refuses ${method} ${path}: ${said}`;
    throw new HoldfastError(CODES[statusCode] ?? 'UNREACHABLE', message);
  }

  #send(
    method: string,
    path: string,
    signal: AbortSignal,
    body: unknown,
  ): Promise<IncomingMessage> {
    const ofTar = body instanceof Readable && { 'content-type': 'application/x-tar' };
    const call = { method, path, signal, body, headers: { host: 'docker', ...ofTar } };
    return sendHttp({ socketPath: this.#socketPath }, call).catch(
      (cause: NodeJS.ErrnoException) => {
        const advice = cause.code === 'EACCES' ? DENIED : 'is Docker running on this host?';
        const message = `the engine at ${this.#socketPath} does not answer (${cause.message}); ${advice}`;
        throw new HoldfastError('UNREACHABLE', message, { cause });
      },
    );
  }
}

async function readAll(response: IncomingMessage, path: string): Promise<string> {
  const parts: Buffer[] = [];
  let bytes = 0;
  for await (const part of response as AsyncIterable<Buffer>) {
    bytes += part.length;
    if (bytes > ANSWER_BYTES_MAX) throw new HoldfastError('OVERLOADED', `${path} is too long`);
    parts.push(part);
  }
  return Buffer.concat(parts).toString('utf8');
}

/** The engine's errors are `{"message": …}`. */
function wordsIn(text: string): string {
  try {
    const { message } = JSON.parse(text) as { message?: unknown };
    return typeof message === 'string' ? message : text;
  } catch {
    return text;
  }
}
