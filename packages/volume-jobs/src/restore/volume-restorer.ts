/** Fills volumes that were made from a backup, or from a local Docker volume. */

import { randomBytes } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import type { RegistryRequest } from '@holdfast/api/client';
import type { Repository, RestoreCounts } from '@holdfast/backup';
import type { ClusterClient } from '@holdfast/client';
import { isBeingFilled, type TreeSink, VolumeStage } from '@holdfast/file-tree';
import {
  codeOf,
  describeFailure,
  HoldfastError,
  isRefusal,
  type RepositoryAccess,
  type RestoreProgress,
  type VolumeNumber,
  type VolumeRecord,
  type VolumeRestore,
} from '@holdfast/protocol';
import { type BackupContent, lookInto, restoreInto } from '../backup/backup-volume.ts';
import { askingCluster, chooseBackup, chooseSource } from '../backup/choose-backup.ts';
import { noteProjectsOf } from '../backup/project-tags.ts';
import { knownPlace, openAt } from '../backup/repository-place.ts';
import { type OnThisHost, writeStage } from '../block/image-files.ts';
import { presentName } from '../present-name.ts';
import { withCreateAdvice } from '../quota-advice.ts';
import { presentOf } from '../snapshot-hold.ts';
import { whyStopped } from '../why-stopped.ts';
import { belowRoot, restoredSoFar } from '../work-done.ts';
import { exemptFromQuota, overQuotaText } from './beyond-quota.ts';
import { copyDirectory, directoryStamp } from './directory-copy.ts';
import { isLockedOut } from './lock-wait.ts';
import { policyOfThen } from './policy.ts';

/** Milliseconds between two heartbeats. */
const NOTE_MS = 3_000;
/** Milliseconds between two tries while something is away, at first and at most. */
const PAUSE_MS_MIN = 1_000;
const PAUSE_MS_MAX = 15_000;
/** Milliseconds without any progress after which it is left to who asks next. */
const PATIENCE_MS = 10 * 60_000;
/** Names the stage in the volume: it is the same for all who go on with it. */
const STAGE_ID = 'restore';
/** Milliseconds to wait for others that have the repository locked. */
const LOCK_WAIT_MS = 60_000;

/** What a restorer tells; `fields` are JSON values. */
export type RestorerReport = (event: string, fields: Readonly<Record<string, unknown>>) => void;

type RestoreNews = Omit<RegistryRequest<'registry.restore-note'>, 'volume' | 'by'>;

type Outcome = 'done' | 'failed' | 'left';

/** Options of {@link restoreClaimed}. */
export interface RestorerOptions extends OnThisHost {
  readonly report: RestorerReport;
  readonly localVolume: FindLocalVolume;
  readonly onProgress?: ((progress: RestoreProgress) => void) | undefined;
  readonly signal: AbortSignal;
}

/** What passes by itself: the cluster or the store is or was away, somebody's lock or stage has to end first. */
function isPassing(error: unknown): boolean {
  return (
    error instanceof HoldfastError &&
    (error.kind === 'outage' ||
      ['EBUSY', 'SESSION_EXPIRED'].includes(error.code) ||
      isBeingFilled(error))
  );
}

/** Writes a volume's content, from a source that is open. */
type WriteContent = (sink: TreeSink, signal: AbortSignal) => Promise<void>;

/** Finds the directory of a local Docker volume of this host that nobody writes to. Throws why there is none. */
export type FindLocalVolume = (name: string) => Promise<string>;

/** The repository, for a host that may work with it. NOT_FOUND, FORBIDDEN. */
async function accessOf(
  client: ClusterClient,
  { source }: VolumeRestore,
): Promise<RepositoryAccess> {
  const access = await client.repositories.access(source.repository);
  if (access === undefined)
    throw new HoldfastError(
      'NOT_FOUND',
      `the cluster knows no repository '${source.repository}' any more; see 'holdfast backup repo add'`,
    );
  const { hosts } = access.repository;
  const { name } = client.cluster.identity;
  if (hosts.length === 0 || hosts.includes(name)) return access;
  throw new HoldfastError(
    'FORBIDDEN',
    `only ${hosts.join(', ')} may use repository '${source.repository}': mount the volume there once, and it is filled`,
  );
}

type OpenContent = (
  restorer: Restorer,
  restore: VolumeRestore,
  signal: AbortSignal,
) => Promise<WriteContent>;

