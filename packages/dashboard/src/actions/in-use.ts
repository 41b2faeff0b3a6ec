import type { Shapes } from '../api/client.ts';
import { useLive } from '../api/live.ts';
import { holdfast } from '../parts/texts.ts';

/** Names a volume that containers use, and what to do about it, as an obstacle. Undefined if none of them is in use. */
export function useInUse(volumes: readonly Shapes['Volume'][]): string | undefined {
  const nodes = useLive('/v1/status').data?.nodes ?? [];
  const used = volumes.find(({ attachedTo }) => attachedTo.length > 0);
  if (used === undefined) return undefined;
  const { name, attachedTo } = used;
  const down = nodes.find(
    (one) => ['down', 'out'].includes(one.state) && attachedTo.includes(one.name),
  )?.name;
  if (down === undefined)
    return `volume '${name}' is in use on ${attachedTo.join(', ')}; stop what uses it first`;
  const release = holdfast('volume', 'release', name, '--from', down);
  return `volume '${name}' is in use on ${down}, which is down; if its containers have ended, run '${release}'`;
}
