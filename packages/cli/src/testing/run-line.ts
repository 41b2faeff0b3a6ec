/** Runs command lines in the process of a test. */

import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { createServer } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { DATA_NAMES } from '@holdfast/data-directory/names';
import { onTestFinished, vi } from 'vitest';
import { Output } from '../output.ts';
import { makeProgram } from '../program.ts';

/** The exit status and the results of a line. Rejects with what the command throws. */
export async function runLine(
  dataDirectory: string,
  line: string,
): Promise<{ status: number; out: string }> {
  const words = ['--data', dataDirectory, ...line.split(' ')];
  const write = vi.spyOn(Output.prototype, 'write').mockReturnValue();
  try {
    await (await makeProgram(words)).parseAsync(words, { from: 'user' });
    return { status: Number(process.exitCode ?? 0), out: write.mock.calls.join('') };
  } finally {
    write.mockRestore();
    process.exitCode = undefined;
  }
}

/** A data directory whose admin API gives these answers, one for each call. One with a `code` is an error. */
export async function answering(...answers: object[]): Promise<string> {
  const dataDirectory = mkdtempSync(join(tmpdir(), 'holdfast-answers-'));
  onTestFinished(() => rmSync(dataDirectory, { recursive: true }));
  const server = createServer((_, response) => {
    const answer = answers.shift() ?? { code: 'INTERNAL', message: 'one call too many' };
    response.writeHead('code' in answer ? 409 : 200).end(JSON.stringify(answer));
  });
  onTestFinished(() => void server.close());
  await once(server.listen(join(dataDirectory, DATA_NAMES.adminSocket)), 'listening');
  return dataDirectory;
}
