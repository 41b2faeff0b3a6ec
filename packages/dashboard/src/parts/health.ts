/** The words and colours for the health of the cluster and the state of a host. */
import { CircleCheck, CircleHelp, OctagonAlert, TriangleAlert } from 'lucide-react';
import type { Shapes } from '../api/client.ts';
import { useIsStale, useLive } from '../api/live.ts';
import type { Tone } from './marks.tsx';

/** By the health that the status names. */
export const HEALTH = {
  ok: { word: 'Healthy', tone: 'ok', icon: CircleCheck },
  warning: { word: 'Warning', tone: 'warning', icon: TriangleAlert },
  error: { word: 'Error', tone: 'error', icon: OctagonAlert },
  unknown: { word: 'Unknown', tone: 'neutral', icon: CircleHelp },
} as const;

type HostState = Shapes['NodeStatus']['state'] | 'slow';

/** A host that is overloaded is not called down. */
export function shownState({ state, isSlow }: Shapes['NodeStatus']): HostState {
  return isSlow && state !== 'draining' && state !== 'out' ? 'slow' : state;
}

/** By the state of a host. */
export const HOST_TONES: Readonly<Record<HostState, Tone>> = {
  up: 'ok',
  draining: 'warning',
  slow: 'warning',
  down: 'error',
  unreachable: 'error',
  out: 'neutral',
};

/** The health now. That of an old status is unknown, so a page that has lost its host never stays green. */
export function useHealth(): (typeof HEALTH)[keyof typeof HEALTH] {
  const health = useLive('/v1/status').data?.health ?? 'unknown';
  return HEALTH[useIsStale() ? 'unknown' : health];
}
