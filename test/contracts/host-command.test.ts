import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { expect, it, onTestFinished } from 'vitest';

const ROOT = join(import.meta.dirname, '../..');

/** As `docker exec`: the command gets only the variables that are named, and no signal. Its exit status is printed. */
const DOCKER = `#!/bin/sh
if [ "$1" != exec ]; then echo true; exit; fi
named=
while [ "$1" != holdfast ]; do
  if [ "$1" = -e ]; then named="$named $2=$(printenv "$2")"; fi
  shift
done
shift 2
setsid env -i PATH="$PATH" $named sh -c '"$0" "$@"; echo $?' '${ROOT}/bin/holdfast' "$@" &
wait
`;

/** Runs a command through the host's command, until it waits for a store that has not answered. */
async function waitingCommand() {
  const directory = mkdtempSync(join(tmpdir(), 'holdfast-host-command-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  writeFileSync(join(directory, 'docker'), DOCKER, { mode: 0o755 });
  const store = createServer();
  onTestFinished(() => store.close().closeAllConnections());
  await once(store.listen(0, '127.0.0.1'), 'listening');
  const repo = `s3:http://127.0.0.1:${(store.address() as AddressInfo).port}/bucket`;
  const caller = spawn('sh', [join(ROOT, 'docker/host-command'), 'backup', 'ls', '--repo', repo], {
    stdio: ['ignore', 'pipe', 'ignore'],
    env: {
      PATH: `${directory}:${process.env['PATH']}`,
      HOLDFAST_BACKUP_PASSWORD: 'secret',
      AWS_ACCESS_KEY_ID: 'id',
      AWS_SECRET_ACCESS_KEY: 'secret',
    },
  });
  await once(store, 'request');
  return { caller, status: text(caller.stdout) };
}

it.each(['SIGINT', 'SIGTERM', 'SIGHUP', 'SIGKILL'] as const)(
  "the command in the container gets SIGTERM when %s ends the host's command",
  async (signal) => {
    const { caller, status } = await waitingCommand();
    caller.kill(signal);
    expect(await status).toBe('143\n');
  },
);

it('tells how to export from a host that is stopped', () => {
  const directory = mkdtempSync(join(tmpdir(), 'holdfast-host-command-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  writeFileSync(join(directory, 'docker'), '#!/bin/sh\necho false', { mode: 0o755 });
  const args = [join(ROOT, 'docker/host-command'), 'volume', 'export', '--offline', '/data'];
  const env = { PATH: `${directory}:${process.env['PATH']}` };
  const { status, stderr } = spawnSync('sh', args, { env, encoding: 'utf8' });
  expect([status, stderr]).toEqual([3, expect.stringContaining("export with 'docker run")]);
});
