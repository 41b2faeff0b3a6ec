/** Mounts an image for this process alone: fsopen(2), fsconfig(2) and fsmount(2). */
import { close, closeSync } from 'node:fs';
import { promisify } from 'node:util';
import { mountCall } from '@holdfast/linux/mounts';
import { HoldfastError } from '@holdfast/protocol';
import { checkAndGrow, type ImagePolicy, MOUNT_OPTIONS, makeFolder, makeImage } from './image.ts';
import { LoopDevice } from './loop-device.ts';

/** These have the same numbers on all architectures. */
const CALL = { fsopen: 430, fsconfig: 431, fsmount: 432 } as const;
const FSCONFIG = { flag: 0, text: 1, create: 6 } as const;
const CLOSE_ON_EXEC = 1;
/** MOUNT_ATTR_NOSUID, MOUNT_ATTR_NODEV and MOUNT_ATTR_NOEXEC. */
const HARMLESS = 2 | 4 | 8;

/** It is unmounted when it is disposed of and no file of it is open. */
export interface PrivateMount extends AsyncDisposable {
  /** The folder with the volume's files. The path means something only in this process. */
  readonly folder: string;
}

/**
 * Mounts an image that no volume uses yet, and makes it if it is missing. The mount is in no namespace, so a killed process leaves
 * neither it nor its loop device. Throws EBUSY while another private mount has the image, on whichever host, and as `mountImage`.
 */
export async function mountPrivately(path: string, policy: ImagePolicy): Promise<PrivateMount> {
  const isNew = await makeImage(path, policy.quotaBytes);
  await using device = await LoopDevice.open(path, { isExclusive: true });
  const onNotGrown = (error: unknown): never => {
    throw error;
  };
  if (!isNew)
    await checkAndGrow({ path, device: device.path }, policy, {
      mayGrowMounted: false,
      onNotGrown,
    });
  const context = await call(CALL.fsopen, 'ext4', CLOSE_ON_EXEC);
  const mount = await mountWith(context, device.path).finally(() => closeSync(context));
  const unmount = (): Promise<void> => promisify(close)(mount);
  try {
    const folder = await makeFolder(`/proc/self/fd/${mount}`, policy);
    return { folder, [Symbol.asyncDispose]: unmount };
  } catch (error) {
    await unmount();
    throw error;
  }
}

async function mountWith(context: number, device: string): Promise<number> {
  for (const option of [`source=${device}`, ...MOUNT_OPTIONS.split(',')]) {
    const [key = '', value] = option.split('=');
    const kind = value === undefined ? FSCONFIG.flag : FSCONFIG.text;
    await call(CALL.fsconfig, context, kind, key, value ?? 0);
  }
  await call(CALL.fsconfig, context, FSCONFIG.create);
  return call(CALL.fsmount, context, CLOSE_ON_EXEC, HARMLESS);
}

async function call(number: number, ...args: readonly (number | string)[]): Promise<number> {
  const result = await mountCall(number, ...args);
  if (result >= 0) return result;
  throw new HoldfastError('CONFLICT', `the kernel does not mount the image (errno ${-result})`);
}
