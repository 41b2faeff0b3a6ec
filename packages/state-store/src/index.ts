export { EnospcRetry, hadNoSpace, WRITE_BACK_FREE_BYTES } from './enospc-retry.ts';
export { packFrames, unpackFrames } from './frames.ts';
export { LevelState } from './level-state.ts';
export { LevelStore, type LevelStoreOptions } from './level-store.ts';
export { SecondCopy } from './second-copy.ts';
export { type DigestValue, StateDigest, sameDigest } from './state-digest.ts';
export { type Pair, packPairs } from './state-stream.ts';
