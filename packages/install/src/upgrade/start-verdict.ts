/** Judges whether Holdfast has come up after an upgrade, from what is seen of it. It reads no clock itself. */
import type { HostPart } from '@holdfast/api/shapes/peer';

/**
 * Milliseconds for each step of the start. Shards keep a session for 60 s (LIMITS.sessionReturnMs), and the earlier build needs
 * the other half of that to come back.
 */
export const STEP_MS_MAX = 30_000;

/** Milliseconds for a peer that lives: its host may be busy, and its state large. The mount uses other peers meanwhile. */
const PEER_MS_MAX = 300_000;

/** One look at a host that is starting. */
export interface StartLook {
  /** Whether the daemon of each held mount answers. */
  readonly areMountsServed: boolean;
  /** Whether a new keeper has had to start its daemon again. */
  readonly hasMountDaemonEnded: boolean;
  /** The first process that was seen of the peer. */
  readonly peerProcess: 'none' | 'running' | 'ended';
  /** What the peer says, once it answers. */
  readonly peer: { readonly parts: readonly HostPart[]; readonly isReady: boolean } | undefined;
}

/** `reason` is a sentence without its full stop. */
export type StartState =
  { readonly state: 'up' } | { readonly state: 'starting' | 'failed'; readonly reason: string };

/** The verdict on one start. */
export class StartVerdict {
  readonly #needsCluster: boolean;
  #peerAnsweredMs: number | undefined;

  /** Without `needsCluster` the peer need not reach the others: it did not before the upgrade either. */
  constructor(needsCluster: boolean) {
    this.#needsCluster = needsCluster;
  }

  /** `sinceMs` is the time since the start. */
  judge(look: StartLook, sinceMs: number): StartState {
    const { areMountsServed, peerProcess, peer } = look;
    if (peerProcess === 'ended') return failed('its peer has ended');
    const broken = peer?.parts.find(({ state }) => state === 'down' || state === 'restarting');
    if (broken !== undefined)
      return failed(`its ${broken.name} is ${broken.state}: ${broken.error}`);
    if (look.hasMountDaemonEnded) return failed('its mount daemon has ended');
    const unless = (reason: string, endMs: number): StartState =>
      sinceMs > endMs
        ? failed(`${reason} after ${Math.round(sinceMs / 1000)} s`)
        : { state: 'starting', reason };
    if (peer !== undefined) this.#peerAnsweredMs ??= sinceMs;
    if (!areMountsServed) return unless('its mount does not answer', STEP_MS_MAX);
    if (peer === undefined)
      return unless('its peer does not answer', peerProcess === 'none' ? STEP_MS_MAX : PEER_MS_MAX);
    const endMs = (this.#peerAnsweredMs ?? 0) + STEP_MS_MAX;
    const late = peer.parts.find(({ state }) => state !== 'up');
    if (late !== undefined) return unless(`its ${late.name} does not answer`, endMs);
    if (this.#needsCluster && !peer.isReady)
      return unless('its peer does not reach the cluster', endMs);
    return { state: 'up' };
  }
}

function failed(reason: string): StartState {
  return { state: 'failed', reason };
}