/** Opens what a volume is filled with, for a host that may read it. NOT_FOUND, FORBIDDEN. */
async function opener(
  client: ClusterClient,
  restore: VolumeRestore,
  localVolume: FindLocalVolume,
): Promise<OpenContent> {
  const { host } = restore.source;
  if (host === undefined) {
    const access = await accessOf(client, restore);
    return (restorer, now, signal) => restorer.openBackup(access, now, signal);
  }
  if (host === client.cluster.identity.name)
    return (restorer, now) => restorer.openLocal(localVolume, now);
  throw new HoldfastError('FORBIDDEN', `only ${host} has the volume that this one takes over`);
}

/** One process that fills one volume. */
class Restorer {
  readonly #client: ClusterClient;
  readonly #volume: VolumeRecord;
  readonly #restore: VolumeRestore;
  readonly #by: string;
  readonly #report: RestorerReport;
  readonly #onProgress: (progress: RestoreProgress) => void;
  readonly #mounts: OnThisHost['mounts'];
  readonly #stop = new AbortController();
  #progress: RestoreProgress | undefined;
  #trouble = '';
  /** Reading without a lock has missed data, so whoever has the repository locked may be alive. */
  #needsLock = false;
  /** When something was last written, on the clock of `performance`. */
  #movedAtMs = performance.now();

  constructor(
    client: ClusterClient,
    claimed: { volume: VolumeRecord; restore: VolumeRestore; by: string },
    { report, onProgress = () => {}, mounts }: Omit<RestorerOptions, 'signal' | 'localVolume'>,
  ) {
    this.#mounts = mounts;
    this.#onProgress = onProgress;
    this.#client = client;
    this.#volume = claimed.volume;
    this.#restore = claimed.restore;
    this.#by = claimed.by;
    this.#progress = claimed.restore.progress;
    this.#report = report;
  }

