import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { expect, it } from 'vitest';

it('ends when it cannot open its second socket, so that it is started again', (context) => {
  context.skip(process.getuid?.() !== 0, 'only root can mount');
  const script = `
    mount -t tmpfs tmpfs /run && mkdir -p /run/docker/plugins/holdfast.d/options &&
    exec "$0" "$1" --data /nonexistent docker-socket`;
  const args = [
    '-m',
    'sh',
    '-c',
    script,
    process.execPath,
    join(import.meta.dirname, '../main.ts'),
  ];
  expect(spawnSync('unshare', args, { encoding: 'utf8', timeout: 240_000 })).toMatchObject({
    status: 2,
    stderr: expect.stringContaining('is not a socket'),
  });
});
