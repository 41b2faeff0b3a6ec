/** What `holdfast volume attach` and `detach` ask of the mount daemon, at its socket: a stalled image answers nothing through the mount. */
import type { ImageStall } from '@holdfast/protocol';
import type { ImageReserve } from './image-reserve.ts';
import type { ImageWatch } from './image-watch.ts';
import type { KnownImages } from './known-images.ts';

/** The commands and their answers. */
export interface ImageCommands {
  /** See {@link ImageWatch.stall}. */
  readonly stall: ImageStall | undefined;
  /** See {@link ImageWatch.abort}. */
  readonly abort: boolean;
  /** Lets the next attach use the reserve of full peers. False while the volume is attached: what has filled them would use it up. */
  readonly reserve: boolean;
}

/** Resolves to the answer of a command for a volume; undefined for an unknown command. */
export type AnswerImageCommand = (command: string, name: string) => Promise<unknown>;

/** Makes the daemon's side. */
export function answeringImageCommands({
  images,
  watch,
  reserve,
}: {
  readonly images: KnownImages;
  readonly watch: ImageWatch;
  readonly reserve: ImageReserve;
}): AnswerImageCommand {
  return async (command, name) => {
    if (command === 'stall') return watch.stall(name);
    if (command === 'abort') return watch.abort(name);
    if (command !== 'reserve') return undefined;
    const isDetached = images.openNamed(name) === undefined;
    if (isDetached) reserve.grant(name);
    return isDetached;
  };
}
