/** Carries calls to a server that answers as the admin API does: with JSON, or with a failure that has a code. */
import type { IncomingMessage } from 'node:http';
import { fromWireError, HoldfastError, type WireError } from '@holdfast/protocol/errors';
import { type HttpCall, type HttpServer, readHttp, sendHttp } from '@holdfast/runtime/http';
import type { AdminOptions } from './client.ts';

/** Milliseconds of silence after which a call is given up: longer than the cluster's own bounded wait of 30 s. */
export const SILENT_MS_MAX = 45_000;

/** A server, and the words for what can go wrong on the way to it. */
export interface JsonServer {
  readonly at: HttpServer;
  /** `isSent`: the server may act on the request all the same. */
  readonly silent: (cause: NodeJS.ErrnoException, isSent: boolean) => HoldfastError;
  /** Something has answered, but not with JSON. Default: INTERNAL. */
  readonly foreign?: (cause: unknown) => HoldfastError;
}

/**
 * The JSON of a success. With `onLine`, its last line, or undefined; the lines end early if the server breaks off, so the last
 * one must show that it is the last. Throws what the server has answered, and the errors of {@link JsonServer}.
 */
export async function callJson(
  server: JsonServer,
  call: HttpCall,
  { signal, onLine }: AdminOptions<unknown> = {},
): Promise<unknown> {
  let isSent = false;
  const onSent = (): void => {
    isSent = true;
  };
  const silent = (cause: NodeJS.ErrnoException): never => {
    throw server.silent(cause, isSent);
  };
  const parse = (text: string): unknown => {
    try {
      return JSON.parse(text);
    } catch (cause) {
      throw server.foreign?.(cause) ?? new HoldfastError('INTERNAL', NO_JSON, { cause });
    }
  };
  const asked = { silentMsMax: SILENT_MS_MAX, ...call, signal, onSent };
  const response = await sendHttp(server.at, asked).catch(silent);
  if (onLine !== undefined && response.statusCode === 200) {
    let last: unknown;
    for await (const line of linesOf(response)) {
      last = parse(line);
      onLine(last);
    }
    return last;
  }
  const { status, text } = await readHttp(response).catch(silent);
  const answer = text === '' ? undefined : parse(text);
  if (status < 400) return answer;
  if (isFailure(answer)) throw fromWireError(answer);
  throw new HoldfastError('INTERNAL', `the admin API answered with status ${status}`);
}

const NO_JSON = 'the admin API did not answer with JSON';

function isFailure(answer: unknown): answer is WireError {
  return typeof answer === 'object' && answer !== null && 'code' in answer && 'message' in answer;
}

async function* linesOf(response: IncomingMessage): AsyncGenerator<string> {
  let unfinished = '';
  try {
    for await (const part of response.setEncoding('utf8') as AsyncIterable<string>) {
      const [first = '', ...others] = part.split('\n');
      const lines = [unfinished + first, ...others];
      unfinished = lines.pop() ?? '';
      yield* lines.filter((line) => line !== '');
    }
  } catch {
    // The caller notices a broken answer by its missing last line.
  }
}
