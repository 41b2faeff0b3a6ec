/** Receives streams of snapshots into volumes, without a mount. */
import { randomBytes } from 'node:crypto';
import type { ClusterClient } from '@holdfast/client';
import { VolumeStage } from '@holdfast/file-tree';
import {
  bytesText,
  HoldfastError,
  MIRROR_SNAPSHOTS,
  type NodeReference,
  ownSnapshotPrefix,
  RECEIVING_NAME,
  type Snapshot,
  type VolumePolicy,
  type VolumeRecord,
} from '@holdfast/protocol';
import { scheduledTime } from '@holdfast/schedule';
import {
  applyStream,
  type Frame,
  makeHold,
  noCounts,
  STREAM_LIMITS,
  type StreamCounts,
  type StreamHeader,
  type StreamPosition,
} from '@holdfast/send-stream';
import { attributeWarning } from '../attribute-warning.ts';
import { presentName } from '../present-name.ts';
import { withFillAdvice, withQuotaAdvice } from '../quota-advice.ts';
import { overQuotaText } from '../restore/beyond-quota.ts';
import { identityOf, type StreamReport } from '../send-volume.ts';
import { presentOf } from '../snapshot-hold.ts';
import { policyElsewhere } from '../volume-record.ts';
import { whyStopped } from '../why-stopped.ts';
import {
  isChangedSince,
  isReceiveMark,
  type ReceiveHold,
  untilText,
  withReceiveHold,
} from './hold.ts';
import { framesOf, refuseDamagedFile, refuseInputIn, type StreamInput } from './input.ts';
import { goesOnFrom, noteReceived, RECEIVE_STAGE, receivedSoFar } from './progress.ts';

/** What a receive tells while it goes on. */
export interface ReceiveReport extends StreamReport {
  readonly onWarning: (path: string, text: string) => void;
  /** Told of what is about no entry. */
  readonly onNotice?: (text: string) => void;
}

/** What is received, and into what. */
export interface ReceiveRequest {
  readonly volume: string;
  readonly input: StreamInput;
  /** Of the volume if it is made; in place of the sender's. */
  readonly policy: Partial<VolumePolicy>;
  /** Whether the rest of the sender's policy comes along. */
  readonly takesPolicy: boolean;
  /** What was received stays when it does not end, and a stream that is sent with a token goes on. */
  readonly isResumable: boolean;
  /** Goes back to the base first, whatever was changed since, and whoever uses the volume. */
  readonly force: boolean;
  /** The stream is a round of a mirror, whose snapshot has the same name on both clusters. */
  readonly isRound?: boolean;
  /** Is called when no other receive can be at work, before anything changes. What it throws ends the receive. */
  readonly confirm?: () => Promise<void>;
}

/** What was received. */
export interface ReceivedVolume {
  readonly volume: string;
  readonly snapshot: string;
  readonly from?: string;
  /** The volume had the snapshot before. */
  readonly wasThere: boolean;
  /** What keeps the changes that were taken back by force. */
  readonly kept?: string;
  readonly inodes: number;
  readonly dataBytes: number;
  readonly streamBytes: number;
}

/** A stream whose first frame was read. */
interface Incoming {
  readonly header: StreamHeader;
  readonly frames: AsyncIterable<Frame>;
  readonly counts: StreamCounts;
  inodes: number;
}

interface Receiving {
  readonly client: ClusterClient;
  readonly volume: VolumeRecord;
  readonly incoming: Incoming;
  readonly request: ReceiveRequest;
  readonly report: ReceiveReport;
}

/** Inodes that a receive remembers as written by itself; further ones count as somebody else's. */
const OWN_INODES_MAX = 1_000_000;

async function open(
  input: StreamInput,
  { onDone, onExpected, signal }: ReceiveReport,
): Promise<Incoming> {
  const counts = noCounts();
  const frames = framesOf(input, counts, signal);
  const first = await frames.next();
  if (first.done === true || first.value.frame !== 'begin')
    throw new HoldfastError('CORRUPT', 'the stream is damaged: it has no first frame');
  const { header } = first.value;
  if (header.base === undefined) onExpected({ bytes: header.usedBytes, files: header.usedInodes });
  const incoming = { header, counts, inodes: 0, frames: counted() };
  async function* counted(): AsyncGenerator<Frame> {
    for await (const frame of frames) {
      if (frame.frame === 'finish') incoming.inodes += 1;
      onDone({ files: incoming.inodes, bytes: counts.dataBytes });
      yield frame;
    }
  }
  return incoming;
}

