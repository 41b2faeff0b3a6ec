/** Answers the calls that add and drain this peer's disks. */
import type { DiskSet } from '@holdfast/chunk-store';
import { HoldfastError, levelOf, type PeerNumber } from '@holdfast/protocol';
import type { MapCache } from '@holdfast/shard/system/map-cache';
import { listedPath, pathForDisk } from '../space/disk-path.ts';
import type { HostEncryption } from '../space/host-encryption.ts';
import { currentMap } from './cluster.ts';
import type { HandlersOf } from './handlers.ts';

/** What {@link diskHandlers} works with. */
export interface DiskCallParts {
  readonly self: PeerNumber;
  readonly store: Pick<DiskSet, 'disks' | 'report'>;
  readonly map: Pick<MapCache, 'current' | 'peer'>;
  readonly encryption: Pick<HostEncryption, 'refusePlain'>;
}

/** See DISK_CALLS. */
export function diskHandlers({ self, store, map, encryption }: DiskCallParts): HandlersOf<'disks'> {
  return {
    list: () => ({ disks: store.report() }),
    add: async (disk) => {
      if (levelOf(currentMap(map)) < 2) {
        throw new HoldfastError(
          'CONFLICT',
          "several disks need feature level 2; finish the upgrade with 'holdfast cluster upgrade'",
        );
      }
      const own = map.peer(self);
      if (own?.isWitness === true) {
        throw new HoldfastError(
          'CONFLICT',
          `${own.name} is a witness and keeps no file data; add the disk to one of the other hosts`,
        );
      }
      const path = await pathForDisk(disk.path, store.report());
      // No key comes through the API: a command would run as root for whoever may call it.
      const check = async (segments: string): Promise<void> => encryption.refusePlain(segments);
      return store.disks.add({ ...disk, path }, check).catch((cause: unknown) => {
        if (cause instanceof HoldfastError) throw cause;
        const text = `cannot use ${path}: ${(cause as Error).message}; the peer must be able to write there`;
        throw new HoldfastError('BAD_REQUEST', text, { cause });
      });
    },
    drain: async (disk) => {
      const path = await listedPath(disk.path, store.report());
      await (disk.force ? store.disks.forget(path) : store.disks.drain(path));
      return { path };
    },
  };
}
