/**
 * A socket for Docker that lives on while all of `holdfast run` is stopped or paused. An engine that has used a driver would wait
 * for it at each question about any volume: 15 s when nobody listens, a minute when nobody answers.
 */
import { once } from 'node:events';
import { chmodSync } from 'node:fs';
import { setTimeout as delay } from 'node:timers/promises';
import {
  callServer,
  HEARTBEAT,
  isGranted,
  json,
  type PluginCall,
  type PluginReply,
  sendCall,
} from './calls.ts';
import { ACTIVATE, localAnswer, MOUNT, refusalWhileStopped, UNMOUNT } from './local-answers.ts';

/** Milliseconds between two heartbeats while a call waits. */
const TICK_MS = 100;
/** Ticks without one after which `holdfast run` is away. They are counted, since the whole host may have stalled. */
const SILENT_TICKS = 13;

/** Hands calls on to the front of `holdfast run` for as long as that lives, and answers in its place when it does not. */
export class LastingSocket {
  readonly #frontPath: string;
  readonly #stateDirectories: readonly string[];
  readonly #closed = new AbortController();
  readonly #server = callServer((call) => this.#answer(call));
  #probe: Promise<boolean> | undefined;
  #heartbeats = 0;
  #isAway = false;
  /** What the engine will not say again and the driver has yet to hear, in order. It must, before the next Mount. */
  #owed: Promise<unknown> = Promise.resolve();

  /** `stateDirectories`: see DriverFrontOptions. */
  constructor(frontPath: string, stateDirectories: readonly string[]) {
    this.#frontPath = frontPath;
    this.#stateDirectories = stateDirectories;
  }

  /** Throws the system's error when there is a file at the path already. */
  async listen(path: string): Promise<void> {
    await once(this.#server.listen(path), 'listening');
    chmodSync(path, 0o600); // whoever may talk to it may remove volumes
  }

  /** Removes the socket, and refuses the calls that still wait. */
  close(): void {
    this.#closed.abort();
    this.#server.close();
  }

  async #answer(call: PluginCall): Promise<PluginReply> {
    const { method, path, body } = call;
    if (path === ACTIVATE) this.#owe(() => this.#handOn(call));
    const reply = path === ACTIVATE ? undefined : await this.#unlessAway(call);
    if (reply !== undefined) return reply;
    const local = localAnswer(this.#stateDirectories, path, body);
    return json(local ?? refusalWhileStopped(path), method === 'POST' ? 200 : 503);
  }

  async #unlessAway(call: PluginCall): Promise<PluginReply | undefined> {
    const over = new AbortController();
    const until = AbortSignal.any([over.signal, this.#closed.signal]);
    const turn = call.path === MOUNT ? this.#owed : Promise.resolve();
    const handed = turn.then(() => this.#handOn(call, until));
    const reply = await Promise.race([handed, this.#silence(until)]);
    over.abort();
    if (reply !== undefined) return reply;
    const unmount = { ...call, path: UNMOUNT };
    // The engine sends no Unmount for a Mount that it was refused, and none a second time.
    if (call.path === MOUNT)
      this.#owe(async () => isGranted(await handed) && this.#handOn(unmount));
    if (call.path === UNMOUNT) this.#owe(async () => (await handed) ?? this.#handOn(unmount));
    return undefined;
  }

  #owe(tell: () => Promise<unknown>): void {
    this.#owed = this.#owed.then(tell);
  }

  /** Only after a heartbeat: a process that is paused would do later what the engine was refused. Undefined: given up. */
  async #handOn(call: PluginCall, until = this.#closed.signal): Promise<PluginReply | undefined> {
    while (!until.aborted) {
      const isWanted = (await this.#isAlive()) && !until.aborted;
      const reply = isWanted
        ? await sendCall(this.#frontPath, call, this.#closed.signal)
        : undefined;
      if (reply !== undefined) return reply;
      await delay(TICK_MS);
    }
    return undefined;
  }

  /** Resolves when `holdfast run` is away, or nobody waits any more. */
  async #silence(until: AbortSignal): Promise<undefined> {
    for (let silent = 0; ;) {
      const before = this.#heartbeats;
      await delay(TICK_MS);
      if (until.aborted) return undefined;
      silent = this.#heartbeats === before ? silent + 1 : 0;
      if (this.#isAway) return undefined;
      if (silent >= SILENT_TICKS) break;
      void this.#isAlive(); // never throws
    }
    this.#isAway = true;
    void this.#handOn(HEARTBEAT); // until it is back
    return undefined;
  }

  /** Does not resolve while it is paused. */
  #isAlive(): Promise<boolean> {
    this.#probe ??= sendCall(this.#frontPath, HEARTBEAT, this.#closed.signal).then((reply) => {
      this.#probe = undefined;
      if (reply === undefined) return false;
      this.#heartbeats += 1;
      this.#isAway = false;
      return true;
    });
    return this.#probe;
  }
}
