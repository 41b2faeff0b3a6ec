/** What the status says of one volume. */
import { useLive } from '../api/live.ts';

/** The reasons that are about the volume or concern it, the worst first. */
export function useReasonsOf(volume: string) {
  return useLive('/v1/status').data?.reasons.filter(
    ({ subject, volumes = [] }) =>
      (subject.kind === 'volume' && subject.name === volume) || volumes.includes(volume),
  );
}