/**
 * Receives a stream, all or nothing: whole into a new or empty volume, a change into one that has the
 * base and was not changed since. In the end the volume has a snapshot of the sender's name. What is killed
 * leaves a volume that the next receive puts back first. BAD_REQUEST and CORRUPT for streams that are none
 * or damaged, NOT_FOUND, CONFLICT, EINVAL after too many rollbacks.
 */
export async function receiveVolume(
  client: ClusterClient,
  request: ReceiveRequest,
  report: ReceiveReport,
): Promise<ReceivedVolume> {
  if (request.force) await refuseInputIn(request.volume, request.input);
  const incoming = await open(request.input, report);
  try {
    return await receiveFrom(client, incoming, { request, report });
  } catch (error) {
    throw whyStopped(error, report.signal);
  }
}

async function receiveFrom(
  client: ClusterClient,
  incoming: Incoming,
  { request, report }: { readonly request: ReceiveRequest; readonly report: ReceiveReport },
): Promise<ReceivedVolume> {
  const { header } = incoming;
  const name = request.volume;
  const found = await client.volumes.get(name);
  if (found === undefined && header.base !== undefined)
    throw new HoldfastError(
      'NOT_FOUND',
      `there is no volume '${name}', and the stream has only what changed since ${header.volume}@${header.base.name}: receive that one first, sent without --from`,
    );
  refuseOtherType(header, found, request);
  const volume = found ?? (await client.volumes.create(name, policyFor(header, request)));
  const signal = client.untilSessionEnds(volume.number, report.signal);
  try {
    const received = await withReceiveHold(client, volume, report.onWarning, async (hold) => {
      const receiving = { client, volume, incoming, request, report: { ...report, signal } };
      await request.confirm?.();
      if (header.resume === undefined) await hold.recover();
      const there = await snapshotOf(receiving, header.snapshot.id);
      if (there !== undefined) return alreadyThere(receiving, there);
      if (header.resume !== undefined) return goOn(receiving, hold, header.resume);
      return header.base === undefined
        ? receiveWhole(receiving, hold)
        : receiveChange(receiving, hold, header.base);
    });
    // What was received stays, whether or not this is known.
    const now = await client.volumes.getAgain(volume).catch(() => undefined);
    const over = now && overQuotaText(now, header);
    if (over !== undefined) report.onNotice?.(over);
    return { ...received, volume: await presentName(client, volume) };
  } catch (error) {
    // Refused when somebody has put something into it meanwhile: then it is not ours any more.
    if (found === undefined)
      await client.volumes.remove(volume, { force: false, forGood: true }).catch(() => {});
    throw whyStopped(error, signal);
  }
}

function policyFor({ policy }: StreamHeader, request: ReceiveRequest): Partial<VolumePolicy> {
  const sent = policyElsewhere(policy);
  // An image is of use only in a block volume of its size.
  const needed = sent.type === 'block' && { type: sent.type, quotaBytes: sent.quotaBytes ?? 0 };
  return { ...needed, ...(request.takesPolicy ? sent : {}), ...request.policy };
}

/** The stream of a block volume has its image, and that of a file volume its files. Throws CONFLICT. */
function refuseOtherType(
  header: StreamHeader,
  found: VolumeRecord | undefined,
  request: ReceiveRequest,
): void {
  const { type: sent = 'file', quotaBytes: sentBytes = 0 } = policyElsewhere(header.policy);
  const { type = 'file', quotaBytes = 0 } = found?.policy ?? policyFor(header, request);
  if (type !== sent)
    throw new HoldfastError(
      'CONFLICT',
      `the stream is of a ${sent} volume, and cannot become the ${type} volume '${request.volume}'; to change the type, use 'holdfast volume export' and 'import'`,
    );
  if (type !== 'block') return;
  if (quotaBytes < sentBytes)
    throw new HoldfastError(
      'CONFLICT',
      `the stream is of a block volume of ${bytesText(sentBytes)}; give '${request.volume}' at least that size`,
    );
  if (found !== undefined && found.attachedTo.length > 0)
    throw mountedSomewhere(found.name, found.attachedTo);
}

