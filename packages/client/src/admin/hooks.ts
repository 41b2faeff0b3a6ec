/** Calls about the commands that containers run around a scheduled snapshot. */
import type { HookOrder, HookProgress, HookReport, HookWish } from '@holdfast/protocol';
import type { CallRegistry } from './registry-calls.ts';

const LONG = { isLongPoll: true };

/** Both calls wait up to 4 s for news, and throw outages. */
export class HookCalls {
  readonly #call: CallRegistry;

  constructor(call: CallRegistry) {
    this.#call = call;
  }

  /** For the taker of a snapshot. FORBIDDEN except for peers and administrators. */
  ask(wish: HookWish, signal?: AbortSignal): Promise<HookProgress> {
    return this.#call('registry.hooks-ask', wish, signal, LONG);
  }

  /** For a driver. */
  async poll(report: HookReport, signal: AbortSignal): Promise<readonly HookOrder[]> {
    return (await this.#call('registry.hooks-poll', report, signal, LONG)).orders;
  }
}
