import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createInterface } from 'node:readline';
import { expect, it, onTestFinished, vi } from 'vitest';
import { Supervisor } from './supervisor.ts';

const IMPORTS = `
  import { stopSignal } from '${new URL('stop-signal.ts', import.meta.url).href}';
  import { Supervisor } from '${new URL('supervisor.ts', import.meta.url).href}';`;
const PART = `${IMPORTS}
  const [stopped, alive] = [stopSignal(), setInterval(() => {}, 60_000)];
  console.log('ready');
  console.log(process.argv[1], await stopped);
  clearInterval(alive);`;
const RUN = `${IMPORTS}
  const [stopped, supervisor] = [stopSignal(), new Supervisor(() => {})];
  for (const name of ['peer', 'mount']) {
    const endOrphans = async () => {
      console.log(name, 'orphans');
      throw new Error('which holds up no other part');
    };
    supervisor.start({ name, command: process.execPath, args: ['-e', process.argv[1], name], endOrphans });
  }
  await stopped;
  const ended = supervisor.stop();
  for (const again of ['SIGINT', 'SIGTERM', 'SIGTERM']) {
    process.kill(process.pid, again); // somebody is impatient
    await new Promise((resolve) => setImmediate(() => setImmediate(resolve)));
  }
  await ended;
  console.log('ended');`;

it.each(['SIGINT', 'SIGHUP'])(
  'stops its parts, and what they left, in order at %s to all',
  async (signal) => {
    const run = spawn(process.execPath, ['-e', RUN, PART], {
      detached: true,
      stdio: ['ignore', 'pipe', 'ignore'],
    });
    const group = -Number(run.pid);
    onTestFinished(() => {
      if (!run.stdout.readableEnded) process.kill(group, 'SIGKILL');
    });
    // Parts that it leaves behind would keep the pipe open.
    run.once('exit', (_, how) => {
      if (how !== null && how !== 'SIGKILL') process.kill(group, 'SIGKILL');
    });
    const lines: string[] = [];
    for await (const line of createInterface({ input: run.stdout }))
      if (lines.push(line) === 2) process.kill(group, signal);
    expect(lines.slice(2)).toEqual([
      'mount SIGTERM',
      'mount orphans',
      'peer SIGTERM',
      'peer orphans',
      'ended',
    ]);
  },
);

it.each([{ stopMs: 100 }, { hurryMs: 100, hurry: 'SIGKILL' as const }])(
  'waits no longer than %o says',
  async (ending) => {
    vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
    onTestFinished(() => void vi.useRealTimers());
    const isDeaf = once(process, 'SIGURG');
    const supervisor = new Supervisor(() => {});
    const args = ['-c', 'trap "" TERM; kill -URG $PPID; exec sleep 1000'];
    supervisor.start({ name: 'deaf', command: 'sh', args, ...ending });
    await isDeaf;
    const stopped = supervisor.stop();
    vi.advanceTimersByTime(100);
    await expect(stopped).resolves.toBeUndefined();
  },
);

it('sends a part its signal at a reload, and spares one that has none', async () => {
  const ended = Promise.withResolvers<unknown>();
  const supervisor = new Supervisor((event, fields) => {
    if (event === 'part.ended') ended.resolve(fields);
  });
  onTestFinished(() => supervisor.stop());
  supervisor.start({ name: 'peer', command: 'sleep', args: ['1000'] });
  supervisor.start({ name: 'mount', command: 'sleep', args: ['1000'], reload: 'SIGHUP' });
  supervisor.reload();
  expect(await ended.promise).toMatchObject({ part: 'mount', how: 'SIGHUP' });
});

it('tries a part again when the system refuses to make its process', async () => {
  const ended = Promise.withResolvers<unknown>();
  const supervisor = new Supervisor((event, fields) => {
    if (event === 'part.ended') ended.resolve(fields);
  });
  // Node.js throws this at once, as it does ENOMEM.
  supervisor.start({ name: 'peer', command: '/dev/null/peer', args: [] });
  await new Promise(setImmediate);
  await supervisor.stop();
  expect(await ended.promise).toMatchObject({ part: 'peer', how: 'spawn ENOTDIR' });
});

it('starts a part when it is needed, and stops without an answer about another', async () => {
  const started: unknown[] = [];
  const supervisor = new Supervisor((event, { part }) => {
    if (event === 'part.started') started.push(part);
  });
  const need = Promise.withResolvers<boolean>();
  const sleep = { command: 'sleep', args: ['1000'] };
  supervisor.start({ name: 'later', ...sleep, isNeeded: () => need.promise });
  supervisor.start({ name: 'never', ...sleep, isNeeded: () => new Promise(() => {}) });
  supervisor.start({ name: 'at once', ...sleep });
  await new Promise(setImmediate);
  expect(started).toEqual(['at once']);
  need.resolve(true);
  await new Promise(setImmediate);
  await supervisor.stop();
  expect(started).toEqual(['at once', 'later']);
});
