/** Finds a path to the engine's socket that is still good when the engine has restarted under a running container. */
import { statSync } from 'node:fs';
import { mountedHere } from '@holdfast/host/mounts/mount-target';
import { ENGINE_SOCKET } from '@holdfast/volume-driver/engine-api';

/**
 * A socket that is bound into a container stays the old engine's, which matters with Docker's `live-restore`. The root of the
 * host's first process has the new one. To be called when the container starts: only then can it tell that both are the same.
 */
export function lastingEngineSocket(): string {
  if (!mountedHere().some(({ path }) => path === ENGINE_SOCKET)) return ENGINE_SOCKET;
  const onHost = `/proc/1/root${ENGINE_SOCKET}`;
  try {
    const [bound, other] = [statSync(ENGINE_SOCKET), statSync(onHost)];
    return bound.dev === other.dev && bound.ino === other.ino ? onHost : ENGINE_SOCKET;
  } catch {
    return ENGINE_SOCKET; // the container may not look there
  }
}
