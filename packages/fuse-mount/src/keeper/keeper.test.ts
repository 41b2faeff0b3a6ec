import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { keeperCommand } from './command.ts';

/** No time passes, and a file is open for ever. */
const TOOLS = {
  // TERM comes during the first rest between two daemons.
  sleep: '[ "$1" != 0.2 ] || kill $PPID',
  umount: `case $1$2 in -c*) : >tried; exit 1 ;; -l*/mnt) echo $PPID >unmounter ;; esac
    PATH=\${PATH#*:} umount -c "$@"`,
};

/** Nor does any pass in the keeper's helper. */
const WITHOUT_WAITING = '--import=data:text/javascript,setTimeout=setImmediate';

/** Serves until whoever unmounts has ended, and says so unless it is cut off. */
const LAST = `until [ "$(cat state/daemon.pid)" = $$ ]; do :; done
  read -r pid <unmounter; while [ -e "/proc/$pid/cwd" ]; do :; done; echo 'left alone'`;

/** Runs a keeper in a mount namespace of its own, until it ends. `tools` and `daemon` are shell scripts. */
function runKeeper(tools: Record<string, string>, daemon: string) {
  const root = mkdtempSync(join(tmpdir(), 'holdfast-keeper-'));
  onTestFinished(() => rmSync(root, { recursive: true }));
  mkdirSync(join(root, 'mnt'));
  spawnSync('mkfifo', [join(root, 'unmounter')]);
  for (const [name, script] of Object.entries(tools))
    writeFileSync(join(root, name), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
  const script = `: >state/init.json; echo >>starts; ${daemon}`;
  const keeper = keeperCommand(join(root, 'mnt'), join(root, 'state'));
  const { status, stdout } = spawnSync('unshare', ['-m', 'sh', ...keeper, 'sh', '-c', script], {
    cwd: root,
    env: { PATH: `${root}:${process.env['PATH']}`, NODE_OPTIONS: WITHOUT_WAITING },
    encoding: 'utf8',
    timeout: 240_000,
    killSignal: 'SIGKILL',
  });
  return { status, stdout };
}

it.for([
  ['while there is none', '[ "$(wc -l <starts)" -gt 3 ] || exit 1'],
  ['as one ends', '[ -e tried ] || { kill $PPID; until [ -e tried ]; do :; done; exit 1; }'],
])('cuts off the next daemon when TERM comes %s', ([, earlier], context) => {
  context.skip(process.getuid?.() !== 0, 'only root can mount');
  expect(runKeeper(TOOLS, `${earlier}; ${LAST}`)).toEqual({ status: 74, stdout: '' });
});

it('backs off from daemons that keep dying, and tells each how long it really waited', (context) => {
  context.skip(process.getuid?.() !== 0, 'only root can mount');
  // The last sleep fails, as one does that is ended by a signal.
  const sleep = '[ "$(wc -l <starts)" -lt 8 ]';
  const daemon = 'echo $HOLDFAST_BACKOFF_SECONDS; [ "$(wc -l <starts)" -lt 9 ] || exit 78; exit 1';
  const { stdout } = runKeeper({ sleep }, daemon);
  expect(stdout.trim().split('\n').map(Number)).toEqual([0, 0, 0, 0.2, 0.2, 1, 1, 5, 0]);
});