function mountedSomewhere(name: string, hosts: readonly string[]): HoldfastError {
  return new HoldfastError(
    'CONFLICT',
    `block volume '${name}' is in use on ${hosts.join(', ')}, and a mounted file system cannot receive, not even by force; stop what uses it first`,
  );
}

/** The snapshot that shows what one shows that is told by its id. */
async function snapshotOf(
  { client, volume }: Pick<Receiving, 'client' | 'volume'>,
  id: string,
): Promise<Snapshot | undefined> {
  const all = await client.snapshots.list(volume);
  return all.find((one) => !isReceiveMark(one) && identityOf(client, volume, one).id === id);
}

/** Nothing is to be done; the stream is read all the same, so that who sends it comes to its end. */
async function alreadyThere(receiving: Receiving, snapshot: Snapshot): Promise<ReceivedVolume> {
  for await (const _ of receiving.incoming.frames);
  return resultOf(receiving, snapshot, { wasThere: true });
}

function resultOf(
  { volume, incoming }: Receiving,
  { name }: Snapshot,
  more: Pick<ReceivedVolume, 'wasThere' | 'kept'>,
): ReceivedVolume {
  const { header, counts, inodes } = incoming;
  const { dataBytes, streamBytes } = counts;
  const from = header.base === undefined ? {} : { from: header.base.name };
  return { volume: volume.name, snapshot: name, ...from, ...more, inodes, dataBytes, streamBytes };
}

/** What the snapshot is called here. Names that others give, and remove, get another beginning. */
function nameHere({ incoming, request }: Receiving): string {
  const { name } = incoming.header.snapshot;
  if (request.isRound === true && name.startsWith(MIRROR_SNAPSHOTS)) return name;
  const isOthers = scheduledTime(name) !== undefined || ownSnapshotPrefix(name) !== undefined;
  return isOthers ? `received-${name}`.slice(0, 255) : name;
}

async function refuseName(receiving: Receiving): Promise<void> {
  const { client, volume } = receiving;
  const name = nameHere(receiving);
  const all = await client.snapshots.list(volume);
  if (all.every((one) => one.name !== name)) return;
  throw new HoldfastError(
    'CONFLICT',
    `volume '${volume.name}' already has another snapshot '${name}'; remove it first ('holdfast snapshot rm ${volume.name}@${name}'), or send a snapshot of another name`,
  );
}

/** Goes on with what a receive of the same snapshot left. CONFLICT when that is not there, or not as far. */
async function goOn(
  receiving: Receiving,
  hold: ReceiveHold,
  position: StreamPosition,
): Promise<ReceivedVolume> {
  const { client, volume, incoming } = receiving;
  const { id } = incoming.header.snapshot;
  const left = await receivedSoFar(client, volume);
  const all = await client.snapshots.list(volume);
  const mark = all.find((one) => isReceiveMark(one) && one.origin === id);
  if (mark !== undefined && left !== undefined && goesOnFrom(left, id, position))
    return receiveWhole(receiving, hold, mark);
  throw new HoldfastError(
    'CONFLICT',
    `volume '${volume.name}' has no interrupted receive that fits this stream: send the whole snapshot, or 'volume send --resume' with what 'holdfast volume receive ${volume.name} --resume-token' prints`,
  );
}

