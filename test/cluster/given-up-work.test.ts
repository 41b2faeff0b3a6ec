import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { ClusterClient } from '@holdfast/client';
import { HoldfastError } from '@holdfast/protocol';
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import { takeOverVolume } from '../../packages/volume-jobs/src/restore/take-over.ts';
import { restoreClaimed } from '../../packages/volume-jobs/src/restore/volume-restorer.ts';
import {
  copyFromSnapshot,
  parseCopyDestination,
  parseCopySource,
} from '../../packages/volume-jobs/src/snapshot-copy.ts';
import { type LocalCluster, startLocalCluster } from '../demo/local-cluster.ts';

describe('work on a volume that is given up', () => {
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
    const note = client.volumes.noteRestore.bind(client.volumes);
    const notes = vi.spyOn(client.volumes, 'noteRestore').mockImplementation(async (...told) => {
      if (told[1].isComplete === true) throw new HoldfastError('INTERNAL', 'killed');
      await note(...told);
    });
    onTestFinished(() => notes.mockRestore());
    expect([await fill(), await fill()]).toEqual(['failed', 'done']);
    expect(await readdir(at('unnoted'))).toEqual(['old']);
  });

  it('goes on with an import when only a sign of life gets no answer in time', async () => {
    const own = await connect();
    onTestFinished(() => own.close());
    const pid = cluster.peer(0).nodePid as number;
    const note = own.volumes.noteRestore.bind(own.volumes);
    const unanswered = Promise.withResolvers<void>();
    vi.spyOn(own.volumes, 'noteRestore').mockImplementationOnce((...told) => {
      process.kill(pid, 'SIGSTOP');
      return note(...told).finally(() => {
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
