export { ahead } from './ahead.ts';
export { ChangedSource, type TreeChange } from './changed-source.ts';
export type { CopyPlace, CopyTarget } from './copy-place.ts';
export type { CopySource, OnFilled } from './copy-source.ts';
export { copyEntry, copyTree } from './copy-tree.ts';
export { DirectoryCopyPlace } from './directory-copy-place.ts';
export { DirectorySink } from './directory-sink.ts';
export { type CacheTrust, DirectorySource, isPathGone } from './directory-source.ts';
export { DrySink } from './dry-sink.ts';
export { type ByteRange, isSafeName, pathBelow, type TreeEntry, type Xattr } from './entry.ts';
export { Ext4Change } from './ext4/ext4-change.ts';
export { Ext4Image } from './ext4/ext4-image.ts';
export { Ext4Source } from './ext4/ext4-source.ts';
export { isWithin, mountOf, ownMounts } from './mount-points.ts';
export { bytesOf, withDirectory } from './open-directory.ts';
export type { ChangeList } from './passes/change-list.ts';
export {
  type ComparedTrees,
  compareTrees,
  type TreeComparison,
  type TreeDifference,
} from './passes/compare-trees.ts';
export { StampList, stampOf } from './passes/stamps.ts';
export type {
  AttributeProblem,
  Present,
  SinkDirectory,
  SinkEntry,
  SinkFile,
  TreeSink,
} from './sink.ts';
export type { SearchableSource, SourceEntry, SourceFile, TreeSource } from './source.ts';
export { StageFiles } from './stage-files.ts';
export { isReservedName } from './stage-names.ts';
export { syncFileSystem } from './system-calls.ts';
export {
  COPY_LIMITS,
  type CopyCounts,
  noneCopied,
  type Overwrite,
  TreeCopier,
  type TreeCopyOptions,
} from './tree-copier.ts';
export { VolumeCopyPlace } from './volume-copy-place.ts';
export type { ReadableFileSystem } from './volume-read.ts';
export { VolumeSink, type VolumeSinkOptions } from './volume-sink.ts';
export { VolumeSource } from './volume-source.ts';
export { isBeingFilled, VolumeStage } from './volume-stage.ts';
export { isBare, VolumeWriter } from './volume-writer.ts';
export { WalkListings } from './walk-listings.ts';
