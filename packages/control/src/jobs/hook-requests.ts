/**
 * Has the drivers of a volume's hosts run their containers' hooks. Peers cannot call a host, so each driver keeps asking the leader
 * of the system shard. A driver runs the post hooks as soon as it is no longer asked, so a request that is lost leaves nothing held.
 */
import { EventEmitter, once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import {
  HOOK_TIMES,
  HoldfastError,
  type HookOrder,
  type HookProgress,
  type HookReport,
  type HookRun,
  type HookWish,
  levelOf,
  type VolumeRecord,
} from '@holdfast/protocol';
import type { Log } from '@holdfast/runtime';
import type { Registry } from '@holdfast/shard/system/registry';

/** Milliseconds for the driver of a host to find a new leader. A host without one is waited for only once. */
const FOUND_MS = 5_000;
/** Milliseconds after which the taker hears that it has to wait, so that it can turn to other volumes. */
const BEGIN_MS = 1_000;
/** Milliseconds for a driver that still answers: for the post hook of an earlier request, for one hook, and to spare. */
const STAGE_MS = 2 * HOOK_TIMES.limitMsMax + 60_000;
/** Milliseconds between two looks at who has fallen silent. */
const LOOK_MS = 250;

const TOO_EARLY =
  'the post hooks may have run before the snapshot, because the leader changed or was out of reach';

/** What {@link HookRequests} works with. */
export interface HookRequestsOptions {
  readonly registry: Pick<Registry, 'isLeader' | 'assertLeader' | 'applied' | 'execute'>;
  readonly log: Pick<Log, 'warn'>;
  /** Milliseconds that only grow. */
  readonly clock: () => number;
}

/** One process of a volume driver or a CSI driver. */
interface Driver {
  readonly host: string;
  readonly mayWrite: (volume: string) => boolean;
  heardMs: number;
}

interface PendingHooks {
  readonly volume: VolumeRecord;
  /** The drivers that are asked, and what each has said last. */
  readonly runs: Map<Driver, HookRun | undefined>;
  progress: HookProgress;
  askedMs: number;
  /** A driver has gone on to its post hooks before they were due. */
  isEarly?: boolean;
  /** Why the post hooks are due: the taker has said so, or has fallen silent. */
  ended?: 'said' | 'lapsed';
}

/** The hooks that are wanted now. Those who call it make sure that this peer leads. */
export class HookRequests {
  readonly #options: HookRequestsOptions;
  readonly #requests = new Map<string, PendingHooks>();
  readonly #drivers = new Map<string, Driver>();
  /** Hosts that were waited for in vain, and have not asked since. */
  readonly #missed = new Set<string>();
  readonly #changes = new EventEmitter().setMaxListeners(0);

  constructor(options: HookRequestsOptions) {
    this.#options = options;
  }

  /** One step of a request. Throws NOT_LEADER, and NOT_FOUND for the volume. */
  async ask({ id, volume: number, step }: HookWish): Promise<HookProgress> {
    const { registry, clock } = this.#options;
    const volume = registry.applied().volume(number);
    if (volume === undefined) throw new HoldfastError('NOT_FOUND', 'the volume is gone');
    if (levelOf(registry.applied().cluster) < 3) return { state: 'none' };
    const request =
      this.#requests.get(id) ?? (step === 'begin' ? this.#add(id, volume) : undefined);
    if (request === undefined || request.ended === 'lapsed') {
      // Its outcome may still be to come, and must not end the warning.
      if (request !== undefined) request.isEarly = true;
      if (step !== 'hold') await this.#note(volume, { failure: TOO_EARLY });
      return { state: 'none' };
    }
    request.askedMs = clock();
    if (step === 'end') request.ended = 'said';
    this.#changes.emit('change');
    if (step === 'begin') await this.#until(() => request.progress.state !== 'waiting', BEGIN_MS);
    else await this.#until(() => request.ended !== undefined, HOOK_TIMES.pollMs);
    registry.assertLeader();
    return request.progress;
  }

  /** A driver tells how far it is. Resolves to all of its orders, when they differ from what it does or after 4 s. Throws NOT_LEADER. */
  async poll(report: HookReport, mayWrite: Driver['mayWrite']): Promise<HookOrder[]> {
    const { registry, clock } = this.#options;
    const { host } = report;
    for (const [key, one] of this.#drivers) if (this.#isSilent(one)) this.#drivers.delete(key);
    const fresh = { host, mayWrite, heardMs: 0 };
    const driver = this.#drivers.getOrInsert(`${host}/${report.driver}`, fresh);
    driver.heardMs = clock();
    this.#missed.delete(host);
    for (const request of this.#requests.values()) enlist(request, driver);
    const runs = report.runs.filter(({ volume }) => mayWrite(volume));
    const unasked = runs.filter(({ id }) => this.#requests.get(id)?.runs.has(driver) !== true);
    for (const run of runs) {
      const request = this.#requests.get(run.id);
      if (request === undefined || unasked.includes(run)) continue;
      request.runs.set(driver, run);
      request.isEarly ||= request.ended === undefined && run.hasHooks === true && !isHolding(run);
    }
    this.#changes.emit('change');
    for (const run of unasked) await this.#noteLate(run);
    const doing = new Set(runs.filter(isHolding).map(({ id }) => id));
    const differs = (orders = this.#ordersOf(driver)): boolean =>
      orders.length !== doing.size || orders.some(({ id }) => !doing.has(id));
    const isToBeAnswered = report.runs.some(({ state }) => state === 'done');
    if (!isToBeAnswered) await this.#until(differs, HOOK_TIMES.pollMs);
    registry.assertLeader();
    return this.#ordersOf(driver);
  }

  #ordersOf(driver: Driver): HookOrder[] {
    return [...this.#requests].flatMap(([id, { runs, ended, volume }]) => {
      const run = runs.get(driver);
      const isWanted = ended === undefined && runs.has(driver) && (!run || isHolding(run));
      return isWanted ? { id, volume: volume.name } : [];
    });
  }

  #add(id: string, volume: VolumeRecord): PendingHooks {
    const askedMs = this.#options.clock();
    const request: PendingHooks = {
      volume,
      runs: new Map(),
      progress: { state: 'waiting' },
      askedMs,
    };
    for (const driver of this.#drivers.values())
      if (!this.#isSilent(driver)) enlist(request, driver);
    this.#requests.set(id, request);
    // It never rejects.
    void this.#conduct(request).finally(() => this.#requests.delete(id));
    return request;
  }

  async #conduct(request: PendingHooks): Promise<void> {
    const { volume, runs } = request;
    const isLapsed = (): boolean => this.#isSilent({ heardMs: request.askedMs });
    const haveReached = (...states: (HookRun['state'] | undefined)[]): boolean =>
      [...runs].every(([driver, run]) => this.#isSilent(driver) || states.includes(run?.state));
    const unknown = (): string[] =>
      volume.attachedTo.filter((host) => !this.#missed.has(host) && !this.#hasDriver(host));
    await this.#until(() => unknown().length === 0, FOUND_MS);
    if (this.#options.registry.isLeader) for (const host of unknown()) this.#missed.add(host);
    await this.#until(() => isLapsed() || haveReached('ready', 'post', 'done'), STAGE_MS);
    const refusal = runs.values().find((run) => run?.refusal !== undefined)?.refusal;
    const hasHooks = runs.values().some((run) => run?.hasHooks);
    request.progress = { state: hasHooks ? 'ready' : 'none', ...(refusal && { refusal }) };
    this.#changes.emit('change');
    if (hasHooks) await this.#until(() => request.ended !== undefined || isLapsed(), STAGE_MS);
    request.ended ??= hasHooks ? 'lapsed' : 'said';
    this.#changes.emit('change');
    await this.#until(() => haveReached('done', undefined), STAGE_MS);
    await this.#note(volume, outcomeOf(request));
    // The taker repeats a step whose answer was lost.
    await sleep(HOOK_TIMES.silentMs, undefined, { ref: false });
  }

  /** A post hook that was owed to an earlier leader, or by an earlier process of the driver. */
  async #noteLate({ volume: name, state, failure }: HookRun): Promise<void> {
    if (state !== 'done' || failure === undefined) return;
    const { volumes } = this.#options.registry.applied();
    const found = [...volumes].find(({ record }) => record.name === name && !record.trash);
    if (found !== undefined) await this.#note(found.record, { failure });
  }

  /** Writes to the registry only when there is news. Never throws. */
  async #note({ number, name }: VolumeRecord, outcome: Partial<HookOutcome>): Promise<void> {
    const { registry, log } = this.#options;
    if (!registry.isLeader) return;
    const known = registry.applied().volume(number)?.hooks;
    const { hosts = known?.hosts ?? [], failure } = outcome;
    const isSame = hosts.join() === (known?.hosts ?? []).join();
    if (isSame && failure === undefined && known?.failure === undefined) return;
    if (failure !== undefined)
      log.warn({ event: 'schedule.hook-failed', volume: name, reason: failure });
    await registry
      .execute({ op: 'note-hooks', volume: number, hosts, ...(failure && { failure }) })
      .catch((error: unknown) => log.warn({ event: 'hooks.unnoted', volume: name, error }));
  }

  #hasDriver(host: string): boolean {
    return this.#drivers.values().some((one) => one.host === host && !this.#isSilent(one));
  }

  #isSilent({ heardMs }: Pick<Driver, 'heardMs'>): boolean {
    return this.#options.clock() - heardMs > HOOK_TIMES.silentMs;
  }

  /** Also ends when this peer no longer leads. */
  async #until(holds: () => boolean, limitMs: number): Promise<void> {
    const { registry, clock } = this.#options;
    const endMs = clock() + limitMs;
    while (registry.isLeader && !holds() && clock() < endMs)
      await once(this.#changes, 'change', { signal: AbortSignal.timeout(LOOK_MS) }).catch(() => {});
  }
}

function isHolding({ state }: HookRun): boolean {
  return state === 'pre' || state === 'ready';
}

function enlist({ volume, runs, progress }: PendingHooks, driver: Driver): void {
  const isConcerned = volume.attachedTo.includes(driver.host) && driver.mayWrite(volume.name);
  if (isConcerned && progress.state === 'waiting') runs.getOrInsert(driver, undefined);
}

interface HookOutcome {
  readonly hosts: readonly string[];
  readonly failure: string | undefined;
}

/** Of a host that cannot tell, nothing is said unless it had hooks the last time: most volumes have none. */
function outcomeOf({ volume, runs, isEarly }: PendingHooks): HookOutcome {
  const [hosts, failures]: [string[], string[]] = [[], []];
  for (const host of volume.attachedTo) {
    const own = [...runs].flatMap(([driver, run]) => (driver.host === host && run ? run : []));
    const hooked = own.filter(({ hasHooks }) => hasHooks === true);
    const isTold = own.length > 0 && own.every(({ hasHooks }) => hasHooks !== undefined);
    if (hooked.length === 0 && (isTold || !volume.hooks?.hosts.includes(host))) continue;
    hosts.push(host);
    if (hooked.length === 0) {
      const why = own.find((run) => run.failure)?.failure ?? 'its driver does not answer';
      failures.push(`no hook has run on ${host}: ${why}`);
    }
    if (hooked.some(({ state }) => state !== 'done'))
      failures.push(`the driver of ${host} has fallen silent, and runs its post hooks when it can`);
    failures.push(...hooked.flatMap(({ failure }) => failure ?? []));
  }
  if (isEarly && failures.length === 0) failures.push(TOO_EARLY);
  return { hosts, failure: failures.length === 0 ? undefined : failures.join('; ') };
}
