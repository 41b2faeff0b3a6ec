import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { CONTAINER_HOST_CONFIG, CONTAINER_NAME } from './holdfast-container.ts';

it('uses of the host what docker/compose.yaml does', () => {
  const compose = readFileSync(new URL('../../../../docker/compose.yaml', import.meta.url), 'utf8');
  const binds = [...compose.matchAll(/^ {6}- (?:\$\{\w+:-(\S+)\}|(\/\S+?))(:\S+)$/gm)].map(
    ([, fallback, path, rest]) => `${fallback ?? path}${rest}`,
  );
  const { Binds, CapAdd, SecurityOpt, Devices } = CONTAINER_HOST_CONFIG;
  expect(binds.sort()).toEqual([...Binds].sort());
  expect(compose).toContain(`container_name: ${CONTAINER_NAME}\n`);
  expect(compose).toContain(`pid: ${CONTAINER_HOST_CONFIG.PidMode}\n`);
  expect(compose).toContain(`cap_add: [${CapAdd.join(', ')}]\n`);
  expect(compose).toContain(`security_opt: ["${SecurityOpt.join('", "')}"]\n`);
  expect(compose).toContain(
    `devices: ["${Devices[0].PathOnHost}:${Devices[0].PathInContainer}"]\n`,
  );
});
