/** Checks that this host can attach block volumes. */
import { describeFailure } from '@holdfast/protocol';
import { type Finding, warning } from './finding.ts';

const CHECK = 'block volumes';

/** Never fails: file volumes work without. */
export async function checkBlockVolumes(): Promise<Finding> {
  const [{ checkLoopDevices }, { commandOf }] = await Promise.all([
    import('@holdfast/attachment/image/loop-device'),
    import('@holdfast/attachment/programs'),
  ]);
  try {
    for (const program of ['mkfs.ext4', 'e2fsck']) commandOf(program);
    await checkLoopDevices();
    return { check: CHECK, ok: true, message: 'loop devices and e2fsprogs are there' };
  } catch (error) {
    return warning(CHECK, describeFailure(error));
  }
}
