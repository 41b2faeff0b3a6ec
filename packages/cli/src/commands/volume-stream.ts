import type { ClusterClient } from '@holdfast/client';
import { stopReason } from '@holdfast/host/stop-signal';
import { bytesText, countText, HoldfastError } from '@holdfast/protocol';
import {
  checkOutput,
  checkReadable,
  outputOf,
  STANDARD_STREAM,
} from '@holdfast/volume-jobs/archive-files';
import type { ReceivedVolume, ReceiveReport } from '@holdfast/volume-jobs/receive/receive-volume';
import type { SentVolume } from '@holdfast/volume-jobs/send-volume';
import { connectToCluster } from '@holdfast/volume-jobs/this-host';
import type { Command } from 'commander';
import { type CommandContext, contextOf } from '../context.ts';
import type { Output } from '../output.ts';
import { policyAsked, policyOption } from '../policy-options.ts';
import { ProgressLine } from '../progress.ts';
import { parseSize } from '../sizes.ts';
import { expiryLines, keptExpiry } from '../snapshots.ts';
import { Warnings } from '../warnings.ts';

interface SendCommandOptions {
  readonly from?: string;
  readonly resume?: string;
  readonly output: string;
  readonly compress?: boolean;
  readonly limitUpload?: number;
}

interface ReceiveCommandOptions {
  readonly input: string;
  readonly policy: boolean;
  readonly resumable?: boolean;
  readonly resumeToken?: boolean;
  readonly force?: boolean;
}

/** `holdfast volume send` and `holdfast volume receive` */
export function addVolumeStream(volume: Command): void {
  addSend(volume);
  addReceive(volume);
}

function addSend(volume: Command): void {
  volume
    .command('send <volume[@snapshot]>')
    .description(
      "write a snapshot as a stream for 'holdfast volume receive' on another cluster; without @SNAPSHOT, a new one is taken, and stays",
    )
    .option('--from <snapshot>', 'only what changed since this snapshot, which the receiver has')
    .option(
      '--resume <token>',
      "go on where an interrupted 'receive --resumable' stopped; 'receive --resume-token' prints the token",
    )
    .option('-o, --output <file>', 'the stream, - for standard output', outputOf, STANDARD_STREAM)
    .option('--compress', 'compress the stream with zstd; the receiver notices it')
    .option('--limit-upload <size>', 'bytes a second of the stream at most, such as 10M', parseSize)
    .action(async (name: string, options: SendCommandOptions, command: Command) => {
      const { dataDirectory, output } = contextOf(command);
      await checkOutput(options.output);
      const request = {
        name,
        output: options.output,
        isCompressed: options.compress === true,
        ...(options.from !== undefined && { from: options.from }),
        ...(options.resume !== undefined && { resume: options.resume }),
        ...(options.limitUpload ? { uploadLimit: options.limitUpload } : {}),
      };
      const { sendVolume } = await import('@holdfast/volume-jobs/send-volume');
      const sent = await streaming(dataDirectory, output, 'send', (client, report) =>
        sendVolume(client, request, report),
      );
      // Standard output may be the stream: then the result goes where progress goes.
      if (options.output !== STANDARD_STREAM) output.result(sent, () => [sentText(sent)]);
      else if (output.json) console.error(JSON.stringify(sent));
      else output.progress(sentText(sent));
    });
}

function addReceive(volume: Command): void {
  volume
    .command('receive <name>')
    .description(
      'receive a stream, completely or not at all: a whole snapshot into a new volume, changes into a volume that has the snapshot they start from',
    )
    .option('-i, --input <file>', 'the stream, - for standard input', STANDARD_STREAM)
    .addOption(policyOption('quotaBytes', "quota of a new volume, instead of the sender's"))
    .addOption(
      policyOption(
        'replicas',
        "copies of a new volume's data, 1 to 7, instead of the sender's number",
      ),
    )
    .option('--no-policy', "do not take over the sender's quota, copies, schedule and period")
    .option(
      '--force',
      'first roll the volume back to the snapshot that the stream starts from, even if it was changed or is in use; its present state is kept as a snapshot',
    )
    .option(
      '--resumable',
      'if a whole snapshot is interrupted, keep what has arrived, to go on from there',
    )
    .option('--resume-token', "print the token for 'volume send --resume', and receive nothing")
    .action(async (name: string, options: ReceiveCommandOptions, command: Command) => {
      const { dataDirectory, output } = contextOf(command);
      if (options.resumeToken === true) return printToken(name, contextOf(command));
      const { input, policy, force } = options;
      if (input !== STANDARD_STREAM) await checkReadable(input);
      const request = {
        volume: name,
        input,
        policy: policyAsked(options),
        takesPolicy: policy,
        isResumable: options.resumable === true,
        force: force === true,
      };
      const { receiveVolume } = await import('@holdfast/volume-jobs/receive/receive-volume');
      const received = await streaming(dataDirectory, output, 'receive', (client, report) =>
        receiveVolume(client, request, report),
      );
      output.result({ ...received, ...keptExpiry(received.kept) }, () => receivedLines(received));
    });
}

async function printToken(name: string, { dataDirectory, output }: CommandContext): Promise<void> {
  const { receivedSoFar } = await import('@holdfast/volume-jobs/receive/progress');
  const client = await connectToCluster(dataDirectory);
  try {
    const volume = await client.volumes.get(name);
    if (volume === undefined) throw new HoldfastError('NOT_FOUND', `there is no volume '${name}'`);
    const token = await receivedSoFar(client, volume);
    if (token === undefined)
      throw new HoldfastError(
        'NOT_FOUND',
        `volume '${name}' has nothing left of an interrupted receive with --resumable: send the whole snapshot`,
      );
    output.result({ volume: name, token }, () => [token]);
  } finally {
    await client.close();
  }
}

function sentText({ volume, snapshot, from, inodes, streamBytes }: SentVolume): string {
  const what = from === undefined ? '' : `, what changed since ${from}`;
  return `${volume}@${snapshot} sent${what}: ${countText(inodes, 'file or directory', 'files and directories')}, ${bytesText(streamBytes)} of stream`;
}

function receivedLines({
  volume,
  snapshot,
  wasThere,
  kept,
  inodes,
  dataBytes,
}: ReceivedVolume): string[] {
  if (wasThere) return [`${volume}@${snapshot} was there already: nothing was changed`];
  const lines = [
    `${volume}@${snapshot} received: ${countText(inodes, 'file or directory', 'files and directories')}, ${bytesText(dataBytes)}`,
  ];
  return kept === undefined
    ? lines
    : [...lines, `what it was before is kept as ${volume}@${kept}`, ...expiryLines(kept)];
}

/** Runs with a client of its own; SIGINT, SIGTERM and SIGHUP stop it in order. */
async function streaming<T>(
  dataDirectory: string,
  output: Output,
  what: string,
  run: (client: ClusterClient, report: ReceiveReport) => Promise<T>,
): Promise<T> {
  const line = new ProgressLine(what, output);
  const warnings = new Warnings(output, () => line.end());
  const client = await connectToCluster(dataDirectory);
  try {
    return await run(client, {
      signal: stopReason((signal) => `stopped by ${signal}`),
      onWarning: (path, text) => warnings.add(path, text),
      onNotice: (text) => warnings.say(text),
      onExpected: (expected) => line.expect(expected),
      onDone: (done) => line.update(done),
    });
  } finally {
    line.end();
    warnings.end();
    await client.close();
  }
}
