/** Where Docker finds the volume driver of `holdfast run`. */

import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { DATA_NAMES } from '@holdfast/data-directory/names';
import { claimSocket } from '@holdfast/runtime/claim-socket';
import type { WatchedDriver } from '@holdfast/volume-driver/driver-watch';
import { DriverFront } from '@holdfast/volume-driver/front';
import { CreateCheck } from '@holdfast/volume-driver/front/create-check';
import { LastingSocket } from '@holdfast/volume-driver/lasting-socket';
import { SocketName, type SocketPaths } from '@holdfast/volume-driver/socket-name';
import { runtimeDirectory } from './mounts/mount-target.ts';

/** Where the engine looks for the driver. */
export const DRIVER_SOCKET = '/run/docker/plugins/holdfast.sock';

/**
 * Where the driver of `holdfast run` counts which containers use which volume, and has a copy of the list of volumes. Like the
 * containers, it outlives the data disk and Holdfast's own container, but not a boot.
 */
export const DRIVER_RUNTIME = '/run/docker/plugins/holdfast.d';

/** The engine takes a folder for a plugin only when it has a socket of the folder's name. */
const SOCKETS: SocketPaths = {
  name: DRIVER_SOCKET,
  lasting: join(DRIVER_RUNTIME, 'lasting'),
  front: join(DRIVER_RUNTIME, 'front'),
};

/** There until the host boots: the engine may know the driver, also when the data directory has been lost since. */
const SERVED = join(DRIVER_RUNTIME, 'served');

/** One that the engine may be talking to. */
export interface OpenSocket {
  close(): void;
}

/** Where the driver listens while `holdfast run` stands in front of it. */
export function innerDriverSocket(): string {
  return join(runtimeDirectory(), 'driver', 'holdfast.sock');
}

/** Where the driver keeps what it knows. */
export function driverStateDirectory(dataDirectory: string): string {
  return join(dataDirectory, DATA_NAMES.volumeDriver);
}

/** Answers the engine from now on. PORT_IN_USE when another process does. */
export async function openDriverFront(
  dataDirectory: string,
  engineSocket: string,
  driver: WatchedDriver,
): Promise<OpenSocket> {
  await claimSocket(SOCKETS.front);
  const stateDirectory = driverStateDirectory(dataDirectory);
  const front = new DriverFront({
    driverPath: innerDriverSocket(),
    engineSocket,
    stateDirectories: [DRIVER_RUNTIME, stateDirectory],
    driver,
  });
  writeFileSync(SERVED, '');
  await front.listen(SOCKETS.front);
  const name = new SocketName(SOCKETS, 'front');
  const socket = named(front, name);
  try {
    await name.take();
  } catch (error) {
    socket.close();
    throw error;
  }
  name.keep();
  return socket;
}

/** Stands between the engine and `holdfast run`, from when that has first had a driver. PORT_IN_USE when another one does. */
export async function openLastingSocket(dataDirectory: string): Promise<OpenSocket> {
  await claimSocket(SOCKETS.lasting);
  const stateDirectory = driverStateDirectory(dataDirectory);
  const lasting = new LastingSocket(SOCKETS.front, [DRIVER_RUNTIME, stateDirectory]);
  await lasting.listen(SOCKETS.lasting);
  const name = new SocketName(SOCKETS, 'lasting');
  // On a host that is just joining, the engine is to wait for the driver's first start.
  name.keep(() => existsSync(stateDirectory) || existsSync(SERVED));
  return named(lasting, name);
}

/** Answers an engine that was told to ask here before each call. No other finds it. PORT_IN_USE when another process does. */
export async function openCreateCheck(): Promise<OpenSocket> {
  const path = join(DRIVER_RUNTIME, 'options');
  await claimSocket(path);
  const check = new CreateCheck(SOCKETS.front);
  await check.listen(path);
  return check;
}

function named(socket: OpenSocket, name: SocketName): OpenSocket {
  return {
    close() {
      name.giveUp();
      socket.close();
    },
  };
}
