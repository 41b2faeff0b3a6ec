/** Routes for the files in snapshots. Only admins may see their names. */
import type { Socket } from 'node:net';
import { pipeline } from 'node:stream/promises';
import { type Api, answers } from '@holdfast/node/http/api';
import { HoldfastError, nameText } from '@holdfast/protocol';
import { z } from 'zod';
import { OneTimeCodes } from '../access/one-time-codes.ts';
import { reportAction } from '../audit-events.ts';
import type { SnapshotPlace } from '../snapshot-files.ts';
import { type DashboardParts, loggedWork, untilClosed } from './parts.ts';

/** Milliseconds in which a download has to begin. */
const TICKET_MS = 60_000;

const SNAPSHOT = '/ui/volumes/:name/snapshots/:snapshot';
const params = z.object({ name: z.string(), snapshot: z.string() });
const PATH = z
  .string()
  .regex(/^[\0-\xff]*$/)
  .describe("from the snapshot's root, as a listing gives it: one character for each byte");
const ENTRY = z
  .object({
    name: z.string().describe('for people: what is not UTF-8 becomes U+FFFD'),
    path: PATH,
    kind: z.string().describe('such as file, directory or symlink'),
    size: z.number(),
    modifiedMs: z.number().describe('since 1970'),
    target: z.string().describe("of a symbolic link, else ''"),
  })
  .meta({ id: 'FileEntry' });

// Most dashboards never show a file, so that code is loaded when it is needed.
const snapshotFiles = () => import('../snapshot-files.ts');

/** Adds them. `admit` is told of connections that have shown a ticket. */
export function addFiles(api: Api, parts: DashboardParts, admit: (socket: Socket) => void): void {
  const schema = {
    summary: 'A directory of a snapshot, in parts of 5,000 entries',
    params,
    querystring: z.strictObject({
      path: PATH.default(''),
      search: z.string().default('').describe('only names that have each of its words'),
      part: z.coerce.number().int().min(1).default(1),
    }),
    response: answers(
      z.object({ entries: z.array(ENTRY), isComplete: z.boolean().describe('no part follows') }),
    ),
  };
  api.get(`${SNAPSHOT}/files`, { schema }, async ({ params, query }, reply) => {
    const { listDirectory } = await snapshotFiles();
    const signal = untilClosed(reply);
    return parts.work.run((client) => listDirectory(client, { ...params, ...query }, signal));
  });
  addDownloads(api, parts, admit);
  addRestore(api, parts);
}

/** A browser cannot send a header with a download, so it gets a ticket for the address. */
function addDownloads(
  api: Api,
  { work, log, signIns }: DashboardParts,
  admit: (socket: Socket) => void,
): void {
  const tickets = new OneTimeCodes<{ place: SnapshotPlace; authorization: string | undefined }>(
    TICKET_MS,
  );
  const ticket = z.object({ ticket: z.string() });
  const ask = {
    summary: 'A ticket for one download of a file, within a minute',
    params,
    body: z.strictObject({ path: PATH }),
    response: answers(ticket),
  };
  api.post(`${SNAPSHOT}/downloads`, { schema: ask }, async (request, reply) => {
    const {
      params,
      body,
      session,
      headers: { authorization },
    } = request;
    const place = { ...params, ...body };
    // The page does not learn why a download fails, so what can be known is said now.
    const { checkSnapshotFile } = await snapshotFiles();
    await work.run((client) => checkSnapshotFile(client, place, untilClosed(reply)));
    log.info({ event: 'file.downloaded', by: session.name, file: place });
    return { ticket: tickets.issue({ place, authorization }, performance.now()) };
  });
  const schema = { summary: 'The file of a ticket', params: ticket };
  const options = { schema, config: { access: 'public' } } as const;
  api.get('/ui/downloads/:ticket', options, async ({ params, socket }, reply) => {
    const { place, authorization } = tickets.redeem(params.ticket, performance.now()) ?? {};
    if (place === undefined)
      throw new HoldfastError('BAD_TOKEN', 'this download has ended; begin it again on the page');
    // A ticket ends with its session.
    signIns.verify(authorization);
    admit(socket);
    const { readSnapshotFile } = await snapshotFiles();
    const send = (size: number, bytes: AsyncIterable<Uint8Array>): Promise<void> => {
      reply.hijack().raw.writeHead(200, {
        'content-type': 'application/octet-stream',
        'content-length': size,
        'content-disposition': attachment(nameText(place.path.split('/').at(-1) ?? '')),
      });
      // A failure cuts the connection short of its length, which the browser shows as a failed download.
      return pipeline(bytes, reply.raw);
    };
    const signal = untilClosed(reply);
    await work.run((client) => readSnapshotFile(client, place, signal, send));
  });
}

/** RFC 6266, with the name encoded as in RFC 8187. */
function attachment(name: string): string {
  const encoded = Buffer.from(name).toString('hex').toUpperCase().replaceAll(/../g, '%$&');
  return `attachment; filename*=UTF-8''${encoded}`;
}

function addRestore(api: Api, { work, mounts, log }: DashboardParts): void {
  const schema = {
    summary: "Copy a file or directory back into its volume, like 'holdfast snapshot cp'",
    params,
    body: z.strictObject({
      path: PATH.min(1),
      to: z.string().describe('the directory of the volume that it goes into, such as /etc'),
      overwrite: z.boolean().describe('replace what has its name there'),
    }),
    response: answers(z.object({ to: z.string().describe('VOLUME:/PATH') })),
  };
  api.post(`${SNAPSHOT}/restores`, { schema }, async ({ params, body, session }, reply) => {
    const { copyFromSnapshot, parseCopyDestination, parseCopySource } = await import(
      '@holdfast/volume-jobs/snapshot-copy'
    );
    const from = parseCopySource(`${params.name}@${params.snapshot}/${nameText(body.path)}`);
    const to = parseCopyDestination(`${from.volume}:/${body.to}/`);
    if (to.where !== 'volume') throw new HoldfastError('BAD_REQUEST', 'this is no volume');
    const report = loggedWork(log, untilClosed(reply));
    const request = { from, to, overwrite: body.overwrite, mounts };
    const copied = await work.run(async (client) => {
      const copy = await copyFromSnapshot(client, request, report);
      const did = `restored files from snapshot ${from.volume}@${from.snapshot}`;
      await reportAction(client, {
        user: session.name,
        kind: 'files.restored',
        did,
        volume: from.volume,
      });
      return copy;
    });
    log.info({ event: 'files.restored', by: session.name, from, to: copied.to });
    return copied;
  });
}
