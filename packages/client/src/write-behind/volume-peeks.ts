/** Lets other hosts look into the held directories of one volume, while these stay held. */
import { type Operation, placeOf, type SessionNotice } from '@holdfast/protocol';
import { PeekPauses } from './peek-pauses.ts';
import { changesInode } from './steps.ts';
import type { VolumeChangesOptions } from './volume-changes-options.ts';
import type { VolumeHold } from './volume-hold.ts';
import type { VolumeSender } from './volume-sender.ts';

/** Peeks between two changes of a directory. With more, the readers gain more from a cache than the task does from its hold. */
const PEEKS_MAX = 48;

/** What the leader asks before a peek. */
export type PeekNotice = Extract<SessionNotice, { notice: 'peek' }>;

/** The holder's side of a peek. */
export class VolumePeeks {
  readonly #options: VolumeChangesOptions;
  readonly #hold: VolumeHold;
  readonly #sender: VolumeSender;
  readonly #pauses = new PeekPauses();

  constructor(options: VolumeChangesOptions, hold: VolumeHold, sender: VolumeSender) {
    this.#options = options;
    this.#hold = hold;
    this.#sender = sender;
  }

  /** Sends what the other host has to see. False: the directory is used too little here. Throws as VolumeSender.sync. */
  async allow({ volume, directory, ino }: PeekNotice): Promise<boolean> {
    if (!this.#hold.isInUse(directory) || this.#hold.peeked(directory) > PEEKS_MAX) return false;
    // A peek has to show all that a recall would.
    await this.#options.beforeOthersLook?.();
    const steps = this.#options.log.stepsOf(volume);
    const isUnsent = ino === undefined || steps.some((step) => changesInode(step, ino));
    await this.#pauses.during(directory, isUnsent ? this.#sender.sync() : undefined);
    return true;
  }

  /** What a change has to wait for, if anything; see {@link PeekPauses}. */
  pauseFor(operation: Operation): Promise<void> | undefined {
    const place = this.#pauses.isEmpty ? undefined : placeOf(operation);
    const directory = place && this.#hold.known?.directoryWith(place);
    return directory && this.#pauses.endOf(directory);
  }
}
