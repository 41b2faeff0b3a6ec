/** Turns a CreateVolume into the policy of a volume, and compares that with one that exists. */
import {
  IMAGE_BYTES_MAX,
  IMAGE_BYTES_MIN,
  POLICY_FIELDS,
  POLICY_KEYS,
  policyField,
  type VolumePolicy,
  valueText,
} from '@holdfast/protocol';
import { parseOptions, writtenPolicy } from '@holdfast/volume-options';
import { meaningOf, whyUnsupported } from '../capabilities.ts';
import type { CapacityRange, CreateVolumeRequest, CsiParameters } from '../protocol/messages.ts';
import { CsiRefusal } from '../protocol/status-codes.ts';

/** Milliseconds. A volume without any time in the trash cannot be renamed. */
export const TRASH_MS_MIN = POLICY_FIELDS.trashMs.range[0];

/** The parameters that somebody has written, without those that Kubernetes adds. */
export function ownParameters(parameters: CsiParameters): [string, string][] {
  return Object.entries(parameters).filter(([name]) => !name.startsWith('csi.storage.k8s.io/'));
}

/** Parameters are the options of `-o`. Throws BAD_REQUEST. */
export function policyOfParameters(parameters: CsiParameters): Partial<VolumePolicy> {
  const policy = writtenPolicy(parseOptions(ownParameters(parameters)));
  return policy.trashMs === 0 ? { ...policy, trashMs: TRASH_MS_MIN } : policy;
}

/** What the request says of the volume. Throws BAD_REQUEST, INVALID_ARGUMENT and OUT_OF_RANGE. */
export function wantedPolicy(request: CreateVolumeRequest): Partial<VolumePolicy> {
  const { volumeCapabilities, capacityRange } = request;
  const asked = policyOfParameters(request.parameters);
  for (const capability of volumeCapabilities) {
    const reason = whyUnsupported(capability, asked);
    if (reason !== undefined) throw new CsiRefusal('INVALID_ARGUMENT', reason);
  }
  const isShared = volumeCapabilities.some((capability) => meaningOf(capability)?.isShared);
  let quotaBytes = capacityRange === null ? 0 : bytesIn(capacityRange);
  if (asked.type === 'block' && quotaBytes > 0 && quotaBytes < IMAGE_BYTES_MIN) {
    quotaBytes = IMAGE_BYTES_MIN;
    if (!fitsRange(quotaBytes, capacityRange))
      throw new CsiRefusal('OUT_OF_RANGE', `a block volume has at least ${quotaBytes} bytes`);
  }
  refuseTooLarge(asked, quotaBytes);
  // A class serves claims of all modes, so its access=many only allows sharing.
  return { ...asked, access: isShared ? 'many' : 'single', ...(quotaBytes > 0 && { quotaBytes }) };
}

/** Throws OUT_OF_RANGE for a size that a volume of that type cannot have. */
export function refuseTooLarge({ type }: Partial<VolumePolicy>, bytes: number): void {
  if (type === 'block' && bytes > IMAGE_BYTES_MAX)
    throw new CsiRefusal('OUT_OF_RANGE', `a block volume has at most ${IMAGE_BYTES_MAX} bytes`);
}

/** The least size in the range, or its limit if it has only that; 0 without either. Throws INVALID_ARGUMENT and OUT_OF_RANGE. */
export function bytesIn({ requiredBytes, limitBytes }: CapacityRange): number {
  if (requiredBytes < 0 || limitBytes < 0 || (limitBytes > 0 && limitBytes < requiredBytes))
    throw new CsiRefusal(
      'INVALID_ARGUMENT',
      `no size is at least ${requiredBytes} and at most ${limitBytes} bytes`,
    );
  const [bytes, most] = [requiredBytes || limitBytes, POLICY_FIELDS.quotaBytes.range[1]];
  if (bytes > most) throw new CsiRefusal('OUT_OF_RANGE', `a volume has at most ${most} bytes`);
  return bytes;
}

/** Whether a volume of this size will do. The size 0 is no limit. */
export function fitsRange(quotaBytes: number, range: CapacityRange | null): boolean {
  const bytes = quotaBytes || Number.POSITIVE_INFINITY;
  return bytes >= (range?.requiredBytes ?? 0) && bytes <= (range?.limitBytes || bytes);
}

/** The first option but the size in which a policy is not as asked, as half a sentence; undefined when there is none. */
export function differenceOf(
  asked: Partial<VolumePolicy>,
  present: VolumePolicy,
): string | undefined {
  for (const key of POLICY_KEYS) {
    if (key === 'quotaBytes' || asked[key] === undefined) continue;
    const [is, wanted] = [valueText(key, present[key]), valueText(key, asked[key])];
    if (is !== wanted) return `${policyField(key).option} is ${is}, not ${wanted}`;
  }
  return undefined;
}
