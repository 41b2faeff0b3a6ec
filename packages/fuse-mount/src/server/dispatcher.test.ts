import { closeSync, constants, mkdtempSync, readSync, rmSync, writeSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { messageSocketPair } from '@holdfast/linux/testing/socket-pair';
import {
  ERRNO,
  type FileSystem,
  HoldfastError,
  type Invalidation,
  type NodeReference,
  type RequestContext,
  type VolumeNumber,
} from '@holdfast/protocol';
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { PollReadiness, watch } from '../device/readiness.ts';
import { VolumeFences } from '../fencing/fences.ts';
import { OPCODE } from '../kernel/abi.ts';
import { LOCK_IS_FLOCK, WRITE_FLAG } from '../kernel/flags.ts';
import { MOUNT_LIMITS } from '../limits.ts';
import { WriteLocks } from '../locks/write-locks.ts';
import { MountServer, type MountServerOptions } from './mount-server.ts';

const F_UNLCK = 2;

/** Bodies that each operation decodes from; 64 zero bytes do for those of fixed layout. */
const ZEROS = Buffer.alloc(64);
const INIT_FLAGS = 0x73ff_fffb;

function request(opcode: number, unique: bigint, body: Buffer): Buffer {
  const bytes = Buffer.alloc(40 + body.length);
  bytes.writeUInt32LE(bytes.length, 0);
  bytes.writeUInt32LE(opcode, 4);
  bytes.writeBigUInt64LE(unique, 8);
  bytes.writeBigUInt64LE((1n << 40n) | 1n, 16);
  body.copy(bytes, 40);
  return bytes;
}

function initBody(): Buffer {
  const body = Buffer.alloc(64);
  [7, 45, 131_072, INIT_FLAGS, 0x5fd].forEach((value, index) => {
    body.writeUInt32LE(value, index * 4);
  });
  return body;
}

const TIMES = { atimeNs: 0n, mtimeNs: 0n, ctimeNs: 0n, birthNs: 0n };
const SIZES = { nlink: 1, size: 0, allocatedBytes: 0, rdev: 0 };
const ATTRIBUTES = { ino: 2, kind: 'file', mode: 0o644, uid: 0, gid: 0, ...SIZES, ...TIMES };

/** Methods that are told something and do nothing. */
const NOTICES: ReadonlySet<string> = new Set([
  'onInvalidate',
  'onLockWanted',
  'keepReferenced',
  'isCached',
  'knownRights',
  'delegationEpochOf',
  'answered',
  'resumed',
  'forgotten',
  'openDirectory',
]);

/** A file system whose every method does the same. */
function everyMethod(run: (context: RequestContext | undefined) => unknown): FileSystem {
  const isContext = (arg: unknown): arg is RequestContext =>
    typeof arg === 'object' && arg !== null && 'requestId' in arg;
  return new Proxy({} as FileSystem, {
    get: (_target, method) =>
      NOTICES.has(String(method)) ? () => {} : (...args: unknown[]) => run(args.find(isContext)),
  });
}

/** The kernel's end of a connection: a socket that keeps messages apart, as /dev/fuse does. */
class Kernel {
  readonly #pair = messageSocketPair();
  readonly #buffer = Buffer.alloc(65_536);
  readonly answers: { unique: bigint; errno: number; bytes: Buffer }[] = [];

  get daemonEnd(): number {
    return this.#pair[1];
  }

  get ownEnd(): number {
    return this.#pair[0];
  }

  send(bytes: Buffer): boolean {
    try {
      writeSync(this.ownEnd, bytes);
      return true;
    } catch {
      return false; // the queue is full, as the kernel's never is
    }
  }

  /** Takes all replies that have come. */
  receive(): this['answers'] {
    for (;;) {
      let length: number;
      try {
        length = readSync(this.ownEnd, this.#buffer);
      } catch {
        return this.answers;
      }
      const bytes = Buffer.from(this.#buffer.subarray(0, length));
      const unique = bytes.readBigUInt64LE(8);
      this.answers.push({ unique, errno: 0 - bytes.readInt32LE(4), bytes });
    }
  }

  close(): void {
    closeSync(this.ownEnd);
    closeSync(this.daemonEnd);
  }
}

describe.each([
  ['the event loop', watch],
  ['poll(2)', (descriptor: number) => new PollReadiness(descriptor)],
])('requests of a device watched by %s', (_way, readiness) => {
  let kernel: Kernel;
  let server: MountServer;
  let problems: string[];

  beforeEach(() => {
    kernel = new Kernel();
    problems = [];
  });
  afterEach(async () => {
    await server.stop();
    kernel.close();
  });

  function start(fileSystem: FileSystem, state: Partial<MountServerOptions>): void {
    server = MountServer.start({
      ...state,
      descriptor: kernel.daemonEnd,
      fileSystem,
      features: { clusterLocks: true },
      observer: { onProblem: (event) => problems.push(event) },
      readiness,
    });
  }

  async function serve(fileSystem: FileSystem, state = {}): Promise<void> {
    start(fileSystem, state);
    kernel.send(request(OPCODE.init, 2n, initBody()));
    await expect.poll(() => kernel.receive().length).toBe(1);
    expect(kernel.answers.splice(0)).toMatchObject([{ unique: 2n, errno: 0 }]);
  }

  it('are known not to come again after a restart, though no program sends a new one', async () => {
    const stateDirectory = mkdtempSync(join(tmpdir(), 'holdfast-dispatcher-'));
    onTestFinished(() => rmSync(stateDirectory, { recursive: true }));
    const fileSystem = everyMethod(() => {});
    await serve(fileSystem, { stateDirectory });
    await server.stop();
    const resumed = vi.fn<() => void>();
    start(Object.create(fileSystem, { resumed: { value: resumed } }) as FileSystem, {
      stateDirectory,
    });
    await expect.poll(() => resumed).toHaveBeenCalledOnce();
  });

  it.each([
    { failure: 'NO_QUORUM', session: 'lives', errno: 0, writes: 2 },
    { failure: 'ENOSPC', session: 'lives', errno: 0, writes: 2 },
    { failure: 'BUCKET_FAILED', session: 'lives', errno: 0, writes: 2 },
    { failure: 'NO_QUORUM', session: 'ends', errno: ERRNO['ESTALE'], writes: 1 },
  ] as const)(
    'wait out $failure on an image, and only while the session lives: it $session',
    async ({ failure, session, errno, writes }) => {
      let invalidate: Parameters<FileSystem['onInvalidate']>[0] | undefined;
      const write = vi.fn<FileSystem['write']>().mockResolvedValue(0);
      write.mockRejectedValueOnce(new HoldfastError(failure));
      const own = {
        write,
        onInvalidate: (listener: typeof invalidate) => {
          invalidate = listener;
        },
      };
      const others = everyMethod(() => ({ isAlone: false }));
      await serve(Object.setPrototypeOf(own, others) as FileSystem, { hasImage: () => true });
      const open = Buffer.alloc(64);
      open.writeUInt32LE(constants.O_RDWR, 0);
      kernel.send(request(OPCODE.open, 4n, open));
      await expect.poll(() => kernel.receive()).toMatchObject([{ errno: 0 }]);
      // struct fuse_write_in: the handle, the size, the flags. One byte follows.
      const body = Buffer.alloc(41);
      body.writeBigUInt64LE(4n, 0);
      body.writeUInt32LE(1, 16);
      body.writeUInt32LE(WRITE_FLAG.lockOwner, 20);
      kernel.send(request(OPCODE.write, 6n, body));
      await vi.waitUntil(() => problems.includes('request.postponed'), { interval: 1 });
      const volume = 1 as NodeReference['volume'];
      if (session === 'ends') await invalidate?.({ what: 'handles', volume, why: 'session-ended' });
      await expect.poll(() => kernel.receive()[1], { timeout: 30_000 }).toMatchObject({ errno });
      expect(write).toHaveBeenCalledTimes(writes);
    },
  );

  it.each(['open', 'create'] as const)(
    'leave nothing open when an earlier daemon has done the %s, and the next one refuses it',
    async (op) => {
      const stateDirectory = mkdtempSync(join(tmpdir(), 'holdfast-dispatcher-'));
      onTestFinished(() => rmSync(stateDirectory, { recursive: true }));
      const node = { volume: 1, ino: 1 } as NodeReference;
      const made = { node, attributes: ATTRIBUTES, validMs: 0, created: true };
      const fileSystem = everyMethod(async () => made);
      await serve(fileSystem, { stateDirectory });
      const body = Buffer.concat([Buffer.alloc(16), Buffer.from('name\0')]);
      kernel.send(request(OPCODE[op], 4n, body));
      await expect.poll(() => kernel.receive()).toMatchObject([{ errno: 0 }]);
      await server.stop();
      const fences = new VolumeFences(join(stateDirectory, 'volumes'));
      fences.raise(node.volume);
      const inherited = vi.spyOn(WriteLocks.prototype, 'inherited');
      onTestFinished(() => inherited.mockRestore());
      start(fileSystem, { stateDirectory, fences });
      kernel.send(request(OPCODE[op], 2n ** 63n + 4n, body));
      await expect.poll(() => kernel.receive().at(-1)?.errno).toBe(ERRNO['ESTALE']);
      expect(server.openFiles).toBe(0);
      const writeLocks = inherited.mock.contexts[0] as WriteLocks;
      expect(writeLocks.mayEnd({ type: 'unlock' } as never)).toBe(false);
    },
  );

  const silent: readonly number[] = [OPCODE.forget, OPCODE.batchForget, OPCODE.interrupt];
  const answered = [...Object.values(OPCODE), 47, 53, 99].filter(
    (opcode) => opcode !== OPCODE.init && !silent.includes(opcode),
  );

  it.each([
    ['refuses with ENOENT', 2, () => Promise.reject(new HoldfastError('ENOENT'))],
    ['rejects with what is not a HoldfastError', 5, () => Promise.reject(new TypeError('bug'))],
    [
      'throws',
      5,
      () => {
        throw new RangeError('bug');
      },
    ],
    ['answers nonsense', 5, () => Promise.resolve(undefined)],
  ])('are answered exactly once when the file system %s', async (_title, errno, run) => {
    await serve(everyMethod(run));
    for (const opcode of [...answered, ...silent]) {
      kernel.send(request(opcode, BigInt(opcode) * 2n + 1000n, ZEROS));
    }
    await expect.poll(() => kernel.receive().length).toBe(answered.length);
    const uniques = kernel.answers.map(({ unique }) => (unique - 1000n) / 2n);
    expect(uniques.map(Number).sort((a, b) => a - b)).toEqual([...answered].sort((a, b) => a - b));
    const lookup = kernel.answers.find(({ unique }) => unique === 1002n);
    expect(lookup?.errno).toBe(errno);
  });

  it('are refused, not lost, when their bytes are wrong', async () => {
    await serve(everyMethod(() => Promise.reject(new HoldfastError('ENOENT'))));
    const short = request(OPCODE.open, 4n, Buffer.alloc(3));
    const lying = request(OPCODE.open, 6n, ZEROS);
    lying.writeUInt32LE(4000, 0);
    kernel.send(request(OPCODE.open, 8n, ZEROS).subarray(0, 20));
    // These want no answer, not even when they are wrong.
    for (const opcode of silent) kernel.send(request(opcode, 10n, Buffer.alloc(3)));
    kernel.send(short);
    kernel.send(lying);
    await expect.poll(() => kernel.receive().length).toBe(2);
    expect(kernel.answers.map(({ unique, errno }) => [unique, errno])).toEqual([
      [4n, 22],
      [6n, 22],
    ]);
    expect(problems).toEqual(['request.unreadable', ...Array(5).fill('request.refused')]);
  });

  it('are refused without a line in the log when an offset is too large', async () => {
    await serve(everyMethod(() => {}));
    kernel.send(request(OPCODE.fallocate, 4n, Buffer.alloc(32).fill(0x3f, 8, 16)));
    await expect.poll(() => kernel.receive()).toMatchObject([{ errno: ERRNO.EFBIG }]);
    expect(problems).toEqual([]);
  });

  it('keep their newer id when they are sent again while under way', async () => {
    const release = Promise.withResolvers<void>();
    let calls = 0;
    await serve(
      everyMethod(() => {
        calls += 1;
        return release.promise.then(() => Promise.reject(new HoldfastError('ENOENT')));
      }),
    );
    kernel.send(request(OPCODE.readlink, 4n, ZEROS));
    kernel.send(request(OPCODE.readlink, 2n ** 63n + 4n, ZEROS));
    kernel.send(request(OPCODE.access, 6n, ZEROS));
    await expect.poll(() => kernel.receive().length).toBe(1);
    release.resolve();
    await expect.poll(() => kernel.receive().length).toBe(2);
    expect(kernel.answers.map(({ unique }) => unique)).toEqual([6n, 2n ** 63n + 4n]);
    expect(calls).toBe(1);
  });

  it.each([
    [[], OPCODE.readlink],
    [[10], OPCODE.readlink],
    [[], OPCODE.setlkw],
  ])(
    'of an earlier daemon begin in their first order, before %j (opcode %i)',
    async (later: number[], opcode) => {
      const begun: unknown[] = [];
      await serve(
        everyMethod((context) => {
          begun.push(context?.requestId);
          throw new HoldfastError('ENOENT');
        }),
      );
      for (const id of [8n, 4n, 6n]) kernel.send(request(opcode, 2n ** 63n + id, ZEROS));
      for (const id of later) kernel.send(request(opcode, BigInt(id), ZEROS));
      await expect.poll(() => kernel.receive().length).toBe(3 + later.length);
      expect(begun).toEqual([4, 6, 8, ...later]);
    },
  );

  it.each(['fail', 'succeed'])('are left to the next daemon when they %s late', async (how) => {
    const [begun, waiting] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
    await serve(
      everyMethod(() => {
        begun.resolve();
        return waiting.promise;
      }),
    );
    kernel.send(request(OPCODE.setlkw, 4n, ZEROS));
    await begun.promise;
    await server.stop();
    if (how === 'fail') waiting.reject(new HoldfastError('UNREACHABLE'));
    else waiting.resolve();
    await new Promise(setImmediate);
    expect(kernel.receive()).toEqual([]);
  });

  it('that write back pages of an unknown file get ESTALE', async () => {
    await serve(everyMethod(() => undefined));
    const body = Buffer.alloc(41);
    body.writeUInt32LE(1, 16);
    body.writeUInt32LE(WRITE_FLAG.fromCache, 20);
    kernel.send(request(OPCODE.write, 4n, body));
    await expect.poll(() => kernel.receive().length).toBe(1);
    expect(kernel.answers[0]?.errno).toBe(ERRNO['ESTALE']);
  });

  it('that write back pages are answered before a recall ends, though the kernel does not wait', async () => {
    const order: string[] = [];
    const finish = Promise.withResolvers<void>();
    let invalidate: (what: Invalidation) => Promise<void> = () => Promise.reject(new Error());
    const methods: Partial<Record<keyof FileSystem, (...args: never[]) => unknown>> = {
      onInvalidate: (listener: typeof invalidate) => {
        invalidate = listener;
      },
      onLockWanted: () => {},
      keepReferenced: () => {},
      open: async () => ({ isAlone: false }),
      answered: () => {},
      isCached: () => true,
      delegationEpochOf: () => 1,
      writeBack: () => finish.promise.then(() => order.push('written')),
    };
    await serve(methods as unknown as FileSystem);
    kernel.send(request(OPCODE.open, 4n, ZEROS));
    await expect.poll(() => kernel.receive().length).toBe(1);
    const body = Buffer.alloc(41);
    body.writeBigUInt64LE(4n, 0);
    body.writeUInt32LE(1, 16);
    body.writeUInt32LE(WRITE_FLAG.fromCache, 20);
    kernel.send(request(OPCODE.write, 6n, body));
    const recalled = invalidate({ what: 'volume', volume: 1 as VolumeNumber }).then(() =>
      order.push('recalled'),
    );
    await expect.poll(() => kernel.receive().length > 1 && !server.isNotifying).toBe(true);
    await invalidate({ what: 'volume', volume: 2 as VolumeNumber }); // others are not held up
    finish.resolve();
    await recalled;
    expect(order).toEqual(['written', 'recalled']);
  });

  it('are remembered until their answers have left, with each step', async () => {
    const opened = Promise.withResolvers<void>();
    const forgotten: [id: number, answers: number][] = [];
    const node = { volume: 1, ino: 2 };
    const methods: Partial<Record<keyof FileSystem, (...args: never[]) => unknown>> = {
      onInvalidate: () => {},
      onLockWanted: () => {},
      keepReferenced: () => {},
      create: async () => ({ node, attributes: ATTRIBUTES, validMs: 0, created: true }),
      open: () => opened.promise.then(() => ({ isAlone: false })),
      answered: (id: number) => forgotten.push([id, kernel.receive().length]),
    };
    await serve(methods as unknown as FileSystem);
    const body = Buffer.concat([Buffer.alloc(16), Buffer.from('name\0')]);
    kernel.send(request(OPCODE.create, 4n, body));
    kernel.send(request(OPCODE.readlink, 6n, ZEROS));
    await expect.poll(() => forgotten).toEqual([[6, 1]]);
    opened.resolve();
    await expect.poll(() => forgotten.length).toBe(3);
    expect(forgotten.slice(1)).toEqual([
      [4, 2],
      [5, 2],
    ]);
    expect(kernel.answers.map(({ unique, errno }) => [unique, errno])).toEqual([
      [6n, 5],
      [4n, 0],
    ]);
  });

  it('that close a file are worked off before its locks are said to be free', async () => {
    const order: string[] = [];
    const asked = Promise.withResolvers<NodeReference>();
    const finish = Promise.withResolvers<void>();
    let wantLock: (node: NodeReference) => Promise<void> = () => Promise.reject(new Error());
    const methods: Partial<Record<keyof FileSystem, (...args: never[]) => unknown>> = {
      onInvalidate: () => {},
      onLockWanted: (listener: typeof wantLock) => {
        wantLock = listener;
      },
      keepReferenced: () => {},
      open: async () => ({ isAlone: false }),
      answered: () => {},
      isCached: () => true,
      release: async () => {},
      releaseLocks: async (node: NodeReference) => {
        asked.resolve(node);
        await finish.promise;
        order.push('given up');
      },
    };
    await serve(methods as unknown as FileSystem);
    kernel.send(request(OPCODE.open, 4n, ZEROS));
    await expect.poll(() => kernel.receive().length).toBe(1);
    const body = Buffer.alloc(24);
    body.writeBigUInt64LE(4n, 0);
    body.writeUInt32LE(2, 12); // FUSE_RELEASE_FLOCK_UNLOCK
    kernel.send(request(OPCODE.release, 6n, body));
    // It has not been read yet.
    const told = wantLock({ volume: 1, ino: 1 } as NodeReference).then(() => order.push('told'));
    expect(await asked.promise).toEqual({ volume: 1, ino: 1 });
    await wantLock({ volume: 1, ino: 2 } as NodeReference); // others are not held up
    finish.resolve();
    await told;
    expect(order).toEqual(['given up', 'told']);
  });

  it('that close a file end a flock that has failed, which the kernel does not mention', async () => {
    const released: unknown[] = [];
    const methods: Partial<Record<keyof FileSystem, (...args: never[]) => unknown>> = {
      ...Object.fromEntries([...NOTICES, 'release'].map((name) => [name, () => {}])),
      open: async () => ({ isAlone: false }),
      setLock: () => Promise.reject(new HoldfastError('UNREACHABLE')),
      releaseLocks: async (_, family, owner) => released.push(family, owner),
    };
    await serve(methods as unknown as FileSystem);
    const body = Buffer.alloc(64);
    body.writeBigUInt64LE(4n, 0);
    body.writeUInt32LE(LOCK_IS_FLOCK, 40);
    for (const [index, opcode] of [OPCODE.open, OPCODE.setlk, OPCODE.release].entries()) {
      kernel.send(request(opcode, BigInt(4 + 2 * index), body));
      await expect.poll(() => kernel.receive().length).toBe(index + 1);
    }
    expect(released).toEqual(['flock', '4']);
  });

  it('wait in the kernel when too many are under way, and are all answered in the end', async () => {
    const waiting: (() => void)[] = [];
    let running = 0;
    let runningMax = 0;
    await serve(
      everyMethod(async () => {
        running += 1;
        runningMax = Math.max(running, runningMax);
        await new Promise<void>((resolve) => waiting.push(resolve));
        running -= 1;
        throw new HoldfastError('ENOENT');
      }),
    );
    const limit = MOUNT_LIMITS.runningPerVolumeMax + MOUNT_LIMITS.queuedMax;
    const turn = () => new Promise((resolve) => setTimeout(resolve, 2));
    let sent = 0;
    // What the daemon does not read fills the socket, whose buffer is far less than the excess sent.
    for (let fullTurns = 0; sent < limit + 3000 && fullTurns < 50;) {
      if (kernel.send(request(OPCODE.readlink, BigInt(sent * 2 + 4), ZEROS))) {
        sent += 1;
        fullTurns = 0;
      } else {
        fullTurns += 1;
        await turn();
      }
    }
    expect(sent).toBeGreaterThanOrEqual(limit);
    expect(sent).toBeLessThan(limit + 3000);
    expect(runningMax).toBe(MOUNT_LIMITS.runningPerVolumeMax);
    // A few at a time, since the socket buffers only a few replies.
    while (kernel.receive().length < sent) {
      for (const resolve of waiting.splice(0, 32)) resolve();
      await turn();
    }
    expect(new Set(kernel.answers.map(({ unique }) => unique)).size).toBe(sent);
    expect(runningMax).toBe(MOUNT_LIMITS.runningPerVolumeMax);
  });

  it('wait for locks without holding up the others, and end by an interrupt', async () => {
    await serve(
      everyMethod((context) => {
        if (context === undefined || context.requestId >= 100_000) {
          return Promise.reject(new HoldfastError('ENOENT'));
        }
        return new Promise((_resolve, reject) => {
          context.signal?.addEventListener('abort', () => reject(new HoldfastError('EINTR')));
        });
      }),
    );
    const waits = MOUNT_LIMITS.runningPerVolumeMax + 50;
    for (let index = 0; index < waits; index += 1) {
      kernel.send(request(OPCODE.setlkw, BigInt(index * 2 + 4), ZEROS));
    }
    kernel.send(request(OPCODE.readlink, 100_000n, ZEROS));
    await expect.poll(() => kernel.receive().length).toBe(1);
    expect(kernel.answers.splice(0)).toMatchObject([{ unique: 100_000n, errno: 2 }]);
    for (let index = 0; index < waits; index += 1) {
      const body = Buffer.alloc(8);
      body.writeBigUInt64LE(BigInt(index * 2 + 4));
      kernel.send(request(OPCODE.interrupt, BigInt(index * 2 + 5), body));
    }
    await expect.poll(() => kernel.receive().length).toBe(waits);
    expect(kernel.answers.every(({ errno }) => errno === 4)).toBe(true);
  });

  it('give up a lock although a handled signal comes meanwhile', async () => {
    const told = Promise.withResolvers<void>();
    await serve(
      everyMethod(async (context) => {
        if (context?.requestId !== 4) throw new HoldfastError('ENOENT');
        await told.promise;
        if (context.signal?.aborted === true) throw new HoldfastError('EINTR');
        return {};
      }),
    );
    const unlock = Buffer.alloc(64);
    unlock.writeUInt32LE(F_UNLCK, 32);
    kernel.send(request(OPCODE.setlkw, 4n, unlock));
    const interrupt = Buffer.alloc(8);
    interrupt.writeBigUInt64LE(4n);
    kernel.send(request(OPCODE.interrupt, 5n, interrupt));
    kernel.send(request(OPCODE.readlink, 6n, ZEROS));
    await expect.poll(() => kernel.receive().length).toBe(1);
    told.resolve();
    await expect.poll(() => kernel.receive().length).toBe(2);
    expect(kernel.answers[1]).toMatchObject({ unique: 4n, errno: 0 });
  });
});
