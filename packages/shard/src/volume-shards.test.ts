import {
  encode,
  INTERNAL_SESSION,
  type InodeNumber,
  makeChunkId,
  type Operation,
  type PartitionId,
  ROOT_INODE,
  type VolumeNumber,
} from '@holdfast/protocol';
import { CLUSTER_ID } from '@holdfast/rpc/testing/certificate-for';
import { WireClient } from '@holdfast/wire';
import { afterEach, describe, expect, it } from 'vitest';
import {
  commandOf,
  NOWHERE,
  ROOT,
  SHARD,
  start,
  stop,
  VOLUME,
  VOLUME_OPTIONS,
  VolumeSession,
} from './testing/volume-peers.ts';

const FILE = {
  kind: 'file',
  mode: 0o644,
  uid: 0,
  gid: 0,
  rdev: 0,
  target: '',
  exclusive: true,
} as const;
const LOCK = { family: 'flock', type: 'write', start: 0, end: 1, owner: 'o', pid: 1 } as const;

afterEach(stop);

describe('volume shards', () => {
  it('appends no entry that a replica would not know, whoever proposes it', async () => {
    const world = await start(1);
    const { driver } = await world.cluster.leader(SHARD);
    const operation = { op: 'set-quota', quotaBytes: 0, quotaInodes: 0 } as const;
    const good = commandOf(INTERNAL_SESSION, 1, { operation, volume: VOLUME });
    const commands = [
      { ...good, v: 2 },
      { ...good, operation: { op: 'unheard-of' } },
      { ...good, operation: { ...operation, more: true } },
      { ...good, operation: { op: 'prepare-level', level: 1_000 } },
    ];
    for (const data of [Uint8Array.of(0x92), ...commands.map(encode)])
      expect(await driver.propose(SHARD, data)).toMatchObject({ ok: false, code: 'BAD_REQUEST' });
    expect(await driver.propose(SHARD, encode(good))).toMatchObject({ ok: true });
    expect(driver.halted()).toEqual([]);
  });

  it('shows every session at once what another has done, staged or not', async () => {
    const on = await start(3);
    const [a, b] = [
      await new VolumeSession(on, 'a').open(),
      await new VolumeSession(on, 'b').open(),
    ];
    for (let i = 0; i < 20; i += 1) {
      expect(await a.create(`file ${i}`)).toMatchObject({ ok: true });
      expect(await b.view({ view: 'lookup', ...ROOT, name: `file ${i}` })).toBeDefined();
      expect(await b.names()).toHaveLength(i + 1);
    }
  });

  it('answers a repeated command as the first time, also after its leader was killed', async () => {
    const on = await start(3);
    const session = await new VolumeSession(on, 'a').open();
    const operation = {
      op: 'create',
      ...ROOT,
      name: 'once',
      kind: 'file',
      mode: 0o600,
      uid: 1,
      gid: 1,
      rdev: 0,
      target: '',
      exclusive: true,
    } as const;
    const first = await session.execute(operation, VOLUME, 500);
    expect(first).toMatchObject({ ok: true });
    await on.cluster.kill((await on.cluster.leader(SHARD)).number);
    expect(await session.execute(operation, VOLUME, 500)).toEqual(first);
    expect(await session.names()).toEqual(['once']);
  });

  it('tells who leads', async () => {
    const on = await start(3);
    const leader = await on.cluster.leader(SHARD);
    const other = [...on.cluster.peers.values()].find(
      ({ number: peer }) => peer !== leader.number,
    )!;
    await on.cluster.until(() => other.driver.leaderOf(SHARD) === leader.number || undefined);
    const client = new WireClient({
      tls: await on.cluster.client(),
      clusterId: CLUSTER_ID,
      address: on.wires.get(other.number)!.address,
      connectTimeoutMs: 1000,
    });
    on.clients.push(client);
    const header = { shard: SHARD, session: 'a'.repeat(16), hasSuccessor: false };
    await expect(client.call('meta.keepalive', header)).rejects.toMatchObject({
      code: 'NOT_LEADER',
      detail: { leader: leader.number },
    });
  });

  it('refuses what only the cluster itself may do, and what is malformed', async () => {
    const on = await start(1);
    const session = await new VolumeSession(on, 'a').open();
    for (const operation of [
      { op: 'init-volume', ...VOLUME_OPTIONS },
      { op: 'destroy-volume', force: true },
      { op: 'set-quota', quotaBytes: 1, quotaInodes: 1 },
    ] satisfies Operation[]) {
      await expect(session.execute(operation)).rejects.toMatchObject({ code: 'FORBIDDEN' });
    }
    const command = commandOf(INTERNAL_SESSION, 1, {
      volume: VOLUME,
      operation: { op: 'expire-session', expired: session.id },
    });
    await expect(session.call('meta.execute', { command })).rejects.toMatchObject({
      code: 'FORBIDDEN',
    });
    await expect(session.call('meta.view', { session: 'x' })).rejects.toMatchObject({
      code: 'BAD_REQUEST',
    });
    await expect(session.execute({ op: 'nonsense' } as never)).rejects.toMatchObject({
      code: 'BAD_REQUEST',
    });
    const expire = { op: 'expire-session', expired: session.id } as const;
    await expect(session.execute(expire, 0 as VolumeNumber)).rejects.toMatchObject({
      code: 'FORBIDDEN',
    });
    const unknown = { session: 'b'.repeat(16), hasSuccessor: false };
    await expect(session.call('meta.keepalive', unknown)).rejects.toMatchObject({
      code: 'SESSION_EXPIRED',
    });
  });

  it('refuses malformed commands at the door, and lives on when the log has some', async () => {
    const on = await start(1, { inline: NOWHERE });
    const session = await new VolumeSession(on, 'a').open();
    const leader = await on.cluster.leader(SHARD);
    const malformed: [unknown, unknown][] = [
      [2n ** 63n, { op: 'return-delegation' }],
      [VOLUME, { op: 'write-extents', ino: 2, append: false, killPrivileges: false }],
      [VOLUME, { op: 'write-extents', ino: 2, extents: 7, append: false, killPrivileges: false }],
      [VOLUME, null],
    ];
    const isMalformed = expect.objectContaining({ code: 'BAD_REQUEST' });
    for (const [volume, operation] of malformed) {
      const wrong = { volume, operation } as Parameters<typeof commandOf>[2];
      const command = commandOf(session.id, 1_000, wrong);
      await expect(session.call('meta.execute', { command })).rejects.toEqual(isMalformed);
      expect(await leader.driver.propose(SHARD, encode(command))).toEqual(isMalformed);
    }
    expect(await session.create('after')).toMatchObject({ ok: true });
  });

  it('numbers sessions rightly after a query of volume 0, whose keys are those of the shard', async () => {
    const on = await start(1);
    const first = await new VolumeSession(on, 'a').open();
    // The listing has all records written, and so decoded anew.
    await first.names();
    const look = { session: first.id, volume: 0, view: { view: 'attributes', ino: ROOT_INODE } };
    await expect(first.call('meta.view', look)).rejects.toMatchObject({ code: 'ENOENT' });
    const second = await new VolumeSession(on, 'b').open();
    expect(await second.execute({ op: 'acquire-delegation', mode: 'read' })).toMatchObject({
      ok: true,
    });
  });

  it('tells nobody but its sender of a command that was refused or answered before', async () => {
    const on = await start(1);
    const [a, b] = [
      await new VolumeSession(on, 'a').open(),
      await new VolumeSession(on, 'b').open(),
    ];
    const leader = await on.cluster.leader(SHARD);
    expect(await a.execute({ op: 'return-delegation' }, VOLUME, 500)).toMatchObject({ ok: true });
    const operation = { op: 'expire-session', expired: b.id } as const;
    for (const [sequence, ok] of [
      [500, true],
      [501, false],
    ] as const) {
      const command = commandOf(a.id, sequence, { volume: 0 as VolumeNumber, operation });
      expect(await leader.driver.propose(SHARD, encode(command))).toMatchObject({ ok });
    }
    expect(await b.keepalive()).toBeDefined();
    expect(b.notices).toEqual([]);
  });

  it('ends a silent session and gives away what it held; one that is heard lives on', async () => {
    const on = await start(3, { leaseMs: 3_000 });
    const [silent, alive] = [
      await new VolumeSession(on, 'a').open(),
      await new VolumeSession(on, 'b').open(),
    ];
    const delegation = await silent.execute({ op: 'acquire-delegation', mode: 'read' });
    expect(delegation).toMatchObject({ answer: { delegation: { granted: true } } });
    const beating = setInterval(() => void alive.keepalive().catch(() => {}), 100);
    // Silent from the moment on when it is asked to give its delegation back.
    const still = setInterval(() => void silent.keepalive().catch(() => {}), 100);
    silent.onRecall = () => clearInterval(still);
    // Needs the delegation: goes on when its holder has ended.
    expect(await alive.create('after')).toMatchObject({ ok: true });
    clearInterval(beating);
    expect(await silent.create('late')).toMatchObject({ ok: false, code: 'SESSION_EXPIRED' });
    expect(silent.notices.map(({ notice }) => notice.notice)).toContain('recall');
    await on.cluster.until(
      () => silent.notices.some(({ notice }) => notice.notice === 'expired') || undefined,
    );
  });

  it('takes the delegation of a mount whose process ended, and leaves its session to the next one', async () => {
    const on = await start(3, { leaseMs: 3_000 });
    const mount = await new VolumeSession(on, 'a').open();
    const other = await new VolumeSession(on, 'b').open();
    const beating = setInterval(() => {
      for (const session of [mount, other]) void session.keepalive(true).catch(() => {});
    }, 100);
    await mount.execute({ op: 'acquire-delegation', mode: 'read' });
    clearInterval(beating);
    for (const session of [mount, other]) await session.endProcess();
    expect(await other.create('after')).toMatchObject({ ok: true });
    expect(await mount.create('later')).toMatchObject({ ok: true });
  });

  it('knows that a process has ended also when its last heartbeat was still being handled', async () => {
    const on = await start(3, { leaseMs: 1_000 });
    const mount = await new VolumeSession(on, 'a').open();
    const { number: peer } = await on.cluster.leader(SHARD);
    const handlers = new Map<string, (request: object) => Promise<unknown>>();
    const handle = (method: string, ...[, , handler]: [unknown, unknown, never]): void => {
      handlers.set(method, handler);
    };
    on.shards.get(peer)?.register({ handle } as never);
    const closing: (() => void)[] = [];
    const onClose = (listener: () => void): void => void closing.push(listener);
    const calls = { onClose, notify: () => {}, watchClosely: () => {} };
    const connection = { isOpen: true, wasEndedThere: false, ...calls };
    const header = { shard: SHARD, session: mount.id, hasSuccessor: true };
    const request = { header, connection, peer: { role: 'node' } };
    await handlers.get('meta.keepalive')?.(request);
    const last = handlers.get('meta.keepalive')?.(request);
    Object.assign(connection, { isOpen: false, wasEndedThere: true });
    for (const listener of closing) listener();
    await last;
    const silent = await new VolumeSession(on, 'b').open();
    await silent.keepalive(false);
    await on.cluster.until(
      () => silent.notices.some(({ notice }) => notice.notice === 'expired') || undefined,
    );
    expect(await mount.create('later')).toMatchObject({ ok: true });
  });

  it('gets delegations back before another session changes the volume, and gives none meanwhile', async () => {
    const on = await start(3);
    const [holder, other] = [
      await new VolumeSession(on, 'a').open(),
      await new VolumeSession(on, 'b').open(),
    ];
    const second = await new VolumeSession(on, 'c').open();
    const acquire = { op: 'acquire-delegation', mode: 'read' } as const;
    await holder.execute(acquire);
    await second.execute(acquire);
    expect(await other.names()).toEqual([]);
    expect(holder.notices).toEqual([]);
    const order: string[] = [];
    const isAsked = Promise.withResolvers<void>();
    second.onRecall = () => isAsked.resolve();
    holder.onRecall = () => {
      void (async () => {
        await isAsked.promise;
        expect(await other.execute(acquire)).toMatchObject({
          answer: { delegation: { granted: false } },
        });
        await holder.execute({ op: 'return-delegation' });
        order.push('one returned');
        await second.execute({ op: 'return-delegation' });
        order.push('both returned');
      })();
    };
    expect(await other.create('x')).toMatchObject({ ok: true });
    order.push('changed');
    expect(order[0]).toBe('one returned');
    expect([...order].sort()).toEqual(['both returned', 'changed', 'one returned']);
    expect(await other.execute(acquire)).toMatchObject({
      answer: { delegation: { granted: true } },
    });
  });

  it.each([
    ['looks', (other: VolumeSession) => other.names()],
    ['changes something', (other: VolumeSession) => other.create('x')],
    [
      'takes a lock',
      (other: VolumeSession) => other.execute({ op: 'set-lock', ino: ROOT_INODE, lock: LOCK }),
    ],
    [
      'has a snapshot made',
      (other: VolumeSession) => other.execute({ op: 'create-snapshot', name: 's' }),
    ],
  ] as const)('asks who holds a volume exclusively before somebody else %s', async (_, act) => {
    const on = await start(3);
    const [holder, other] = [
      await new VolumeSession(on, 'a').open(),
      await new VolumeSession(on, 'b').open(),
    ];
    expect(await holder.execute({ op: 'acquire-delegation', mode: 'write' })).toMatchObject({
      answer: { delegation: { granted: true } },
    });
    const order: string[] = [];
    holder.onRecall = () => {
      holder.onRecall = () => {};
      void (async () => {
        const operation = { op: 'create', ...ROOT, name: 'told late', ...FILE } as const;
        const steps = [{ timeNs: 1n, operation }];
        expect(await holder.execute({ op: 'batch', steps, nextInode: 3 })).toMatchObject({
          ok: true,
        });
        order.push('told');
        await holder.execute({ op: 'return-delegation' });
      })();
    };
    await act(other);
    order.push('done');
    expect(order).toEqual(['told', 'done']);
    expect(await other.names()).toContain('told late');
    const late = { op: 'batch', steps: [], nextInode: 3 } as const;
    expect(await holder.execute(late)).toMatchObject({ ok: false, code: 'CONFLICT' });
  });

  it('answers a batch that has taken effect, and comes again, without another entry in the log', async () => {
    const on = await start(1);
    const holder = await new VolumeSession(on, 'a').open();
    await holder.execute({ op: 'acquire-delegation', mode: 'write' });
    const operation = { op: 'create', ...ROOT, name: 'once', ...FILE } as const;
    const batch = { op: 'batch', steps: [{ timeNs: 1n, operation }], nextInode: 3 } as const;
    expect(await holder.execute(batch, VOLUME, 9)).toMatchObject({ ok: true });
    const { driver } = await on.cluster.leader(SHARD);
    const before = driver.status(SHARD)?.applied;
    expect(await holder.execute(batch, VOLUME, 9)).toMatchObject({ ok: true });
    expect(driver.status(SHARD)?.applied).toBe(before);
    expect(await holder.execute(batch, VOLUME, 10)).toMatchObject({ ok: false });
  });

  it('lets others read right after a downgrade, and recalls again when they change it', async () => {
    const on = await start(3);
    const [holder, other] = [
      await new VolumeSession(on, 'a').open(),
      await new VolumeSession(on, 'b').open(),
    ];
    await holder.execute({ op: 'acquire-delegation', mode: 'write' });
    const order: string[] = [];
    holder.onRecall = () => {
      holder.onRecall = () => {
        order.push('asked again');
        holder.onRecall = () => {};
        void holder.execute({ op: 'return-delegation' });
      };
      order.push('asked');
      void holder.execute({ op: 'downgrade-delegation' });
    };
    expect(await other.names()).toEqual([]);
    order.push('looked');
    await other.create('x');
    expect(order).toEqual(['asked', 'looked', 'asked again']);
  });

  it('tells a session that asks again what it got, although others want it by then', async () => {
    const on = await start(3);
    const [holder, other] = [
      await new VolumeSession(on, 'a').open(),
      await new VolumeSession(on, 'b').open(),
    ];
    const make = {
      op: 'create',
      parent: ROOT_INODE,
      name: 'd',
      ...FILE,
      kind: 'directory',
    } as const;
    await holder.execute(make);
    const around = (ROOT_INODE + 1) as InodeNumber;
    const ask = { op: 'acquire-delegation', mode: 'write', directories: [around] } as const;
    const granted = { answer: { delegation: { granted: true, directories: [around] } } };
    expect(await holder.execute(ask, VOLUME, 500)).toMatchObject(granted);
    // Listing ahead does not count as wanting it.
    const ahead = {
      view: 'read-directory',
      ino: ROOT_INODE,
      after: 0,
      count: 9,
      isAhead: true,
    } as const;
    expect(await other.view(ahead)).toEqual({ entries: [], end: false });
    const answers: unknown[] = [];
    holder.onRecall = () => {
      void (async () => {
        answers.push(await holder.execute(ask, VOLUME, 500), await holder.execute(ask));
        await holder.execute({ op: 'return-delegation', directories: [around] });
      })();
    };
    await other.execute({ ...make, parent: around });
    const refused = { answer: { delegation: { granted: false } } };
    expect(answers).toEqual([granted, refused].map((one) => expect.objectContaining(one)));
  });

  it('shows a snapshot to every session, without recalling the volume from who holds it', async () => {
    const on = await start(3);
    const [holder, other] = [
      await new VolumeSession(on, 'a').open(),
      await new VolumeSession(on, 'b').open(),
    ];
    await holder.execute({ op: 'acquire-delegation', mode: 'read' });
    await holder.create('then');
    const taken = await holder.execute({ op: 'create-snapshot', name: 's' });
    const at = taken.ok ? taken.answer.snapshot!.generation : 0;
    await holder.execute({ op: 'unlink', ...ROOT, name: 'then' });
    await holder.create('now');
    const then = { view: 'lookup', ...ROOT, name: 'then', at } as const;
    const list = { view: 'read-directory', ino: ROOT_INODE, after: 0, count: 9, at } as const;
    const isGone = expect.objectContaining({ code: 'ESTALE' });
    for (const isAfterKill of [false, true]) {
      if (isAfterKill) await on.cluster.kill((await on.cluster.leader(SHARD)).number);
      expect(await other.view(then)).toMatchObject({ attributes: { nlink: 1 } });
      expect(await other.view(list)).toMatchObject({ entries: [{ name: 'then' }], end: true });
      await expect(other.view({ ...then, at: at + 1 })).rejects.toEqual(isGone);
    }
    expect(holder.notices.map(({ notice }) => notice.notice)).not.toContain('recall');
    await holder.execute({ op: 'remove-snapshot', name: 's' });
    await expect(other.view(then)).rejects.toEqual(isGone);
  });

  it('gives up a recall that nobody answers, within its bound', async () => {
    const on = await start(1, { recallWaitMs: 300 });
    const [holder, other] = [
      await new VolumeSession(on, 'a').open(),
      await new VolumeSession(on, 'b').open(),
    ];
    await holder.execute({ op: 'acquire-delegation', mode: 'read' });
    await expect(other.create('x')).rejects.toMatchObject({
      code: 'DELEGATED',
      detail: { sessions: [holder.id] },
    });
  });

  it('tells other sessions of orphans, and again when they come back', async () => {
    const on = await start(3);
    const [a, b] = [
      await new VolumeSession(on, 'a').open(),
      await new VolumeSession(on, 'b').open(),
    ];
    await a.create('gone');
    const removed = await a.execute({ op: 'unlink', ...ROOT, name: 'gone' });
    const orphan = removed.ok ? removed.answer.orphan : undefined;
    const notice = { notice: 'orphans', volume: VOLUME, inos: [orphan] };
    await on.cluster.until(() => b.notices.length > 0 || undefined);
    expect(b.notices[0]).toEqual({ shard: SHARD, session: b.id, notice });
    expect(a.notices).toEqual([]);
    await on.cluster.kill((await on.cluster.leader(SHARD)).number);
    b.notices.length = 0;
    await b.keepalive();
    await on.cluster.until(() => b.notices.length > 0 || undefined);
    expect(b.notices[0]).toEqual({ shard: SHARD, session: b.id, notice });
  });

  it('collects chunks that nothing refers to any more', async () => {
    const on = await start(3);
    const session = await new VolumeSession(on, 'a').open();
    const created = await session.create('file');
    const { ino } = (created.ok ? created.answer.attributes : undefined)!;
    const chunk = makeChunkId(5 as PartitionId, '0123456789ab', 1);
    const source = { kind: 'chunk', chunk, chunkOffset: 0, chunkLength: 4096 } as const;
    const extents = [{ offset: 0, length: 4096, source }];
    const write = {
      op: 'write-extents',
      ino,
      extents,
      append: false,
      killPrivileges: false,
    } as const;
    expect(await session.execute(write)).toMatchObject({ ok: true });
    await session.execute({ op: 'unlink', ...ROOT, name: 'file' });
    await session.execute({ op: 'release-orphans', inos: [ino] });
    await on.cluster.until(() => on.deleted.has(chunk) || undefined);
  });

  it('keeps everything through kills of all peers, and snapshots to one that was away', async () => {
    const on = await start(3, { everyEntries: 40 });
    const session = await new VolumeSession(on, 'a').open();
    const leader = await on.cluster.leader(SHARD);
    const away = [1, 2, 3].find((peer) => peer !== leader.number)!;
    await on.cluster.kill(away);
    const names = Array.from({ length: 120 }, (_, i) => `file ${i}`);
    for (const name of names) await session.create(name);
    await on.cluster.until(() => leader.driver.status(SHARD)!.firstIndex > 40 || undefined);
    const back = await on.cluster.startPeer(away, 'join');
    const commit = leader.driver.status(SHARD)!.commit;
    await on.cluster.until(() => back.driver.status(SHARD)!.applied >= commit || undefined);
    for (const peer of [1, 2, 3]) await on.cluster.kill(peer);
    await Promise.all([1, 2, 3].map((peer) => on.cluster.startPeer(peer, 'join')));
    expect((await session.names()).sort()).toEqual(names.sort());
    const digests = await on.cluster.until(() => {
      const all = [...on.shards.values()].map((shards) => shards.digests()[0]?.[1].at(-1));
      return all.every((mark) => mark?.[0] === all[0]?.[0]) ? all : undefined;
    });
    expect(digests[0]?.[1][0]).toBeGreaterThan(120);
    expect(new Set(digests.map((mark) => String(mark))).size).toBe(1);
  });
});
