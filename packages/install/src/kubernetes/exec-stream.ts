/** Runs a program by a pod's `exec`, whose answer is a WebSocket (RFC 6455) with the subprotocol v4.channel.k8s.io, to which nothing is sent. */
import { randomUUID } from 'node:crypto';
import { codeOf, HoldfastError } from '@holdfast/protocol';
import { z } from 'zod';

/** The first byte of a message is its channel. This one has a Status in JSON, and those before it the output. */
const STATUS_CHANNEL = 3;
/** Opcodes of frames. Those from CLOSE on carry no message. */
const [CONTINUATION, CLOSE] = [0, 8];

const STATUS = z.object({
  status: z.string(),
  message: z.string().default(''),
  details: z
    .object({ causes: z.array(z.object({ reason: z.string(), message: z.string() }).partial()) })
    .partial()
    .optional(),
});

/** How a program has ended. `output` is the end of what it has printed. */
export interface ExecExit {
  readonly status: number;
  readonly output: string;
}

/** Starts a program and its arguments in a container, and resolves to the WebSocket's bytes. Leaving them unread closes it. */
export type StartExec = (words: readonly string[]) => Promise<AsyncIterable<Buffer>>;

/**
 * Runs a program, and resolves when that has ended, with the last `outputMax` characters that it has printed.
 *
 * containerd tells the exit status only once the output is closed, which a process that the program leaves behind may never do.
 * So the container's shell starts the program and prints its status. In a container without a shell, the program is started directly.
 *
 * Throws UNREACHABLE if the stream breaks, CONFLICT if nothing was started, and what `start` does.
 */
export async function runExec(
  start: StartExec,
  words: readonly string[],
  outputMax: number,
): Promise<ExecExit> {
  const mark = randomUUID();
  const script = `echo ${mark}; (exec "$@") 2>&1; echo "${mark} $?"`;
  const ending = new RegExp(`${mark} (\\d+)\\n`);
  let [output, hasShell] = ['', false];
  const exitWith = (status: number): ExecExit => ({
    status,
    output: output.replace(`${mark}\n`, '').slice(-outputMax),
  });
  const onOutput = (text: string): number | undefined => {
    output = `${output.slice(-outputMax - 2 * mark.length)}${text}`;
    hasShell ||= output.includes(mark);
    const found = ending.exec(output);
    if (found === null) return undefined;
    output = output.slice(0, found.index);
    return Number(found[1]);
  };
  try {
    const status = await readExec(await start(['/bin/sh', '-c', script, 'sh', ...words]), onOutput);
    if (hasShell) return exitWith(status);
  } catch (error) {
    if (hasShell || codeOf(error) !== 'CONFLICT') throw error;
  }
  output = '';
  return exitWith(await readExec(await start(words), onOutput));
}

/** Resolves to the exit status that Kubernetes tells, or that `onOutput` finds before. */
async function readExec(
  stream: AsyncIterable<Buffer>,
  onOutput: (text: string) => number | undefined,
): Promise<number> {
  let [result, channel] = ['', 0];
  for await (const { opcode, payload } of framesOf(stream)) {
    if (opcode === CLOSE) break;
    if (opcode > CLOSE) continue;
    if (opcode !== CONTINUATION) channel = payload[0] ?? 0;
    const text = payload.toString('utf8', opcode === CONTINUATION ? 0 : 1);
    if (channel === STATUS_CHANNEL) result += text;
    const found = channel === STATUS_CHANNEL ? undefined : onOutput(text);
    if (found !== undefined) return found;
  }
  if (result === '') throw new HoldfastError('UNREACHABLE', 'Kubernetes has ended the connection');
  const { status, message, details } = STATUS.parse(JSON.parse(result));
  if (status === 'Success') return 0;
  const exit = details?.causes?.find(({ reason }) => reason === 'ExitCode');
  if (exit === undefined) throw new HoldfastError('CONFLICT', message);
  return Number(exit.message);
}

/** Section 5.2. A server's frames have no mask. */
async function* framesOf(stream: AsyncIterable<Buffer>) {
  let rest = Buffer.alloc(0);
  for await (const part of stream) {
    rest = Buffer.concat([rest, part]);
    while (rest.length >= 2) {
      const short = rest.readUInt8(1) & 0x7f;
      const start = short === 127 ? 10 : short === 126 ? 4 : 2;
      if (rest.length < start) break;
      const lengthBytes = Math.min(start - 2, 6);
      const end = start + (start === 2 ? short : rest.readUIntBE(start - lengthBytes, lengthBytes));
      if (rest.length < end) break;
      yield { opcode: rest.readUInt8(0) & 0x0f, payload: rest.subarray(start, end) };
      rest = rest.subarray(end);
    }
  }
}
