import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { HoldfastError } from '@holdfast/protocol';
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { type SurroundingCommands, surrounded } from './pre-post-commands.ts';

describe('commands around a step', () => {
  let directory: string;
  let log: string;
  beforeEach(() => {
    directory = mkdtempSync(join(tmpdir(), 'holdfast-commands-'));
    log = join(directory, 'log');
  });
  afterEach(() => rmSync(directory, { recursive: true, force: true }));

  const steps: string[] = [];
  const around = async (more: Partial<SurroundingCommands>): Promise<string> => {
    steps.length = 0;
    const commands: SurroundingCommands = {
      pre: 'echo "pre $VOLUME" >> "$LOG"',
      post: 'echo post >> "$LOG"',
      waitMs: 30_000,
      environment: { LOG: log, VOLUME: 'db' },
      signal: new AbortController().signal,
      ...more,
    };
    return surrounded(commands, async () => {
      steps.push(readFileSync(log, 'utf8'));
      return 'taken';
    });
  };
  const logged = (): string => (existsSync(log) ? readFileSync(log, 'utf8') : '');

  it('run before and after it', async () => {
    expect(await around({})).toBe('taken');
    expect(steps).toEqual(['pre db\n']);
    expect(logged()).toBe('pre db\npost\n');
  });

  it('keep it from being taken when the first fails; the second runs all the same', async () => {
    await expect(around({ pre: 'exit 3' })).rejects.toThrow(
      'the command of --pre ended with status 3',
    );
    expect(steps).toEqual([]);
    expect(logged()).toBe('post\n');
  });

  it('keep it from being taken when the first lasts too long, and end all of that', async () => {
    const slow = around({ pre: 'trap wait TERM; sleep 60 & wait', waitMs: 100 });
    await expect(slow).rejects.toThrow('the command of --pre took more than 0.1 s');
    expect([steps, logged()]).toEqual([[], 'post\n']);
  });

  it('are stopped with the reason of who stops, and the second runs', async () => {
    const stop = new AbortController();
    const slow = around({ pre: 'echo pre >> "$LOG"; exec sleep 60', signal: stop.signal });
    await expect.poll(logged).toBe('pre\n');
    stop.abort(new HoldfastError('EINTR', 'stopped'));
    await expect(slow).rejects.toThrow('stopped');
    expect([steps, logged()]).toEqual([[], 'pre\npost\n']);
  });

  it('say when the second fails that it was taken', async () => {
    await expect(around({ post: 'kill -9 $$' })).rejects.toThrow(
      'the snapshot is taken, but the command of --post ended with SIGKILL',
    );
    expect(steps).toHaveLength(1);
    await expect(around({ pre: 'exit 1', post: 'exit 2' })).rejects.toThrow(
      'the command of --pre ended with status 1; and then the command of --post ended with status 2',
    );
  });

  it('are done when this process is killed in between: the second runs', async () => {
    const code = `
      import { surrounded } from ${JSON.stringify(join(import.meta.dirname, 'pre-post-commands.ts'))};
      const environment = { LOG: process.argv[1] };
      const signal = new AbortController().signal;
      const never = () => new Promise((resolve) => setTimeout(resolve, 600_000));
      const commands = { pre: 'echo pre >> "$LOG"', post: 'echo post >> "$LOG"' };
      await surrounded({ ...commands, waitMs: 60_000, environment, signal }, () => {
        console.log('in between');
        return never();
      });`;
    const options = ['--input-type=module', '--disable-warning=ExperimentalWarning'];
    const child = spawn(process.execPath, [...options, '-e', code, log], {
      stdio: ['ignore', 'pipe', 'inherit'],
    });
    await once(child.stdout as NodeJS.ReadableStream, 'data');
    expect(logged()).toBe('pre\n');
    child.kill('SIGKILL');
    await expect.poll(logged, { timeout: 240_000 }).toBe('pre\npost\n');
  });

  it.each([
    ['lives', ''],
    ['is killed', "process.kill(process.pid, 'SIGKILL')"],
  ])('run all of the second when nobody reads its output, and this process %s', async (_, step) => {
    const code = `
      import { surrounded } from ${JSON.stringify(join(import.meta.dirname, 'pre-post-commands.ts'))};
      const post = 'echo thawing && echo post >> "$LOG"';
      const { signal } = new AbortController();
      await surrounded({ post, waitMs: 60_000, environment: {}, signal }, async () => { ${step} });`;
    const unread = 'mkfifo "$LOG.out"; exec 4<>"$LOG.out" 2>"$LOG.out" 4<&-; exec "$@"';
    const node = [process.execPath, '--input-type=module', '-e', code];
    const child = spawn('sh', ['-c', unread, 'sh', ...node], { env: { ...process.env, LOG: log } });
    await once(child, 'close');
    await expect.poll(logged, { timeout: 240_000 }).toBe('post\n');
  });

  it('run the second only once when it fails and its output is read', async () => {
    await expect(around({ post: 'echo post >> "$LOG"; exit 2' })).rejects.toThrow('status 2');
    expect(logged()).toBe('pre db\npost\n');
  });

  /** Lets a first command go on that waits in {@link holding}. */
  const release = 'echo 1<>"$LOG.go"';
  /** Says something, waits to be released, and only then does its work. */
  const holding = (says: string): string =>
    `mkfifo "$LOG.go"; exec 3<>"$LOG.go"; ${says}; read -r _ <&3; echo pre >> "$LOG"`;
  const post = `echo post >> "$LOG"; ${release}`;

  it('run the second only when all of a first that was stopped has ended', async () => {
    const stop = new AbortController();
    // It leaves its group at the end: process 1 may take its time to bury it.
    const lingers = `trap "" TERM; ${holding('echo began >> "$LOG"')}; exec setsid true`;
    const slow = around({ pre: `(${lingers}) & wait`, post, signal: stop.signal });
    await expect.poll(logged, { timeout: 240_000 }).toBe('began\n');
    const kill = vi.spyOn(process, 'kill');
    onTestFinished(() => kill.mockRestore());
    stop.abort(new HoldfastError('EINTR', 'stopped'));
    const ended = slow.catch(String);
    const looks = (): number => kill.mock.calls.filter(([, signal]) => signal === 0).length;
    await expect.poll(() => looks() > 1 || logged() !== 'began\n', { timeout: 240_000 }).toBe(true);
    execFileSync('sh', ['-c', release], { env: { LOG: log } });
    expect(await ended).toMatch('stopped');
    expect(logged()).toBe('began\npre\npost\n');
  });

  const asks = 'kill -USR2 $PPID';
  const never = 2 ** 31 - 1;
  it.each([
    { when: 'has ended', pre: holding(asks), waitMs: never, expected: 'pre\npost\n' },
    { when: 'has had its time', pre: holding(`${asks}; /bin/sleep 600`), waitMs: 100 },
    {
      when: 'was told to end, and is killed',
      pre: `(trap "" TERM; ${holding(asks)}) & wait`,
      waitMs: never,
      isStopped: true,
    },
  ])(
    'keep their order when this process is killed: the second runs when the first $when',
    async ({ pre, waitMs, isStopped = false, expected = 'post\n' }) => {
      // The first goes on as soon as the guard waits for it.
      writeFileSync(join(directory, 'sleep'), `#!/bin/sh\n${release}`, { mode: 0o755 });
      const environment = { LOG: log, PATH: `${directory}:${process.env['PATH']}` };
      const code = `
        import { surrounded } from ${JSON.stringify(join(import.meta.dirname, 'pre-post-commands.ts'))};
        const stop = new AbortController();
        process.on('SIGUSR2', () => {
          if (${isStopped}) stop.abort();
          process.kill(process.pid, 'SIGKILL');
        });
        const commands = ${JSON.stringify({ pre, post, waitMs, environment })};
        await surrounded({ ...commands, signal: stop.signal }, async () => {});`;
      // As in a container without an init, process 1 buries nobody. It ends when all others have.
      const init = 'mkfifo "$0"; "$@" 2>"$0" & exec cat "$0"';
      const apart = [process.getuid?.() === 0 ? '-p' : '-rp', '--kill-child', '--mount-proc'];
      const node = [process.execPath, '--input-type=module', '-e', code];
      const child = spawn('unshare', [...apart, 'sh', '-c', init, `${log}.errors`, ...node]);
      onTestFinished(() => void child.kill('SIGKILL'));
      await once(child, 'close');
      expect(logged()).toBe(expected);
    },
  );
});
