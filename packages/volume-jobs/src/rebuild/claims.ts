/** Tells which PersistentVolumeClaim of Kubernetes a volume serves. */
import { keptNameOf, type VolumeRecord } from '@holdfast/protocol';

/** The CSI driver's NAMESPACE.CLAIM-DIGITS, unless that was too long. A namespace has no point. */
const NAME_OF_CLAIM = /^([a-z\d-]+)\.([a-z\d.-]+)-[\da-f]{8}$/;

type Numbered = { readonly name: string; readonly number: number };

/** Whether the volume has its {@link keptNameOf}. */
export function isKept({ name, number }: Numbered): boolean {
  return name.endsWith(keptNameOf({ name: '', number }));
}

/** NAMESPACE/NAME as the cluster has noted it; undefined once the claim is known to be deleted. */
export function notedClaim(
  volume: Numbered & Pick<VolumeRecord, 'kubernetesClaim'>,
): string | undefined {
  return isKept(volume) ? undefined : volume.kubernetesClaim?.name;
}

/** The same by a volume's name alone, for one that was made before feature level 3, or after the settings were saved. */
export function claimInName(volume: string): string | undefined {
  const [, namespace, name] = NAME_OF_CLAIM.exec(volume) ?? [];
  return namespace && `${namespace}/${name}`;
}
