/** The route of the admin API that checks volumes. */
import {
  type CheckedVolume,
  type FsckEvent,
  type FsckProgress,
  type FsckRequest,
  toWireError,
} from '@holdfast/protocol';
import type { FsckObserver } from '@holdfast/repair';
import { z } from 'zod';
import type { Api } from './api.ts';
import { answers, NO_QUERY } from './schemas.ts';

/** Milliseconds between two lines of progress. They also show the caller that the peer is alive. */
const PROGRESS_MS = 2_000;

const PART = z.looseObject({}).optional();
const LINE = z
  .object({ progress: PART, checked: PART, error: PART, end: z.literal(true).optional() })
  .describe('one line of the answer');

/** See `fsck` of packages/repair. */
export type RunFsck = (
  request: FsckRequest,
  observer: FsckObserver,
) => AsyncIterable<CheckedVolume>;

/** Adds it. The check ends when its caller goes away. */
export function addFsck(api: Api, fsck: RunFsck): void {
  const schema = {
    tags: ['volumes'],
    summary:
      'Check and repair the chunks of one volume or all, and name the files that are damaged',
    description:
      "The answer is JSON lines while the check runs: 'progress', 'checked' for each volume, and at last 'end' or 'error'.",
    querystring: NO_QUERY,
    response: answers(LINE),
    body: z.strictObject({ volume: z.string().optional(), readData: z.boolean().default(false) }),
  };
  api.post('/v1/fsck', { schema, config: { roles: ['node', 'admin'] } }, async (request, reply) => {
    const response = reply.hijack().raw;
    const gone = new AbortController();
    response.once('close', () => gone.abort());
    response.writeHead(200, { 'content-type': 'application/x-ndjson' });
    const send = (event: FsckEvent): void => void response.write(`${JSON.stringify(event)}\n`);
    let latest: FsckProgress | undefined;
    const onProgress = (progress: FsckProgress): void => {
      if (progress.position !== latest?.position) send({ progress });
      latest = progress;
    };
    const timer = setInterval(
      () => (latest === undefined ? response.write('\n') : send({ progress: latest })),
      PROGRESS_MS,
    );
    try {
      for await (const checked of fsck(request.body, { onProgress, signal: gone.signal }))
        send({ checked });
      send({ end: true });
    } catch (error) {
      send({ error: toWireError(error) });
    } finally {
      clearInterval(timer);
      response.end();
    }
  });
}