/** `left`: the mark of a receive that is gone on with. */
async function receiveWhole(
  receiving: Receiving,
  hold: ReceiveHold,
  left?: Snapshot,
): Promise<ReceivedVolume> {
  const { client, volume, incoming, request, report } = receiving;
  const { signal } = report;
  const fileSystem = client.fileSystem();
  const root = presentOf(volume);
  const { id: origin } = incoming.header.snapshot;
  await refuseName(receiving);
  const mark = left ?? (await hold.mark(undefined, origin));
  let stage: VolumeStage | undefined;
  let isPublished = false;
  let isKept = left !== undefined;
  try {
    const onAttributeProblem = attributeWarning(report.onWarning);
    const isResumable = request.isResumable || isKept;
    const id = isResumable ? RECEIVE_STAGE : randomBytes(6).toString('hex');
    const options = { id, sessions: client, signal, onAttributeProblem };
    stage = isKept
      ? await VolumeStage.resume(fileSystem, root, options)
      : await VolumeStage.begin(fileSystem, root, options);
    if (stage === undefined) throw new HoldfastError('INTERNAL', 'the stage is gone');
    await hold.refuseRolledBack(mark);
    const { node } = stage;
    const note = async (position: StreamPosition): Promise<void> => {
      await noteReceived(client, node, { id: origin, position });
      isKept = true;
    };
    const resumedAt = incoming.header.resume;
    const checkpoint = { bytes: STREAM_LIMITS.checkpointBytes, note };
    const target = {
      fileSystem,
      root: node,
      attributesOfRoot: root,
      onAttributeProblem,
      signal,
      ...(resumedAt !== undefined && { resumedAt }),
      ...(isResumable && { checkpoint }),
    };
    await client.inBulk(volume.number, () => applyStream(target, incoming.frames));
    isPublished = true;
    await stage.publish();
    const snapshot = await hold.complete(mark, nameHere(receiving), origin);
    return resultOf(receiving, snapshot, { wasThere: false });
  } catch (error) {
    // Refused for what somebody has put beside it, nothing was moved up: that stays where it is.
    const isRefused = error instanceof HoldfastError && error.detail['notEmpty'] === true;
    if (isPublished && !isRefused) throw await undone(whyStopped(error, signal), hold, mark);
    const name = await presentName(client, volume);
    if (isKept) {
      const how = `'holdfast volume receive ${name} --resume-token' prints what to send it with, to go on`;
      report.onWarning(name, `what was received so far is kept; ${how}`);
      throw error;
    }
    await stage?.discard().catch(() => {}); // what cannot be removed now, the next one removes
    await hold.unmark(mark).catch(() => {});
    if (!isRefused) throw withFillAdvice(error, name);
    throw new HoldfastError(
      'CONFLICT',
      `the volume is not empty, and the stream has a whole snapshot: to update a copy, send with --from and the last snapshot that it received ('holdfast snapshot ls ${name}'); otherwise receive into a new volume, or empty it first`,
      { cause: error, detail: error.detail },
    );
  }
}

/** Puts the volume back; answers what is to be thrown. */
async function undone(
  error: unknown,
  hold: ReceiveHold,
  mark: Snapshot,
  own?: ReadonlySet<number>,
): Promise<unknown> {
  try {
    await hold.undo(mark, own);
    return error;
  } catch (failed) {
    const [why, whyNot] = [error, failed].map((each) =>
      each instanceof Error ? each.message : String(each),
    );
    const reason = whyNot === why ? '' : ` (${whyNot})`;
    return new HoldfastError(
      error instanceof HoldfastError ? error.code : 'INTERNAL',
      `${why}; and the volume could not be put back${reason}: what it shows is not whole; the next receive tries again, or receive the whole snapshot into a new volume`,
      { cause: error, detail: { isHalfDone: true } },
    );
  }
}

