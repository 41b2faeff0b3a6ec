import type { PeerConfig } from './config.ts';
import type { PeerSurroundings, RunningPeer } from './daemon.ts';

/** See startPeer of daemon.ts, which is loaded here: who founds or joins a cluster does without it. */
export async function startPeer(
  config: PeerConfig,
  surroundings?: PeerSurroundings,
): Promise<RunningPeer> {
  const daemon = await import('./daemon.ts');
  return daemon.startPeer(config, surroundings);
}
