/** What Docker can be told without the volume driver. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';

/** The file of the driver's state directory in which it notes the volumes that it knows. */
export const CATALOGUE_FILE = 'volumes.json';

/** Part of the error of a failed Mount. The engine keeps it in its record of the container, where it is found again. */
export const STARTED_LATER =
  'a container with a restart policy is started again as soon as this works';

/** The call by which a container gets its volume. */
export const MOUNT = '/VolumeDriver.Mount';
/** The call by which it gives it back. */
export const UNMOUNT = '/VolumeDriver.Unmount';
/** The first call of an engine. */
export const ACTIVATE = '/Plugin.Activate';

/** The answer to a call of the plugin protocol; undefined when only the driver can give it. */
export function localAnswer(
  stateDirectories: readonly string[],
  path: string,
  body: string,
): object | undefined {
  switch (path) {
    case ACTIVATE:
      return { Implements: ['VolumeDriver'] };
    case '/VolumeDriver.Capabilities':
      return { Capabilities: { Scope: 'global' } };
    case '/VolumeDriver.Path':
      return { Mountpoint: '' };
    case '/VolumeDriver.List':
      return { Volumes: knownVolumes(stateDirectories) };
    case '/VolumeDriver.Get': {
      // Never "no such volume": it may be new, and Docker would make an empty local one of that name.
      const name = nameIn(body);
      const Volume = knownVolumes(stateDirectories).find(({ Name }) => Name === name);
      return Volume && { Volume };
    }
    default:
      return undefined;
  }
}

/** The answer when the driver has been away for too long. */
export function refusal(path: string): object {
  return failure(path, 'the volume driver has not started on this host yet');
}

/** The answer to an engine that boots, when the driver has none yet. */
export function refusalAtBoot(path: string): object {
  return failure(path, 'Docker has started before the volume was ready on this host');
}

/** The answer when all of `holdfast run` is away. */
export function refusalWhileStopped(path: string): object {
  const remedy =
    "start it ('systemctl start holdfast', or 'docker start holdfast'), or try again in a few seconds if it is starting; if it runs, see what 'holdfast status' says";
  return failure(path, 'Holdfast is stopped or paused on this host', remedy);
}

function failure(
  path: string,
  cause: string,
  remedy = "try again in a few seconds, or see what 'holdfast status' says",
): object {
  const later = path === MOUNT ? `; ${STARTED_LATER}` : '';
  return { Err: `holdfast: ${cause}: ${remedy}${later}` };
}

function knownVolumes(stateDirectories: readonly string[]): { Name: string }[] {
  const Status = { driver: 'does not answer at the moment: as last known' };
  for (const directory of stateDirectories) {
    try {
      const text = readFileSync(join(directory, CATALOGUE_FILE), 'utf8');
      const { content } = JSON.parse(text) as { content: { name: string; createdAt: string }[] };
      return content.map(({ name, createdAt }) => ({ Name: name, CreatedAt: createdAt, Status }));
    } catch {
      // The driver has noted none there, or will set the damaged file aside.
    }
  }
  return [];
}

function nameIn(body: string): unknown {
  try {
    return (JSON.parse(body) as { Name?: unknown }).Name;
  } catch {
    return undefined; // the driver says what is wrong with it
  }
}
