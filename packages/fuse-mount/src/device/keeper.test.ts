import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';

/** No time passes, and a file is open for ever. */
const TOOLS = {
  // TERM comes during the first rest between two daemons.
  sleep: '[ "$1" != 0.2 ] || kill $PPID',
  umount: `case $1$2 in -c*) exit 1 ;; -l*/mnt) echo $PPID >unmounter ;; esac
    PATH=\${PATH#*:} umount -c "$@"`,
};

/** Dies three times. Then it serves until whoever unmounts has ended, and says so unless it is cut off. */
const DAEMON = `: >state/init.json; echo >>starts; [ "$(wc -l <starts)" -gt 3 ] || exit 1
  read -r pid <unmounter; while [ -e "/proc/$pid/cwd" ]; do :; done; echo 'left alone'`;

it('cuts off the next daemon when TERM comes while there is none', (context) => {
  context.skip(process.getuid?.() !== 0, 'only root can mount');
  const root = mkdtempSync(join(tmpdir(), 'holdfast-keeper-'));
  onTestFinished(() => rmSync(root, { recursive: true }));
  mkdirSync(join(root, 'mnt'));
  spawnSync('mkfifo', [join(root, 'unmounter')]);
  for (const [name, script] of Object.entries(TOOLS))
    writeFileSync(join(root, name), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
  const keeper = [join(import.meta.dirname, 'keeper.sh'), join(root, 'mnt'), join(root, 'state')];
  const { status, stdout } = spawnSync('unshare', ['-m', 'sh', ...keeper, 'sh', '-c', DAEMON], {
    cwd: root,
    env: { PATH: `${root}:${process.env['PATH']}` },
    encoding: 'utf8',
    timeout: 240_000,
    killSignal: 'SIGKILL',
  });
  expect({ status, stdout }).toEqual({ status: 74, stdout: '' });
});
