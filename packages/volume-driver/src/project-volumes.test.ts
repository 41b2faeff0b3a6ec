import { expect, it } from 'vitest';
import { projectsByVolume, usesInSwarm, usesOnHost } from './project-volumes.ts';

/** An engine with these answers, by their paths. */
function engineWith(answers: Readonly<Record<string, unknown>>) {
  return { call: async (_method: string, path: string) => answers[path] };
}

const ofProject = (name: string) => ({ 'com.docker.compose.project': name });

it('finds the volumes that a project has made or may write to', async () => {
  const mount = (Name: string, RW = true) => ({ Name, Driver: 'holdfast', RW });
  const engine = engineWith({
    '/containers/json?all=1': [
      { Labels: ofProject('shop'), Mounts: [mount('shop_site', false), mount('uploads'), {}] },
      { Labels: ofProject('backup'), Mounts: [mount('shop_db', false)] },
      { Labels: { 'com.docker.stack.namespace': 'blog' }, Mounts: [mount('uploads')] },
      { Labels: ofProject('no name'), Mounts: [mount('odd')] },
      { Labels: null, Mounts: [mount('other')] },
    ],
    '/volumes': { Volumes: [{ Name: 'shop_db', Driver: 'holdfast', Labels: ofProject('shop') }] },
  });
  expect(Object.fromEntries(projectsByVolume(await usesOnHost(engine)))).toEqual({
    shop_db: ['shop'],
    shop_site: ['shop'],
    uploads: ['shop', 'blog'],
  });
});

it("finds the named volumes of a stack's services", async () => {
  const serviceWith = (...Mounts: object[]) => ({
    Spec: {
      Labels: { 'com.docker.stack.namespace': 'shop' },
      TaskTemplate: { ContainerSpec: { Mounts } },
    },
  });
  const ofDriver = { Type: 'volume', VolumeOptions: { DriverConfig: { Name: 'holdfast' } } };
  const engine = engineWith({
    '/services': [
      serviceWith({ ...ofDriver, Source: 'shop_db' }, { Type: 'bind', Source: '/etc' }),
      serviceWith({ Type: 'volume', Source: 'site' }, { Type: 'volume' }),
      { Spec: { TaskTemplate: {} } },
    ],
  });
  expect(await usesInSwarm(engine)).toEqual([
    { volume: 'shop_db', project: 'shop', driver: 'holdfast' },
    { volume: 'site', project: 'shop', driver: undefined },
  ]);
});
