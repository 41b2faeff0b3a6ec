import { once } from 'node:events';
import { mkdtempDisposable } from 'node:fs/promises';
import { createServer } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { EngineApi } from './engine-api.ts';
import { volumesOfProject } from './project-volumes.ts';

const serviceWith = (...Mounts: object[]) => ({
  Spec: { TaskTemplate: { ContainerSpec: { Mounts } } },
});
const ofDriver = (Name: string) => ({ Type: 'volume', VolumeOptions: { DriverConfig: { Name } } });
const SERVICES = [
  serviceWith({ ...ofDriver('holdfast'), Source: 'shop_db' }, { Type: 'bind', Source: '/etc' }),
  serviceWith({ Type: 'volume', Source: 'site' }, { ...ofDriver('local'), Source: 'cache' }),
  serviceWith({ Type: 'volume' }),
  { Spec: { TaskTemplate: { ContainerSpec: {} } } },
];

it("finds the named volumes of a stack's services, but for local ones", async () => {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'holdfast-test-'));
  const socket = join(folder.path, 'engine.sock');
  await using server = createServer(({ url = '' }, response) => {
    const isOfShop =
      decodeURIComponent(url) === '/services?filters={"label":["com.docker.stack.namespace=shop"]}';
    response.end(JSON.stringify(isOfShop ? SERVICES : []));
  }).listen(socket);
  await once(server, 'listening');
  const engine = new EngineApi(socket);
  expect(await volumesOfProject(engine, 'stack', 'shop')).toEqual(['shop_db', 'site']);
  expect(await volumesOfProject(engine, 'stack', 'other')).toBeUndefined();
});
