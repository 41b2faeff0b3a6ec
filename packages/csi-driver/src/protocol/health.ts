/** The two forms in which a volume's health is told. An orchestrator asks for the one of its version of CSI. */
import type { VolumeHealthEntry } from './messages.ts';

/** The VolumeCondition, which CSI 1.13 has removed. */
export function conditionOf(trouble: VolumeHealthEntry | undefined): object {
  return {
    abnormal: trouble !== undefined,
    message: trouble?.message ?? 'the volume is available',
  };
}

/** The VolumeHealth that has taken its place. */
export function healthOf(volumeId: string, trouble: VolumeHealthEntry | undefined): object {
  return { volumeId, healthStatuses: trouble === undefined ? [] : [trouble] };
}
