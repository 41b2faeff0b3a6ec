/** Clears the way for a new keeper. */
import { holderOf, holdsDevice } from '../restart/holder.ts';
import { argumentsOf, isMounted, KeeperError, type KeptMount, pidIn, say } from './kept-mount.ts';
import { hideVolumes, unmountUnserved } from './unmounting.ts';

/** Removes what a killed keeper has left. Throws a KeeperError while any process of an earlier mount lives. */
export async function prepareMount(mount: KeptMount): Promise<void> {
  if (isMounted(mount.mountpoint)) await removeDeadMount(mount);
  refuseBesideDaemon(mount);
  hideVolumes(mount);
}

/** A mount whose keeper and daemon are gone answers ENOTCONN for ever; nothing of it can be saved. */
async function removeDeadMount(mount: KeptMount): Promise<void> {
  const { mountpoint, state } = mount;
  const holder = holderOf(state);
  if (holder !== undefined) {
    const message = `process ${holder.pid} holds ${mountpoint} for an upgrade: 'holdfast run' takes it over`;
    throw new KeeperError('mount.refused', message);
  }
  const daemon = pidIn(mount, 'daemon.pid');
  const owner = [pidIn(mount, 'keeper.pid'), daemon].find((pid) => holdsDevice(pid));
  if (owner !== undefined) {
    const message = `process ${owner} serves ${mountpoint} already: unmount it first`;
    throw new KeeperError('mount.refused', message);
  }
  await say('warn', 'mount.replaced', `unmounting what a killed keeper left at ${mountpoint}`);
  unmountUnserved(mount, daemon);
}

/** A daemon outlives its mount while files are open or changes unsent, and needs its state until then. Throws a KeeperError. */
export function refuseBesideDaemon(mount: KeptMount): void {
  const pid = pidIn(mount, 'daemon.pid');
  // Another process may have that number by now.
  if (pid === undefined || !holdsDevice(pid) || !argumentsOf(pid).includes(mount.state)) return;
  const message = `process ${pid} of an earlier mount at ${mount.mountpoint} has not ended yet: 'holdfast umount' waits for it`;
  throw new KeeperError('mount.refused', message);
}
