/** Writes block volumes back before a snapshot, on a host where no driver freezes them. */
import { join } from 'node:path';
import type { ClusterClient } from '@holdfast/client';
import { levelOf } from '@holdfast/protocol';
import type { Workers } from '@holdfast/runtime';
import type { KnownImages } from './known-images.ts';
import { syncImage } from './sync-images.ts';

/** Milliseconds until the next look while no image is open, or after a failure. */
const AGAIN_MS = 500;
/** For an answer of the leader, which may wait 4 s for news. */
const ANSWER_MS = 6_000;

/** What {@link startFlushing} works with. */
interface FlusherParts {
  readonly mountpoint: string;
  readonly images: Pick<KnownImages, 'open'>;
  readonly client: Pick<ClusterClient, 'cluster' | 'volumes'>;
  readonly workers: Workers;
}

/** Works until the process ends. It does not freeze, because a mount daemon that died meanwhile could not thaw. */
export function startFlushing({ mountpoint, images, client, workers }: FlusherParts): void {
  /** By the id of the request: whether it is done. */
  let flushes = new Map<string, { isDone: boolean }>();
  let news = new AbortController();
  const flush = (name: string | undefined) => {
    const state = { isDone: false };
    if (name !== undefined)
      void syncImage(join(mountpoint, name)).then((isDone) => {
        state.isDone = isDone;
        news.abort();
      });
    return state;
  };
  const poll = async (): Promise<number> => {
    const open = images.open();
    if (open.size === 0 || levelOf(client.cluster.map) < 4) return AGAIN_MS;
    const known = [...flushes.keys()];
    const met = known.filter((id) => flushes.get(id)?.isDone);
    const { name: host } = client.cluster.identity;
    const report = { host, volumes: [...open.keys()], known, met, onlyFlushes: true };
    const signal = AbortSignal.any([news.signal, AbortSignal.timeout(ANSWER_MS)]);
    const { requests } = await client.volumes.pollImages(report, signal);
    flushes = new Map(
      requests.map(({ id, volume }) => [id, flushes.get(id) ?? flush(open.get(volume))]),
    );
    return 0;
  };
  workers
    .add('image-flushes', AGAIN_MS, () => {
      news = new AbortController();
      return poll().catch(() => (news.signal.aborted ? 0 : AGAIN_MS));
    })
    .start();
}
