import type { VolumeNumber } from '@holdfast/protocol';

/** Changes of what is in the trash. `since`: NOT_FOUND for a volume that was removed in this revision or later (late-changes.ts). */
export type TrashChange =
  /**
   * As a forced `begin-remove` and then `restore-trash`, but the volume is never in the trash, where it could be deleted. EEXIST when
   * another volume is called `to`, CONFLICT while it is being removed.
   */
  | {
      readonly op: 'begin-rename';
      readonly name: string;
      readonly to: string;
      /** It is to go on under the new name: it keeps its schedules, and notes the old name. Since feature level 4. */
      readonly staysInUse?: boolean;
      readonly since?: number;
    }
  /** The shard has made the volume unreachable: it is in the trash, and its name is free again. */
  | {
      readonly op: 'volume-trashed';
      readonly volume: VolumeNumber;
      /** Of the removal: without effect when it is over. */
      readonly revision: number;
      readonly snapshots: number;
      /** ISO 8601: when it is to be deleted for good. */
      readonly until: string;
    }
  /** How much the volume takes. */
  | { readonly op: 'measure-trash'; readonly volume: VolumeNumber; readonly bytes: number }
  /**
   * Takes a volume out of the trash, under this name: it is 'creating' until its shard has it back. EEXIST when
   * another volume has the name, NOT_FOUND when it is not in the trash (any more).
   */
  | {
      readonly op: 'restore-trash';
      readonly volume: VolumeNumber;
      readonly name: string;
      readonly since?: number;
    }
  /**
   * Begins to delete a volume of the trash for good; `isDue`: only when its time is over. NOT_FOUND; EBUSY while
   * it has clones, in the trash or not, below feature level 4.
   */
  | {
      readonly op: 'delete-trash';
      readonly volume: VolumeNumber;
      readonly isDue: boolean;
      readonly since?: number;
    };
