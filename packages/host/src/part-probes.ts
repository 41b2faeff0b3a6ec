/**
 * Asks the mount and the volume driver whether they work. No probe needs the cluster or touches the file system, so none
 * blames a host for a lost quorum, and none can hang in the kernel.
 */
import { daemonAnswers } from '@holdfast/fuse-mount/metrics-socket';
import { HEALTH_CHECK, sendCall } from '@holdfast/volume-driver/front/calls';
import { isMounted, mountedHere } from './mounts/mount-target.ts';

/** Resolves to what is wrong with a part, or to undefined when it works. It gives up when the signal aborts. */
export type PartProbe = (signal: AbortSignal) => Promise<string | undefined>;

/** A mount works when it is mounted at all its paths, and the daemon of that state directory answers. */
export function mountProbe(paths: readonly string[], stateDirectory: string): PartProbe {
  return async (signal) => {
    const mounted = mountedHere();
    const missing = paths.find((path) => !isMounted(path, mounted));
    if (missing !== undefined) return `${missing} is not mounted`;
    return (await daemonAnswers(stateDirectory, signal)) ? undefined : 'its daemon does not answer';
  };
}

/** A volume driver works when it answers at its socket. */
export function driverProbe(socketPath: string): PartProbe {
  return async (signal) => {
    const reply = await sendCall(socketPath, HEALTH_CHECK, signal);
    return reply?.status === 200 ? undefined : 'it does not answer';
  };
}