async function receiveChange(
  receiving: Receiving,
  hold: ReceiveHold,
  { name, id }: { readonly name: string; readonly id: string },
): Promise<ReceivedVolume> {
  const { volume, incoming } = receiving;
  const { signal, onWarning } = receiving.report;
  const base = await snapshotOf(receiving, id);
  if (base === undefined)
    throw new HoldfastError(
      'CONFLICT',
      `volume '${volume.name}' has no snapshot that was received from ${incoming.header.volume}@${name}, and the stream has only what changed since that one: send what changed since a snapshot that the volume has ('holdfast snapshot ls ${volume.name}'), or send the whole snapshot, without --from, into a new volume`,
    );
  await refuseName(receiving);
  await refuseInUse(receiving);
  const { mark, kept } = await markAtBase(receiving, hold, base);
  const own = new Set<number>();
  const onInode = ({ ino }: NodeReference): void => {
    if (own.size < OWN_INODES_MAX) own.add(ino);
  };
  try {
    const fileSystem = receiving.client.fileSystem();
    const root = presentOf(volume);
    const holdNode = await makeHold(fileSystem, root);
    for (const node of [root, holdNode]) onInode(node);
    // From here on nobody else attaches it: who did before is seen now.
    await refuseInUse(receiving);
    const onAttributeProblem = attributeWarning(onWarning);
    const target = { fileSystem, root, hold: holdNode, onInode, onAttributeProblem, signal };
    await receiving.client.inBulk(volume.number, async () => {
      // Within the bulk, which writes nothing after a later rollback.
      await hold.refuseRolledBack(mark).catch(async (error: unknown) => {
        const context = { uid: 0, gid: 0, pid: 0, requestId: 0 };
        // If it stays, the volume is put back as after any other failure.
        await fileSystem.removeDirectory(root, RECEIVING_NAME, context).catch(() => {});
        throw error;
      });
      await applyStream(target, incoming.frames);
    });
    const { header } = incoming;
    const snapshot = await hold.complete(mark, nameHere(receiving), header.snapshot.id);
    return resultOf(receiving, snapshot, { wasThere: false, ...(kept && { kept }) });
  } catch (error) {
    const now = await presentName(receiving.client, volume);
    if (kept !== undefined)
      onWarning(
        now,
        `--force rolled it back to ${now}@${base.name}; what it was before is kept as ${now}@${kept}${untilText(kept)}`,
      );
    const reason = withQuotaAdvice(whyStopped(error, signal), now);
    // The seal has ended with the session, so others may have written to the same files since.
    const isUnsealed = reason instanceof HoldfastError && reason.code === 'SESSION_EXPIRED';
    throw await undone(reason, hold, mark, isUnsealed ? undefined : own);
  }
}

async function refuseInUse({ client, volume, request }: Receiving): Promise<void> {
  const { name, attachedTo } = (await client.volumes.getAgain(volume)) ?? volume;
  if (attachedTo.length === 0) return;
  if (volume.policy.type === 'block') throw mountedSomewhere(name, attachedTo);
  if (request.force) return;
  throw new HoldfastError(
    'CONFLICT',
    `volume '${name}' is in use on ${attachedTo.join(', ')}; stop what uses it first, or force it (--force): files that are open then fail with ESTALE`,
    { detail: { attachedTo } },
  );
}

/** Seals and marks the volume when it is as the base; by force it is made so. */
async function markAtBase(
  receiving: Receiving,
  hold: ReceiveHold,
  base: Snapshot,
): Promise<{ readonly mark: Snapshot; readonly kept?: string }> {
  const { incoming, request, report } = receiving;
  // Before the seal: a stream that is refused must not disturb those who write to the volume.
  if (await mustGoBack(receiving, base)) await refuseDamagedFile(request.input, report.signal);
  await hold.seal();
  const origin = incoming.header.snapshot.id;
  const mark = await hold.mark(base, origin);
  try {
    if (!(await mustGoBack(receiving, base, mark))) return { mark };
    const { name: kept } = await hold.goBack(base.name, true);
    await hold.unmark(mark);
    return { mark: await hold.mark(base, origin), kept };
  } catch (error) {
    await hold.unmark(mark).catch(() => {});
    throw error;
  }
}

/** Whether the volume has to be rolled back to the base, as it is now or was at `mark`. CONFLICT when that is not forced. */
async function mustGoBack(
  { client, volume, request, report }: Receiving,
  base: Snapshot,
  mark?: Snapshot,
): Promise<boolean> {
  const span = { from: base.generation, to: mark?.generation };
  const isChanged = await isChangedSince(client, volume, span, report.signal);
  const { attachedTo } = (await client.volumes.getAgain(volume)) ?? volume;
  // Who has files open there must not go on with them.
  if (!isChanged && attachedTo.length === 0) return false;
  if (request.force) return true;
  throw new HoldfastError(
    'CONFLICT',
    `volume '${volume.name}' was changed since ${volume.name}@${base.name}, which the stream is based on; --force rolls it back to that first, and keeps what it is now as a snapshot ('holdfast snapshot diff ${volume.name}@${base.name}' shows the change)`,
  );
}
