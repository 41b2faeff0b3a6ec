/** Where Docker finds the volume driver of `holdfast run`. */

import { join } from 'node:path';
import { claimSocket } from '@holdfast/volume-driver/claim-socket';
import { ENGINE_SOCKET } from '@holdfast/volume-driver/engine-api';
import { DriverFront } from '@holdfast/volume-driver/front';
import { runtimeDirectory } from './mounts/mount-target.ts';

/** Where the engine looks for the driver. */
export const DRIVER_SOCKET = '/run/docker/plugins/holdfast.sock';

/** Where the driver listens while `holdfast run` stands in front of it. */
export function innerDriverSocket(): string {
  return join(runtimeDirectory(), 'driver', 'holdfast.sock');
}

/** Where the driver keeps what it knows. */
export function driverStateDirectory(dataDirectory: string): string {
  return join(dataDirectory, 'volume-driver');
}

/** Answers the engine from now on. PORT_IN_USE when another process does. */
export async function openDriverFront(
  dataDirectory: string,
  onStuck: () => void,
): Promise<DriverFront> {
  await claimSocket(DRIVER_SOCKET);
  const stateDirectory = driverStateDirectory(dataDirectory);
  const front = new DriverFront({
    driverPath: innerDriverSocket(),
    engineSocket: ENGINE_SOCKET,
    stateDirectory,
    onStuck,
  });
  await front.listen(DRIVER_SOCKET);
  return front;
}
