/** Reads the answer of a pod's `exec`: a WebSocket (RFC 6455) with the subprotocol v4.channel.k8s.io, to which nothing is sent. */
import { HoldfastError } from '@holdfast/protocol';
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

/** Resolves to the exit status and the last `outputMax` characters. Throws UNREACHABLE if the stream breaks, and CONFLICT if nothing was started. */
export async function readExec(
  stream: AsyncIterable<Buffer>,
  outputMax: number,
): Promise<{ status: number; output: string }> {
  let [output, result, channel] = ['', '', 0];
  for await (const { opcode, payload } of framesOf(stream)) {
    if (opcode === CLOSE) break;
    if (opcode > CLOSE) continue;
    if (opcode !== CONTINUATION) channel = payload[0] ?? 0;
    const text = payload.toString('utf8', opcode === CONTINUATION ? 0 : 1);
    if (channel === STATUS_CHANNEL) result += text;
    else output = `${output}${text}`.slice(-outputMax);
  }
  if (result === '') throw new HoldfastError('UNREACHABLE', 'Kubernetes has ended the connection');
  const { status, message, details } = STATUS.parse(JSON.parse(result));
  if (status === 'Success') return { status: 0, output };
  const exit = details?.causes?.find(({ reason }) => reason === 'ExitCode');
  if (exit === undefined) throw new HoldfastError('CONFLICT', message);
  return { status: Number(exit.message), output };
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
