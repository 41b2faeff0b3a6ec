import { readFileSync } from 'node:fs';
import { HoldfastError } from '@holdfast/protocol';
import { EngineApi } from '@holdfast/volume-driver/engine-api';
import { expect, it, vi } from 'vitest';
import {
  CONTAINER_HOST_CONFIG,
  CONTAINER_NAME,
  SOCKET_CONTAINER,
  SOCKET_HOST_CONFIG,
  startContainer,
} from './holdfast-container.ts';
import { startPlugin } from './managed-plugin.ts';

vi.mock('node:fs', { spy: true });

const [compose = '', socket = ''] = readFileSync(
  new URL('../../../../docker/compose.yaml', import.meta.url),
  'utf8',
).split('\n  socket:\n');

function bindsOf(service: string): string[] {
  return [...service.matchAll(/^ {6}- (?:\$\{\w+:-(\S+)\}|(\/\S+?))(:\S+)$/gm)]
    .map(([, fallback, path, rest]) => `${fallback ?? path}${rest}`)
    .sort();
}

it('uses of the host what docker/compose.yaml does', () => {
  const { Binds, CapAdd, SecurityOpt, Devices } = CONTAINER_HOST_CONFIG;
  expect(bindsOf(compose)).toEqual([...Binds].sort());
  expect(compose).toContain(`container_name: ${CONTAINER_NAME}\n`);
  expect(compose).toContain(`pid: ${CONTAINER_HOST_CONFIG.PidMode}\n`);
  expect(compose).toContain(`userns_mode: ${CONTAINER_HOST_CONFIG.UsernsMode}\n`);
  expect(compose).toContain(`cpu_shares: ${CONTAINER_HOST_CONFIG.CpuShares}\n`);
  expect(compose).toContain(`cap_add: [${CapAdd.join(', ')}, SYS_RESOURCE]\n`);
  const rules = CONTAINER_HOST_CONFIG.DeviceCgroupRules.join('", "');
  expect(compose).toContain(`device_cgroup_rules: ["${rules}"]\n`);
  expect(compose).toContain(`security_opt: ["${SecurityOpt.join('", "')}"]\n`);
  expect(compose).toContain(
    `devices: ["${Devices[0].PathOnHost}:${Devices[0].PathInContainer}"]\n`,
  );
});

it('has the socket that lives on beside it, as docker/compose.yaml has', () => {
  expect(bindsOf(socket)).toEqual([...SOCKET_HOST_CONFIG.Binds].sort());
  expect(socket).toContain(`container_name: ${SOCKET_CONTAINER}\n`);
  expect(socket).toContain(`userns_mode: ${SOCKET_HOST_CONFIG.UsernsMode}\n`);
  expect(socket).toContain('command: ["docker-socket"]\n');
  expect(socket).toContain(`restart: ${SOCKET_HOST_CONFIG.RestartPolicy.Name}\n`);
});

it('the plugin takes each setting that the compose file hands on', () => {
  const plugin = readFileSync(
    new URL('../../../../docker/plugin/config.json', import.meta.url),
    'utf8',
  );
  const settings = compose.match(/(?<=- )(?:HOLDFAST_\w+|NO_PROXY|no_proxy)/g);
  expect(settings?.filter((name) => !plugin.includes(`"${name}"`))).toEqual([]);
});

it("the compose file hands NO_PROXY on, and leaves that of Docker's own proxy in place", () => {
  expect(compose.match(/(?<=- )no_proxy.*/gi)).toEqual([`no_proxy=\${NO_PROXY:-}`]);
});

/** The containers that an installation asks for, of an engine that tells `info` about itself. */
async function madeBy(
  environment: NodeJS.ProcessEnv,
  info: object = {},
  refusedPath?: string,
): Promise<unknown[]> {
  const id = 'a'.repeat(64);
  vi.mocked(readFileSync).mockReturnValueOnce(`/containers/${id}/hostname`);
  const api = new EngineApi('');
  const { mock } = vi.spyOn(api, 'call').mockImplementation(async (method, path) => {
    if (path === refusedPath) throw new HoldfastError('BAD_REQUEST');
    if (path === '/containers/create') return { Id: 'probe' };
    if (method !== 'GET' || path === '/info') return info;
    if (!path.includes(id)) throw new HoldfastError('NOT_FOUND');
    return { Image: 'image', State: { Status: 'running' }, Config: { Image: 'holdfast' } };
  });
  await startContainer(api, environment);
  return mock.calls.filter(([, path]) => path.includes('create?name')).map(([, , body]) => body);
}

it.each([
  ['/var/lib/docker', ['/var/lib/docker/volumes:/var/lib/docker/volumes:ro']],
  ['/mnt2/docker', ['/mnt2/docker/volumes:/mnt2/docker/volumes:ro']],
  ['/mnt/disk/docker', []],
])('sees the local volumes of an engine that keeps its data in %s', async (root, binds) => {
  const [, made] = await madeBy({}, { DockerRootDir: root });
  const { Binds } = (made as { HostConfig: { Binds: string[] } }).HostConfig;
  expect(Binds.filter((bind) => bind.includes('docker/volumes'))).toEqual(binds);
});

it.each([undefined, '/containers/create', '/containers/probe/start'])(
  'asks for SYS_RESOURCE only of an engine that grants it; refused: %s',
  async (refusedPath) => {
    const [, made] = await madeBy({}, {}, refusedPath);
    const grants = refusedPath === undefined;
    const { CapAdd } = (made as { HostConfig: { CapAdd: string[] } }).HostConfig;
    expect(CapAdd).toEqual([...CONTAINER_HOST_CONFIG.CapAdd, ...(grants ? ['SYS_RESOURCE'] : [])]);
  },
);

it('binds the data directory that is asked for, as docker/compose.yaml does', async () => {
  const made = await madeBy({ HOLDFAST_DATA: '/srv/data', HOLDFAST_ZONE: 'rack1' });
  expect(made).toMatchObject([
    { HostConfig: { Binds: expect.arrayContaining(['/srv/data:/var/lib/holdfast:ro']) } },
    {
      Env: ['HOLDFAST_ZONE=rack1'],
      HostConfig: { Binds: expect.arrayContaining(['/srv/data:/var/lib/holdfast']) },
    },
  ]);
});

it('hands on the exceptions from the proxy, but no proxy that Docker gives to all containers', async () => {
  const [, made] = await madeBy({ NO_PROXY: 'a', no_proxy: 'b', HTTPS_PROXY: 'http://proxy' });
  expect(made).toMatchObject({ Env: ['NO_PROXY=a', 'no_proxy=b'] });
});

it.each([startContainer, startPlugin])('%o refuses a relative data directory', async (start) => {
  await expect(start(new EngineApi(''), { HOLDFAST_DATA: 'data' })).rejects.toThrow(
    'HOLDFAST_DATA must be an absolute path',
  );
});