  /** Until it is done, failed, or `signal` fires. Throws when the claim is lost. */
  async run(open: OpenContent, signal: AbortSignal): Promise<Outcome> {
    const both = AbortSignal.any([signal, this.#stop.signal]);
    const over = new AbortController();
    const notes = this.#keepNoting(over.signal);
    try {
      return await this.#untilOver(open, both);
    } finally {
      over.abort();
      await notes;
      this.#stop.signal.throwIfAborted();
    }
  }

  async #untilOver(open: OpenContent, signal: AbortSignal): Promise<Outcome> {
    for (let pauseMs = PAUSE_MS_MIN; ; pauseMs = Math.min(PAUSE_MS_MAX, pauseMs * 2)) {
      const movedAtMs = this.#movedAtMs;
      const locked = this.#client.untilSessionEnds(this.#volume.number, signal);
      try {
        await this.#fill(open, locked);
        return 'done';
      } catch (thrown) {
        if (signal.aborted) return 'left';
        const error = whyStopped(thrown, locked);
        const name = await presentName(this.#client, this.#volume);
        this.#trouble = describeFailure(withCreateAdvice(error, name));
        this.#report('restore.trouble', { volume: name, reason: this.#trouble });
        if (!isPassing(error)) return 'failed';
        if (performance.now() - this.#movedAtMs > PATIENCE_MS) return 'left';
        if (this.#movedAtMs > movedAtMs) pauseMs = PAUSE_MS_MIN;
      }
      await this.#note();
      await sleep(pauseMs, undefined, { signal }).catch(() => {});
    }
  }

  async #fill(open: OpenContent, signal: AbortSignal): Promise<void> {
    const { name } = this.#volume;
    const fileSystem = this.#client.fileSystem();
    // The claim lasts in the trash, and the volume may have another name by the next try.
    const now = await this.#client.volumes.getAgain(this.#volume, signal);
    if (now === undefined) throw new HoldfastError('NOT_FOUND', `volume '${name}' was removed`);
    const root = presentOf(now);
    const restore = now.restore ?? this.#restore;
    const noteComplete = (): Promise<void> => this.#renew({ isComplete: true });
    const isMoving = await VolumeStage.isMoving(fileSystem, root, STAGE_ID);
    // The last try may have ended before it could note that.
    if (isMoving) await noteComplete();
    const isComplete = isMoving || restore.isComplete === true;
    // A local volume may have been in use since an earlier attempt.
    const isResumable = restore.source.host === undefined;
    // A backup that has all arrived may have been forgotten since.
    const opened =
      isComplete && isResumable ? undefined : await open(this, { ...restore, isComplete }, signal);
    await using _exemption = isResumable ? await exemptFromQuota(fileSystem, root) : undefined;
    const stage = await this.#stage(fileSystem, root, { isComplete, isResumable, signal });
    if (stage === undefined) return;
    try {
      const write = opened ?? (await open(this, restore, signal));
      const how = { mounts: this.#mounts, onAttributeProblem: this.#onAttributeProblem };
      await writeStage(this.#client, stage, how, (sink) => write(sink, signal));
    } catch (error) {
      const isUseless = !isResumable && !isPassing(error) && !signal.aborted;
      if (isUseless) await stage.discard().catch(() => {}); // else the next attempt removes it
      throw error;
    }
    signal.throwIfAborted();
    // Not sooner: from then on, whatever is found in the root is taken for the content.
    await stage.publish(noteComplete);
  }

  async openBackup(
    access: RepositoryAccess,
    restore: VolumeRestore,
    signal: AbortSignal,
  ): Promise<WriteContent> {
    const warn = (text: string): void =>
      this.#report('restore.notice', { volume: this.#volume.name, text });
    const repository = await openAt(knownPlace(access), { warn });
    const request = await this.#request(repository, restore, signal);
    const found = await lookInto(repository, request, signal);
    return async (sink: TreeSink): Promise<void> => {
      await this.#givePolicy(found);
      await noteProjectsOf(this.#client, this.#volume.name, request.snapshot, signal);
      const onProgress = (counts: RestoreCounts): void => this.#restored(counts, found.record);
      const onNotice = (text: string): void =>
        this.#report('restore.notice', { volume: this.#volume.name, text });
      const report = { onExpected: () => {}, onWarning: () => {}, onNotice, onProgress, signal };
      await this.#pastLock(onNotice, (ignoresLocks) =>
        restoreInto(repository, sink, { request: { ...request, ignoresLocks }, found }, report),
      );
      const over = overQuotaText(
        await this.#client.volumes.byNumber(this.#volume.number),
        found.record,
      );
      if (over !== undefined) onNotice(over);
    };
  }

  /**
   * The lock of a lost cluster stays for 30 minutes. Nobody sees the volume before it is complete, so a try without a lock risks
   * nothing.
   */
  async #pastLock(
    onNotice: (text: string) => void,
    restore: (ignoresLocks: boolean) => Promise<unknown>,
  ): Promise<unknown> {
    try {
      return await restore(false);
    } catch (locked) {
      if (!isLockedOut(locked) || this.#needsLock) throw locked;
      onNotice(`the repository is read without a lock, since another process has locked it`);
      return restore(true).catch((error: unknown) => {
        if (codeOf(error) !== 'CORRUPT' && codeOf(error) !== 'NOT_FOUND') throw error;
        this.#needsLock = true;
        throw locked;
      });
    }
  }

  async openLocal(find: FindLocalVolume, restore: VolumeRestore): Promise<WriteContent> {
    const { source, isComplete, sourceStamp } = restore;
    const directory = await find(source.volume);
    // Not copied again: what was moved up cannot be told from files that somebody has put there.
    if (isComplete === true && sourceStamp !== (await directoryStamp(directory)))
      throw new HoldfastError(
        'CONFLICT',
        `local volume '${source.volume}' ${sourceStamp === undefined ? 'may have' : 'has'} changed since an interrupted import copied it: remove '${this.#volume.name}' if it is still there, and import again`,
      );
    return async (sink: TreeSink, signal: AbortSignal): Promise<void> => {
      const stamp = await copyDirectory(directory, sink, {
        onProgress: (progress) => this.#moved(progress),
        signal,
      });
      // A container that was started meanwhile would go on writing to the old volume.
      await find(source.volume);
      await this.#renew({ sourceStamp: stamp }, signal);
    };
  }

  async #request(repository: Repository, { source, backupId }: VolumeRestore, signal: AbortSignal) {
    const onDamaged = (_: string, text: string): void =>
      this.#report('restore.notice', { volume: this.#volume.name, text });
    const cluster = await askingCluster(this.#client, signal);
    const snapshot =
      backupId === undefined
        ? await chooseSource(repository, source, cluster, onDamaged)
        : await chooseBackup(repository, backupId, { cluster });
    // Before anything is written: a later attempt must not go on with a backup that is the latest by then.
    if (backupId === undefined) await this.#renew({ backupId: snapshot.id }, signal);
    const lockWaitMs = this.#needsLock ? LOCK_WAIT_MS : 0;
    return { snapshot, overwrite: 'if-changed', isExact: false, lockWaitMs } as const;
  }

  /** `undefined`: everything is in its place. */
  async #stage(
    fileSystem: Parameters<typeof VolumeStage.resume>[0],
    root: Parameters<typeof VolumeStage.resume>[1],
    {
      isComplete,
      isResumable,
      signal,
    }: {
      readonly isComplete: boolean;
      readonly isResumable: boolean;
      readonly signal: AbortSignal;
    },
  ): Promise<VolumeStage | undefined> {
    const onAttributeProblem = this.#onAttributeProblem;
    try {
      const options = { id: STAGE_ID, sessions: this.#client, signal, onAttributeProblem };
      return isResumable
        ? await VolumeStage.resume(fileSystem, root, options)
        : await VolumeStage.begin(fileSystem, root, options);
    } catch (error) {
      const isFilled = error instanceof HoldfastError && error.code === 'CONFLICT';
      if (isComplete && isFilled && !isBeingFilled(error)) return undefined;
      throw error;
    }
  }

  readonly #onAttributeProblem = (entry: string, what: string, error: unknown): void =>
    this.#report('restore.attribute', { entry, what, reason: describeFailure(error) });

  async #givePolicy(found: BackupContent): Promise<void> {
    const { asked, withPolicy } = this.#restore;
    const ofThen = withPolicy
      ? await policyOfThen(this.#client, { ...found, name: this.#volume.name }, asked)
      : undefined;
    if (ofThen?.left !== undefined)
      this.#report('restore.policy-left', { volume: this.#volume.name, left: ofThen.left });
    const policy = ofThen === undefined ? {} : { ...ofThen.policy, ...asked };
    if (Object.keys(policy).length === 0) return;
    await this.#client.call('registry.restore-policy', { ...this.#claim, policy });
    await this.#client.volumes.getAgain(this.#volume); // so that what is written is kept by it
  }

  #moved(progress: RestoreProgress): void {
    this.#movedAtMs = performance.now();
    this.#trouble = '';
    this.#progress = progress;
    this.#onProgress(progress);
  }

  #restored(counts: RestoreCounts, expected: BackupContent['record']): void {
    const { usedBytes, usedInodes } = expected ?? {};
    this.#moved({
      ...restoredSoFar(counts),
      ...(usedInodes === undefined ? {} : { filesExpected: belowRoot(usedInodes) }),
      ...(usedBytes === undefined ? {} : { bytesExpected: usedBytes }),
    });
  }

  /** Heartbeats, until it is over. A claim that is lost stops the work. */
  async #keepNoting(over: AbortSignal): Promise<void> {
    for (;;) {
      await sleep(NOTE_MS, undefined, { signal: over }).catch(() => {});
      if (over.aborted) return;
      await this.#note();
    }
  }

