import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { endKeeper, startKeeper } from './keeper.ts';

/** A keeper whose daemon cannot send its last changes. It gives up when its input ends. */
const KEEPER = 'trap "" TERM; echo $$ >"$0/keeper.pid"; echo; read -r _; : >"$0/unsent"';

it('names the loss of unsent changes, though the keeper takes all its time', async () => {
  const stateDirectory = mkdtempSync(join(tmpdir(), 'holdfast-keeper-'));
  onTestFinished(() => rmSync(stateDirectory, { recursive: true }));
  const keeper = spawn('sh', ['-c', KEEPER, stateDirectory]);
  await once(keeper.stdout, 'data');
  // 10 s for open files, and 60 s for sending.
  const now = vi.spyOn(performance, 'now').mockReturnValue(70_000).mockReturnValueOnce(0);
  onTestFinished(() => now.mockRestore());
  const ended = endKeeper({ path: '/mnt/cluster', stateDirectory }).catch(String);
  keeper.stdin.end();
  await once(keeper, 'exit');
  expect(await ended).toMatch(/may not have got its last changes/);
});

it('does not keep this process with a keeper that has not mounted in time', async () => {
  const stateDirectory = mkdtempSync(join(tmpdir(), 'holdfast-keeper-'));
  onTestFinished(() => rmSync(stateDirectory, { recursive: true }));
  const keptBy = (): string[] =>
    process.getActiveResourcesInfo().filter((kind) => kind === 'ProcessWrap');
  await expect.poll(keptBy).toEqual([]);
  const now = vi.spyOn(performance, 'now').mockReturnValue(70_000).mockReturnValueOnce(0);
  onTestFinished(() => now.mockRestore());
  const started = startKeeper({ path: '/mnt/cluster', stateDirectory }, ['-c', ':']);
  await expect(started).rejects.toThrow('does not appear');
  expect(keptBy()).toEqual([]);
});
