/** Each gRPC call carries the highest feature level that its caller supports. */
import { Metadata } from '@grpc/grpc-js';
import { checkCallerLevel, FEATURE_LEVEL } from '@holdfast/protocol';

const LEVEL_KEY = 'holdfast-level';

/** To be sent with each call. */
export function callerVersion(supported = FEATURE_LEVEL): Metadata {
  const metadata = new Metadata();
  metadata.set(LEVEL_KEY, String(supported));
  return metadata;
}

/** Throws OTHER_VERSION, in words for the caller, if it does not support the cluster's feature level. */
export function checkCallerVersion(
  { metadata }: { readonly metadata: Metadata },
  level: number,
): void {
  checkCallerLevel(Number(metadata.get(LEVEL_KEY)[0] ?? 0), level);
}
