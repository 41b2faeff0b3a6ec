import type { EngineApi } from '@holdfast/volume-driver/engine-api';
import { expect, it } from 'vitest';
import { MOUNTS_PATH } from '../container/holdfast-container.ts';
import { isUpgradeUnfinished, upgradeContainer } from './container-upgrade.ts';

/** An engine with one container 'holdfast-next', which refuses every change. */
function engineWith(Status: string, Destination: string): EngineApi {
  const Mounts = [{ Type: 'bind', Destination }];
  const call = async (method: string, path: string): Promise<unknown> => {
    if (path.startsWith('/containers/json')) return [];
    if (`${method} ${path}` !== 'GET /containers/holdfast-next/json') throw new Error(path);
    return { Image: 'sha256:1', State: { Status }, Config: { Image: 'image' }, Mounts };
  };
  return { call } as EngineApi;
}

it('goes on with the container that a killed upgrade has made', async () => {
  expect(await isUpgradeUnfinished(engineWith('created', MOUNTS_PATH))).toBe(true);
});

it.each([
  ['exited', MOUNTS_PATH],
  ['created', '/data'],
])("leaves somebody's own container of that name alone: %s, with %s", async (status, path) => {
  const api = engineWith(status, path);
  expect(await isUpgradeUnfinished(api)).toBe(false);
  await expect(upgradeContainer(api, {}, () => {})).rejects.toThrow(/docker rename/);
});
