// @module-tag long
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { cp, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { ClusterClient } from '@holdfast/client';
import { HoldfastError } from '@holdfast/protocol';
import { afterAll, afterEach, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import { Session } from '../../packages/client/src/session/session.ts';
import { copyTree, DirectorySource, type TreeSink } from '../../packages/file-tree/src/index.ts';
import { fillOrGoOn, fillVolume } from '../../packages/volume-jobs/src/fill-volume.ts';
import { receiveVolume } from '../../packages/volume-jobs/src/receive/receive-volume.ts';
import { restoreOver } from '../../packages/volume-jobs/src/restore/restore-over.ts';
import { takeOverVolume } from '../../packages/volume-jobs/src/restore/take-over.ts';
import { restoreClaimed } from '../../packages/volume-jobs/src/restore/volume-restorer.ts';
import { sendVolume } from '../../packages/volume-jobs/src/send-volume.ts';
import {
  copyFromSnapshot,
  parseCopyDestination,
  parseCopySource,
} from '../../packages/volume-jobs/src/snapshot-copy.ts';
import { presentOf } from '../../packages/volume-jobs/src/snapshot-hold.ts';
import { type LocalCluster, startLocalCluster } from '../demo/local-cluster.ts';
import { endSession } from './end-session.ts';
import { intercept } from './intercepted-call.ts';

let cluster: LocalCluster;
let client: ClusterClient;
let local: string;
const at = (...names: string[]): string => join(cluster.peer(0).mountPath, ...names);
const holdfast = (...args: string[]): Promise<string> => cluster.peer(0).holdfast(...args);
const connect = (operationWaitMs?: number): Promise<ClusterClient> =>
  ClusterClient.connect({
    dataDirectory: cluster.peer(0).dataDirectory,
    ...(operationWaitMs !== undefined && { operationWaitMs }),
  });

beforeAll(async () => {
  cluster = await startLocalCluster({ peers: 1 });
  client = await connect();
  local = join(cluster.root, 'local');
  mkdirSync(local);
  writeFileSync(join(local, 'old'), 'old');
});
afterAll(async () => {
  await client?.close();
  await cluster?.close();
});

/** Answers a step that ends the session with which something was last changed, as a long silence does. */
function sessionEnder(): () => Promise<void> {
  const execute = vi.spyOn(Session.prototype, 'execute');
  onTestFinished(() => execute.mockRestore());
  return () => endSession(execute.mock.contexts.at(-1) as Session, execute.mock.lastCall![0].shard);
}

describe('a restore whose session has ended', () => {
  const report = { onWarning() {}, signal: new AbortController().signal };
  type Write = (sink: TreeSink) => Promise<void>;
  const restores = {
    fresh: (name: string, write: Write) =>
      fillOrGoOn(client, { name, policy: {}, stageId: 'a', isForNew: false }, report, write),
    over: (volume: string, write: Write) =>
      restoreOver(client, { volume, names: [], mayOverwrite: true, force: false }, report, write),
  };

  it.each(['fresh', 'over'] as const)('does not go on without its lock: %s', async (name) => {
    await client.volumes.create(name, {});
    const loseSession = sessionEnder();
    const restored = restores[name](name, async (sink) => {
      await loseSession();
      const attributes = { mode: 0o755, uid: 0, gid: 0, mtimeNs: 0n, atimeNs: 0n };
      const rest = { size: 0, rdev: 0n, target: '', xattrs: [] };
      await (await sink.root()).directory({
        name: 'late',
        kind: 'directory',
        ...attributes,
        ...rest,
      });
    });
    await expect(restored).rejects.toMatchObject({ code: 'SESSION_EXPIRED' });
    expect((await readdir(at(name), { recursive: true })).join()).not.toContain('late');
  });
});

describe('a hidden directory whose lock has ended with the session', () => {
  const { signal } = new AbortController();
  const report = { onExpected() {}, onProgress() {}, onWarning() {}, signal };
  const write = (sink: TreeSink) => copyTree(sink, { source: new DirectorySource(local) });
  afterEach(() => void vi.restoreAllMocks());

  /** Just before the job publishes, the next one has begun to remove what it built. */
  function loseFile(volume: string, file: string): void {
    const loseSession = sessionEnder();
    const fileSystem = client.fileSystem();
    vi.spyOn(fileSystem, 'rename').mockImplementationOnce(async (...args) => {
      await loseSession();
      const hidden = (await readdir(at(volume))).find((name) => name.startsWith('.holdfast-'));
      await rm(at(volume, hidden!, file));
      return fileSystem.rename(...args);
    });
  }

  it('is not published by an import', async () => {
    await client.volumes.create('gutted', {});
    loseFile('gutted', 'old');
    const filled = fillVolume(client, { name: 'gutted', policy: {} }, report, write);
    await expect(filled).rejects.toMatchObject({ code: 'SESSION_EXPIRED' });
    expect(await readdir(at('gutted'))).toEqual([]);
  });

  it('does not replace anything as a copy', async () => {
    await client.volumes.create('copied', {});
    await cp(local, at('copied', 'd'), { recursive: true });
    await client.snapshots.create('copied', 'a');
    loseFile('copied', 'd/old');
    const places = { from: parseCopySource('copied@a/d'), to: parseCopyDestination('copied:/') };
    const copied = copyFromSnapshot(client, { ...places, overwrite: true }, report);
    await expect(copied).rejects.toMatchObject({ code: 'SESSION_EXPIRED' });
    expect(await readdir(at('copied'), { recursive: true })).toEqual(['d', 'd/old']);
  });

  it('is not removed any further when the next restore has gone on with it', async () => {
    const next = await connect();
    onTestFinished(() => next.close());
    const nested = join(cluster.root, 'nested');
    await cp(local, join(nested, 'd'), { recursive: true });
    const fill = (sink: TreeSink) => copyTree(sink, { source: new DirectorySource(nested) });
    const request = { name: 'resumed', policy: {}, stageId: 'a', isForNew: false };
    const loseSession = sessionEnder();
    const failed = fillOrGoOn(client, request, report, async (sink) => {
      await fill(sink);
      const fileSystem = client.fileSystem();
      await client.sync();
      vi.spyOn(fileSystem, 'unlink').mockImplementationOnce(async (...args) => {
        await loseSession();
        await fillOrGoOn(next, request, report, fill);
        return fileSystem.unlink(...args);
      });
      throw new HoldfastError('ENOSPC', 'full');
    });
    await expect(failed).rejects.toThrow('full');
    expect(await readdir(at('resumed'), { recursive: true })).toEqual(['d', 'd/old']);
  });
});

// Never the calls that block here: the mount may need an answer of this process's client.
describe('a receive that does not end', () => {
  let warnings: string[] = [];
  const report = {
    onDone() {},
    onExpected() {},
    onWarning: (_path: string, text: string) => void warnings.push(text),
    signal: new AbortController().signal,
  };
  const receive = (volume: string, stream: 'whole' | 'change', force = false) => {
    const input = join(cluster.root, stream);
    const request = { volume, input, policy: {}, takesPolicy: true, isResumable: false, force };
    return receiveVolume(client, request, report);
  };
  const snapshots = async (volume: string): Promise<string[]> =>
    (await client.snapshots.list(volume)).map(({ name }) => name);

  beforeAll(async () => {
    await client.volumes.create('sent', {});
    for (const name of ['old', 'other']) await writeFile(at('sent', name), name);
    await client.snapshots.create('sent', 'a');
    await writeFile(at('sent', 'new'), 'new');
    await client.snapshots.create('sent', 'b');
    const to = (name: string) => ({ output: join(cluster.root, name), isCompressed: false });
    await sendVolume(client, { name: 'sent@a', ...to('whole') }, report);
    await sendVolume(client, { name: 'sent@b', from: 'a', ...to('change') }, report);
    await writeFile(at('sent', 'new'), 'newer');
    await client.snapshots.create('sent', 'c');
    await sendVolume(client, { name: 'sent@c', from: 'a', ...to('later') }, report);
  });
  afterEach(() => {
    vi.restoreAllMocks();
    warnings = [];
  });

  /** Runs a step just before the receive makes a file. */
  const before = (file: string, step: () => Promise<void>): void => {
    const fileSystem = client.fileSystem();
    const create = fileSystem.create.bind(fileSystem);
    vi.spyOn(fileSystem, 'create').mockImplementation(async (parent, name, ...rest) => {
      if (name === file) await step();
      return create(parent, name, ...rest);
    });
  };
  /** Nothing that would tidy up reaches the cluster any more. */
  const die = async (): Promise<never> => {
    const dead = new HoldfastError('SESSION_EXPIRED', 'killed');
    vi.spyOn(client.snapshots, 'rollBack').mockRejectedValue(dead);
    vi.spyOn(client.snapshots, 'remove').mockRejectedValue(dead);
    vi.spyOn(client.fileSystem(), 'unlink').mockRejectedValue(dead);
    vi.spyOn(client.fileSystem(), 'removeDirectory').mockRejectedValue(dead);
    throw dead;
  };
  const killed = async (volume: string, stream: 'whole' | 'change'): Promise<void> => {
    await expect(receive(volume, stream)).rejects.toThrow('killed');
    vi.restoreAllMocks();
  };
  const dieBeforeSnapshot = (): void => {
    const create = client.snapshots.create.bind(client.snapshots);
    vi.spyOn(client.snapshots, 'create').mockImplementation((volume, name, options) =>
      options?.byFiller === true ? create(volume, name, options) : die(),
    );
  };
  /** What a file holds in the snapshot that the warning names. */
  const keptIn = (volume: string, file: string): Promise<string> => {
    const [, name = 'none'] = /kept as \S+@([\w.-]+)/.exec(warnings.join()) ?? [];
    return readFile(at(volume, '.snapshots', name, file), 'utf8');
  };

  it('leaves a file that was written beside a whole snapshot while it arrived', async () => {
    before('old', () => writeFile(at('beside', 'mine'), 'mine'));
    await expect(receive('beside', 'whole')).rejects.toThrow('not empty');
    expect(await readdir(at('beside'))).toEqual(['mine']);
    expect(await snapshots('beside')).toEqual([]);
  });

  it('leaves a file that was written beside a whole snapshot after it was killed', async () => {
    before('old', die);
    await killed('later', 'whole');
    await writeFile(at('later', 'mine'), 'mine');
    await expect(receive('later', 'whole')).rejects.toThrow('not empty');
    expect(await readdir(at('later'))).toEqual(['mine']);
    expect(await snapshots('later')).toEqual([]);
  });

  it('keeps in a snapshot what was written after it was killed while it moved up', async () => {
    const fileSystem = client.fileSystem();
    const rename = fileSystem.rename.bind(fileSystem);
    vi.spyOn(fileSystem, 'rename').mockImplementation((from, ...rest) =>
      from.name === 'other' ? die() : rename(from, ...rest),
    );
    await killed('moving', 'whole');
    await writeFile(at('moving', 'mine'), 'mine');
    await receive('moving', 'whole');
    expect((await readdir(at('moving'))).sort()).toEqual(['old', 'other']);
    expect(await keptIn('moving', 'mine')).toBe('mine');
  });

  it('keeps in a snapshot what was written after a change was killed', async () => {
    await receive('half', 'whole');
    before('new', die);
    await killed('half', 'change');
    await writeFile(at('half', 'old'), 'mine');
    await receive('half', 'change');
    expect(await keptIn('half', 'old')).toBe('mine');
  });

  it('refuses writes under the mount while a change arrives, and takes them when it has failed', async () => {
    await receive('cut', 'whole');
    before('new', () => writeFile(at('cut', 'old'), 'mine'));
    await expect(receive('cut', 'change')).rejects.toThrow('EROFS');
    expect(await readFile(at('cut', 'old'), 'utf8')).toBe('old');
    await writeFile(at('cut', 'old'), 'mine');
  });

  it('keeps in a snapshot what was written to its own files after its session had ended', async () => {
    await receive('unsealed', 'whole');
    const loseSession = sessionEnder();
    vi.spyOn(client.fileSystem(), 'write').mockImplementationOnce(async () => {
      await client
        .fileSystem()
        .sync(
          presentOf((await client.volumes.get('unsealed'))!),
          { dataOnly: false },
          { uid: 0, gid: 0, pid: 0, requestId: 0 },
        );
      await loseSession();
      await writeFile(at('unsealed', 'new'), 'mine');
      throw new HoldfastError('SESSION_EXPIRED');
    });
    await expect(receive('unsealed', 'change')).rejects.toMatchObject({ code: 'SESSION_EXPIRED' });
    expect(await keptIn('unsealed', 'new')).toBe('mine');
  });

  it('leaves the volume alone when its session has ended and a later receive is done', async () => {
    await receive('overtaken', 'whole');
    const loseSession = sessionEnder();
    before('new', async () => {
      await loseSession();
      await holdfast('volume', 'receive', 'overtaken', '-i', join(cluster.root, 'change'));
      await writeFile(at('overtaken', 'new'), 'mine');
    });
    await expect(receive('overtaken', 'change')).rejects.toMatchObject({ code: 'SESSION_EXPIRED' });
    expect(await readFile(at('overtaken', 'new'), 'utf8')).toBe('mine');
  });

  it.each([
    ['before', ['a', 'c']],
    ['after', ['a', 'b', 'c']],
  ])('keeps no wrong snapshot when it is overtaken just %s it takes it', async (when, left) => {
    await receive(when, 'whole');
    const loseSession = sessionEnder();
    const create = client.snapshots.create.bind(client.snapshots);
    vi.spyOn(client.snapshots, 'create').mockImplementation(async (...call) => {
      if (call[1] !== 'b') return create(...call);
      const taken = when === 'after' ? await create(...call) : undefined;
      await loseSession();
      await holdfast('volume', 'receive', when, '--force', '-i', join(cluster.root, 'later'));
      return taken ?? create(...call);
    });
    const [{ status }] = await Promise.allSettled([receive(when, 'change')]);
    expect(status).toBe(left.includes('b') ? 'fulfilled' : 'rejected');
    expect((await snapshots(when)).filter((name) => name.length === 1)).toEqual(left);
    expect(await readFile(at(when, 'new'), 'utf8')).toBe('newer');
  });

  it('says what --force has kept, and that the volume could not be put back', async () => {
    await receive('forced', 'whole');
    await writeFile(at('forced', 'old'), 'mine');
    const loseSession = sessionEnder();
    before('new', () => loseSession().then(die));
    await expect(receive('forced', 'change', true)).rejects.toThrow('could not be put back');
    expect(await keptIn('forced', 'old')).toBe('mine');
  });

  it('keeps no snapshot of a change that fails, when nobody else has written', async () => {
    await receive('alone', 'whole');
    vi.spyOn(client.fileSystem(), 'write').mockRejectedValue(new HoldfastError('ENOSPC', 'full'));
    await expect(receive('alone', 'change')).rejects.toThrow('full');
    expect([await snapshots('alone'), warnings]).toEqual([['a'], []]);
  });

  it('is done again as the message says, when it was killed just before its snapshot', async () => {
    dieBeforeSnapshot();
    await killed('late', 'whole');
    await expect(receive('late', 'whole', true)).rejects.toThrow('or empty it first');
    for (const name of await readdir(at('late'))) await rm(at('late', name));
    await receive('late', 'whole');
    dieBeforeSnapshot();
    await killed('late', 'change');
    await expect(receive('late', 'change')).rejects.toThrow(/changed since late@a.*--force/);
    const { kept } = await receive('late', 'change', true);
    expect(await snapshots('late')).toEqual(['a', kept, 'b']);
    expect(await readFile(at('late', 'new'), 'utf8')).toBe('new');
  });
});

describe('work on a volume that is given up', () => {
  /** Takes the local volume over, which is found in use when all is copied. */
  const failToTakeOver = (name: string, meanwhile = async () => {}, policy = {}): Promise<void> => {
    let looks = 0;
    const localVolume = async (): Promise<string> => {
      if (++looks < 3) return local;
      await meanwhile();
      throw new HoldfastError('CONFLICT', 'a container uses it');
    };
    const options = { localVolume, report: () => {}, signal: new AbortController().signal };
    return takeOverVolume(client, { name, localVolume: 'old', policy }, options);
  };

  it('leaves nothing of an import that fails, not even in the trash', async () => {
    await expect(failToTakeOver('failed')).rejects.toThrow('a container uses it');
    expect(await client.volumes.get('failed')).toBeUndefined();
    expect(await client.volumes.trash()).toEqual([]);
  });

  it('puts a failed import in the trash when somebody has written to it', async () => {
    const failing = failToTakeOver('written', () => writeFile(at('written', 'mine'), 'mine'));
    await expect(failing).rejects.toThrow('a container uses it');
    await holdfast('trash', 'restore', 'written');
    expect(readFileSync(at('written', 'mine'), 'utf8')).toBe('mine');
  });

  it('keeps the files of a failed import that is removed by hand', async () => {
    await holdfast('volume', 'rm', 'written');
    await holdfast('trash', 'restore', 'written');
    expect(readFileSync(at('written', 'mine'), 'utf8')).toBe('mine');
  });

  it('leaves a failed import that somebody has written to, when it has no trash', async () => {
    const write = (): Promise<void> => writeFile(at('untrashed', 'mine'), 'mine');
    await expect(failToTakeOver('untrashed', write, { trashMs: 0 })).rejects.toThrow('uses it');
    expect(await client.volumes.get('untrashed')).toBeDefined();
    expect(await readFile(at('untrashed', 'mine'), 'utf8')).toBe('mine');
  });

  it('does not take what somebody has written for the content of an import that is tried again', async () => {
    const host = client.cluster.identity.name;
    const source = { repository: '', volume: 'old', backup: '', host };
    let looks = 0;
    const localVolume = async (): Promise<string> => {
      if (++looks === 2) await writeFile(at('again', 'mine'), 'mine');
      return local;
    };
    const options = { localVolume, report: () => {}, signal: new AbortController().signal };
    const fill = async (): Promise<string> => {
      await client.volumes.createRestored('again', { source, withPolicy: false });
      return restoreClaimed(client, 'again', options);
    };
    expect([await fill(), await fill()]).toEqual(['failed', 'failed']);
    await rm(at('again', 'mine'));
    expect(await fill()).toBe('done');
    expect(await readdir(at('again'))).toEqual(['old']);
  });

  it('completes an import that ended before it could note that all is there', async () => {
    const host = client.cluster.identity.name;
    const source = { repository: '', volume: 'old', backup: '', host };
    const { signal } = new AbortController();
    const options = { localVolume: async () => local, report: () => {}, signal };
    const fill = async (): Promise<string> => {
      await client.volumes.createRestored('unnoted', { source, withPolicy: false });
      return restoreClaimed(client, 'unnoted', options);
    };
    let tries = 0;
    intercept(client, 'registry.restore-note', async (told, pass) => {
      if (told.isComplete === true && ++tries === 1) throw new HoldfastError('INTERNAL', 'killed');
      return pass(told);
    });
    expect([await fill(), await fill()]).toEqual(['failed', 'done']);
    // Else a third try, after all was moved up, would take the content for somebody else's.
    expect(tries).toBe(2);
    expect(await readdir(at('unnoted'))).toEqual(['old']);
  });

  it('tries an import again when its session has ended', async () => {
    const create = vi.spyOn(client.fileSystem(), 'create');
    onTestFinished(() => create.mockRestore());
    create.mockRejectedValueOnce(new HoldfastError('SESSION_EXPIRED'));
    const { signal } = new AbortController();
    const options = { localVolume: async () => local, report: () => {}, signal };
    await takeOverVolume(client, { name: 'fenced', localVolume: 'old', policy: {} }, options);
    expect(await readFile(at('fenced', 'old'), 'utf8')).toBe('old');
  });

  it('goes on with an import when only a heartbeat gets no answer in time', async () => {
    const own = await connect();
    onTestFinished(() => own.close());
    const pid = cluster.peer(0).nodePid as number;
    const unanswered = Promise.withResolvers<void>();
    let notes = 0;
    intercept(own, 'registry.restore-note', (told, pass) => {
      if (++notes > 1) return pass(told);
      process.kill(pid, 'SIGSTOP');
      return pass(told).finally(() => {
        process.kill(pid, 'SIGCONT');
        unanswered.resolve();
      });
    });
    let looks = 0;
    const localVolume = async (): Promise<string> => {
      if (++looks === 3) await unanswered.promise;
      return local;
    };
    const options = { localVolume, report: () => {}, signal: new AbortController().signal };
    await takeOverVolume(own, { name: 'patient', localVolume: 'old', policy: {} }, options);
    expect(await readFile(at('patient', 'old'), 'utf8')).toBe('old');
  });

  it('says what is left of a copy that is stopped while the cluster is away', async () => {
    await cluster.volume('from');
    await cluster.volume('to');
    writeFileSync(at('from', 'file'), 'content');
    await holdfast('snapshot', 'create', 'from@one');
    const impatient = await connect(5_000);
    const stop = new AbortController();
    const pid = cluster.peer(0).nodePid as number;
    const onProgress = (): void => {
      process.kill(pid, 'SIGSTOP');
      stop.abort(new HoldfastError('EINTR', 'nothing is left behind'));
    };
    const request = {
      from: parseCopySource('from@one'),
      to: parseCopyDestination('to:/copy'),
      overwrite: false,
    };
    const report = { onProgress, onExpected() {}, onWarning() {}, signal: stop.signal };
    try {
      await expect(copyFromSnapshot(impatient, request, report)).rejects.toThrow(
        /could not be removed.*beside to:\/copy/,
      );
    } finally {
      process.kill(pid, 'SIGCONT');
      await impatient.close();
    }
    expect(readdirSync(at('to'))).toEqual([expect.stringMatching(/^\.holdfast-/)]);
  });
});