  get #claim(): { readonly volume: VolumeNumber; readonly by: string } {
    return { volume: this.#volume.number, by: this.#by };
  }

  /** Renews the claim, which expires 15 s after the last renewal. Throws NOT_FOUND, and CONFLICT if it is another's. */
  async #renew(news: RestoreNews, signal?: AbortSignal): Promise<void> {
    await this.#client.call('registry.restore-note', { ...this.#claim, ...news }, signal);
  }

  /** One heartbeat; when it gets no answer, the next one will do. */
  async #note(): Promise<void> {
    const progress = this.#progress === undefined ? {} : { progress: this.#progress };
    try {
      await this.#renew({ ...progress, trouble: this.#trouble }, AbortSignal.timeout(NOTE_MS));
    } catch (error) {
      if (isRefusal(error)) this.#stop.abort(error);
    }
  }

  /** Gives the claim back; an outage leaves it to end by itself. */
  async end(outcome: Outcome): Promise<void> {
    const trouble = outcome === 'done' || this.#trouble === '' ? {} : { trouble: this.#trouble };
    await this.#client.call('registry.restore-end', { ...this.#claim, outcome, ...trouble });
  }
}

/**
 * Fills a volume that was made from a backup, going on where another left off. What passes is waited
 * for; `failed` is told to the cluster with its reason. `left`: `signal` fired, or nothing moved for ten
 * minutes. CONFLICT when another process does it or there is nothing to do; FORBIDDEN on a host that may
 * not open the repository.
 */
export async function restoreClaimed(
  client: ClusterClient,
  name: string,
  { report, signal, localVolume, ...more }: RestorerOptions,
): Promise<Outcome> {
  const known = await client.volumes.get(name, signal);
  if (known === undefined) throw new HoldfastError('NOT_FOUND', `there is no volume '${name}'`);
  if (known.restore === undefined)
    throw new HoldfastError(
      'CONFLICT',
      `volume '${name}' was not made from a backup or another volume`,
    );
  const open = await opener(client, known.restore, localVolume);
  const by = randomBytes(8).toString('hex');
  const claim = { volume: known.number, by, host: client.cluster.identity.name };
  const { volume } = await client.call('registry.restore-claim', claim, signal);
  const restore = volume.restore ?? known.restore;
  report('restore.began', { volume: name, from: restore.source, by });
  const restorer = new Restorer(client, { volume, restore, by }, { report, ...more });
  const outcome = await restorer.run(open, signal);
  await restorer.end(outcome);
  report('restore.ended', { volume: name, outcome });
  return outcome;
}
