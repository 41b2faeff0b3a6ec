import { once } from 'node:events';
import { PassThrough } from 'node:stream';
import { expect, it } from 'vitest';
import { readPartLog } from './part-log.ts';

it('passes entries on as they are, and gathers the plain text between them', async () => {
  const stream = new PassThrough();
  const read: unknown[] = [];
  readPartLog(stream, {
    onEntry: (entry, line) => read.push([entry, line]),
    onText: (text) => read.push(text),
  });
  const line = '{"level":"error","event":"a.b","error":{"code":"EIO","message":"bad"},"more":1}';
  stream.end(`Error: one\n    at two\n${line}\n\n42\nlast words`);
  await once(stream, 'end');
  expect(read).toEqual([
    'Error: one\n    at two',
    [{ level: 'error', event: 'a.b', error: 'bad' }, line],
    '42\nlast words',
  ]);
});
