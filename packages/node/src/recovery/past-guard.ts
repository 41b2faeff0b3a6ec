/** Puts together the work by which a peer notices that it and the others do not share one past. */

import type { RatedReason } from '@holdfast/api/status/reason';
import { conflictReasons } from '@holdfast/control/health/recovery-reasons';
import type { RpcServer } from '@holdfast/rpc';
import { type MeetingParts, Meetings, serveMeetings } from '../membership/meetings.ts';
import { PeerCatchUp, type PeerCatchUpParts } from './catch-up.ts';
import { type LeftBehindParts, LeftBehindWatch } from './left-behind.ts';

/** What {@link PastGuard} works with. */
export type PastGuardParts = MeetingParts &
  PeerCatchUpParts &
  LeftBehindParts & { readonly rpc: RpcServer };

/** Watches for hosts that went back in time, and for recoveries without this peer. */
export class PastGuard {
  readonly #parts: PastGuardParts;
  readonly #meetings: Meetings;
  readonly #catchUp: PeerCatchUp;
  #leftBehind: LeftBehindWatch | undefined;

  /** Adds its call to the server. */
  constructor(parts: PastGuardParts) {
    this.#parts = parts;
    this.#meetings = new Meetings(parts);
    this.#catchUp = new PeerCatchUp(parts);
    serveMeetings(parts.rpc, parts.generations);
  }

  /** See Meetings.greetAll. */
  greetAll(): Promise<void> {
    return this.#meetings.greetAll();
  }

  start(heartbeat: { readonly isHeard: boolean }): void {
    this.#leftBehind = new LeftBehindWatch(this.#parts, heartbeat);
    for (const work of [this.#meetings, this.#catchUp, this.#leftBehind]) work.start();
  }

  /** For the status. */
  reasons(): readonly RatedReason[] {
    const { self, map, generations, incarnation } = this.#parts;
    return conflictReasons({
      self,
      map: map.current,
      note: generations.note,
      awaited: this.#catchUp.awaited,
      rival: this.#leftBehind?.rival,
      stillCalling: incarnation.stillCalling,
    });
  }

  async close(): Promise<void> {
    await Promise.all([this.#meetings.close(), this.#catchUp.close(), this.#leftBehind?.close()]);
  }
}
