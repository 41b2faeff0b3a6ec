import type { FileSystem, NodeAnswer } from '@holdfast/protocol';
import type { Invalidator } from '../dentries/invalidate.ts';
import type { OpenHandles } from '../inodes/handles.ts';
import type { MovedDirectories } from '../quirks/moved-directories.ts';

/** What the handlers know of the kernel, as far as replays need it: see MountState. */
export interface KernelState {
  readonly fileSystem: Pick<FileSystem, 'getAttributes' | 'isCached' | 'delegationEpochOf'>;
  readonly handles: Pick<OpenHandles, 'inodes' | 'generation'>;
  readonly invalidator: Pick<Invalidator, 'invalidate'>;
  readonly movedDirectories: MovedDirectories;
  /** `kept` of the handlers. */
  readonly kept: (answer: NodeAnswer) => NodeAnswer;
}
