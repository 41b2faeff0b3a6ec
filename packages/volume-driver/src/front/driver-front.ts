/**
 * The socket that Docker talks to. It is there before the volume driver, outlives it, and hands each call on to it. While the
 * driver is away or stalls, questions are answered from what it has noted, and changes wait for the next driver.
 * An engine that boots never waits: its containers are started later (given-up-containers.ts).
 * This folder loads next to nothing but Node.js itself, since Docker waits for it.
 */
import { once } from 'node:events';
import { chmodSync } from 'node:fs';
import { setTimeout as delay } from 'node:timers/promises';
import {
  callServer,
  HEALTH_CHECK,
  HEARTBEAT,
  isGranted,
  json,
  type PluginCall,
  type PluginReply,
  sendCall,
} from './calls.ts';
import { DriverWatch, type WatchedDriver } from './driver-watch.ts';
import { EngineBoot } from './engine-boot.ts';
import { ACTIVATE, localAnswer, MOUNT, refusal, refusalAtBoot, UNMOUNT } from './local-answers.ts';

/** Milliseconds that changes wait for a driver that starts; Docker gives them a minute. */
const PATIENCE_MS = 20_000;
/** Milliseconds between two tries to reach it. */
const AGAIN_MS = 50;
/** Milliseconds that a question waits for the driver, which itself waits 1,500 for the cluster; and for one that seems away. */
const QUESTION_MS = 1_700;
const CHANCE_MS = 100;

/** Options of {@link DriverFront}. */
export interface DriverFrontOptions {
  /** Where the driver listens. */
  readonly driverPath: string;
  /** Where the driver notes the volumes that it knows. The first that can be read counts. */
  readonly stateDirectories: readonly string[];
  /** The engine's API socket. Default: an engine that boots waits like any other. */
  readonly engineSocket?: string;
  /** Default: a driver that stalls is not replaced. */
  readonly driver?: WatchedDriver;
  /** PATIENCE_MS, but for tests. */
  readonly patienceMs?: number;
}

/** Stands in front of one volume driver. */
export class DriverFront {
  readonly #options: DriverFrontOptions;
  readonly #boot: EngineBoot;
  readonly #watch: DriverWatch | undefined;
  readonly #closed = new AbortController();
  readonly #server = callServer((call) => this.#answer(call));
  /** Since when the driver has not answered; undefined while it does. */
  #awaySinceMs: number | undefined = performance.now();
  /** The driver must hear of a new engine before that engine's Mounts, or it takes them for the old one's. */
  #activation: Promise<unknown> = Promise.resolve();

  constructor(options: DriverFrontOptions) {
    this.#options = options;
    this.#boot = new EngineBoot(options.engineSocket);
    this.#watch =
      options.driver &&
      new DriverWatch(options.driver, (signal) => this.#send(HEALTH_CHECK, signal));
  }

  /** Throws the system's error when there is a file at the path already. */
  async listen(path: string): Promise<void> {
    await once(this.#server.listen(path), 'listening');
    chmodSync(path, 0o600); // whoever may talk to it may remove volumes
    this.#boot.ask(this.#closed.signal); // a managed plugin starts with its engine, and is not activated
    void this.#watch?.run(this.#closed.signal); // until it is closed
  }

  /** Removes the socket, and refuses the calls that still wait. */
  close(): void {
    this.#closed.abort();
    this.#server.close();
  }

  async #answer(call: PluginCall): Promise<PluginReply> {
    if (call.path === HEARTBEAT.path) return json({});
    // Health and metrics are the driver's own.
    if (call.method !== 'POST') return (await this.#send(call)) ?? json(refusal(call.path), 503);
    this.#watch?.lookNow();
    const refused = new AbortController();
    const handed = this.#activation.then(() => this.#handOn(call, refused.signal));
    if (call.path === ACTIVATE) {
      this.#activation = handed;
      this.#boot.ask(this.#closed.signal);
    }
    const waitMs = this.#awaySinceMs === undefined ? QUESTION_MS : CHANCE_MS;
    const soon = await Promise.race([handed, delay(waitMs, undefined, { ref: false })]);
    if (soon !== undefined) return soon;
    const local = localAnswer(this.#options.stateDirectories, call.path, call.body);
    if (local !== undefined) {
      this.#awaySinceMs ??= performance.now();
      return json(local);
    }
    if (!this.#boot.isUnderWay) return (await handed) ?? json(refusal(call.path));
    refused.abort();
    if (call.path === MOUNT) void this.#undoMount(call, handed); // the engine does not wait for it
    return json(refusalAtBoot(call.path));
  }

  /** The driver may still grant a Mount that the engine was refused, and for that the engine sends no Unmount. */
  async #undoMount(mount: PluginCall, handed: Promise<PluginReply | undefined>): Promise<void> {
    if (isGranted(await handed)) await this.#send({ ...mount, path: UNMOUNT });
  }

  /** Every call may be repeated. Undefined: the driver has been away for so long that nobody waits for it any more. */
  async #handOn(call: PluginCall, refused: AbortSignal): Promise<PluginReply | undefined> {
    const { patienceMs = PATIENCE_MS } = this.#options;
    let sinceMs: number | undefined;
    while (!refused.aborted) {
      const reply = await this.#send(call);
      if (reply !== undefined || this.#closed.signal.aborted) return reply;
      sinceMs ??= this.#awaySinceMs ?? performance.now();
      if (performance.now() - sinceMs >= patienceMs) return undefined;
      await delay(AGAIN_MS);
    }
    return undefined;
  }

  /** Undefined: nobody listens, or the driver ended before it had answered. */
  async #send(call: PluginCall, signal?: AbortSignal): Promise<PluginReply | undefined> {
    const reply = await sendCall(this.#options.driverPath, call, signal);
    this.#awaySinceMs = reply === undefined ? (this.#awaySinceMs ?? performance.now()) : undefined;
    return reply;
  }
}
