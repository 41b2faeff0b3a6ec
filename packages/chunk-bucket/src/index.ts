export {
  ChunkBucket,
  type ChunkBucketOptions,
  type KeptChunk,
  storeOfBucket,
} from './chunk-bucket.ts';
