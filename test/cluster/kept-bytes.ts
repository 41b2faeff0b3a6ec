/** Tests of calls that the kernel would let succeed while their bytes are lost: docs/internals/kernel-quirks.md. */
import { constants } from 'node:fs';
import { readFile, writeFile } from 'node:fs/promises';
import { describe, expect, it, onTestFinished } from 'vitest';
import { type LocalPeer, until } from '../demo/local-cluster.ts';
import { Probe } from '../posix/support/probe.ts';
import { pythonOnTwoHosts } from './async-io.ts';

/** `pathOn`: the path of a file in one volume, on the host with this index. */
export function describeKeptBytes(pathOn: (host: number) => string, first: () => LocalPeer): void {
  const python = pythonOnTwoHosts((host) => `${pathOn(host)}-kept`);
  describeGrowth(python);
  describeFlags(python);
  describeRings(python);
  describeMappings(python);
  describeAbsence(pathOn, first);
}

type Python = ReturnType<typeof pythonOnTwoHosts>;

function describeGrowth(python: Python): void {
  describe('a file that another host appends to', () => {
    it('shows several readers all that was written, and no zeros', async () => {
      const printed = await python(
        "log = os.open(there, os.O_WRONLY | os.O_CREAT | os.O_APPEND); line, count = b'a line\\n', 250",
        "written = memoryview(mmap.mmap(-1, 8)).cast('Q')",
        'def follow(look):',
        '  fd = os.open(here, os.O_RDONLY); wrong = set()',
        '  while (least := written[0]) < count:',
        '    look(); data = os.pread(fd, 2**16, 0)',
        "    if len(data) < least * len(line): wrong.add('short')",
        "    if data != line * (len(data) // len(line)): wrong.add('zeros')",
        '  print(*wrong, end="", flush=True); os._exit(0)',
        'readers = [os.fork() or follow(look) for look in (int, int, lambda: os.stat(here))]',
        'for _ in range(count): os.write(log, line); written[0] += 1',
        'print([os.waitpid(reader, 0)[1] for reader in readers])',
      );
      expect(printed).toBe('[0, 0, 0]\n');
    });

    it('keeps each append in one piece, also when it is open for reading too', async () => {
      const printed = await python(
        'def append(path, letter):',
        '  fd = os.open(path, os.O_RDWR | os.O_CREAT | os.O_APPEND)',
        '  for _ in range(40): os.write(fd, letter * 3000)',
        '  os._exit(0)',
        "for writer in [os.fork() or append(*what) for what in ((here, b'a'), (there, b'b'))]: os.waitpid(writer, 0)",
        "data = open(here, 'rb').read()",
        'print(len(data), {len(set(data[at:at + 3000])) for at in range(0, len(data), 3000)})',
      );
      expect(printed).toBe('240000 {1}\n');
    });
  });
}

function describeFlags(python: Python): void {
  describe('RWF_APPEND', () => {
    const open = 'fds = [os.open(path, os.O_RDWR | os.O_CREAT) for path in (here, there)]';

    it.each([
      ['pwritev2', 'os.pwritev(fds[n % 2], [bytes([48 + n])], 0, os.RWF_APPEND)'],
      ['io_uring', 'ring.write(fds[n % 2], bytes([48 + n]), 0, os.RWF_APPEND)'],
    ])('through %s appends after what another host has appended', async (_call, append) => {
      const printed = await python(
        open,
        'ring = Ring()',
        `for n in range(6): ${append}`,
        'print(open(here).read())',
      );
      expect(printed).toBe('012345\n');
    });

    it('does so after plain writes have earned this host a write delegation', async () => {
      const printed = await python(
        open,
        "os.write(fds[0], b'h'); os.pwrite(fds[1], b'other', 1)",
        "for _ in range(100): os.pwrite(fds[0], b'H', 0); time.sleep(0.01)",
        "os.pwritev(fds[0], [b'!'], 0, os.RWF_APPEND); print(open(there).read())",
      );
      expect(printed).toBe('Hother!\n');
    });

    it('loses nothing when another host recalls the write delegation of a busy writer', async () => {
      const printed = await python(
        "for _ in range(50): open(here, 'w').close(); time.sleep(0.01)",
        'fd = os.open(here, os.O_WRONLY); count = 0',
        "other = subprocess.Popen(['sh', '-c', 'for n in 1 2 3; do sleep 0.3; printf B >>$0; done', there])",
        "while other.poll() is None: count += os.pwritev(fd, [b'a'], 0, os.RWF_APPEND)",
        "text = open(there).read(); print(text.count('a') == count, text.count('B'))",
      );
      expect(printed).toBe('True 3\n');
    });
  });
}

function describeRings(python: Python): void {
  describe("writes through io_uring at the file's position", () => {
    it.each(['0', 'os.O_DIRECT'])('follow each other, with flags %s', async (flags) => {
      const printed = await python(
        `ring = Ring(); fd = os.open(here, os.O_WRONLY | os.O_CREAT | ${flags})`,
        "for data in b'one', b'two', b'three': ring.write(fd, data)",
        'print(open(there).read())',
      );
      expect(printed).toBe('onetwothree\n');
    });

    it('fail rather than overwrite each other where the position cannot move', async () => {
      const printed = await python(
        'fd = os.open(here, os.O_RDWR | os.O_CREAT | os.O_DIRECT); ring = Ring()',
        "first = ring.write(fd, b'one'); position = os.lseek(fd, 0, os.SEEK_CUR)",
        "print(position, [first, ring.write(fd, b'three')], open(there).read())",
      );
      // Kernels of one version differ in this, so the position tells which answer is right.
      const hasMoved = !printed.startsWith('0 ');
      expect(printed).toBe(hasMoved ? '3 [3, 5] onethree\n' : '0 [3, -95] one\n');
    });

    it('are told apart from writes that name one offset twice', async () => {
      const printed = await python(
        'fd = os.open(here, os.O_RDWR | os.O_CREAT | os.O_DIRECT); ring = Ring()',
        "print([ring.write(fd, data, 0) for data in (b'one', b'three')], open(there).read())",
      );
      expect(printed).toBe('[3, 5] three\n');
    });
  });
}

function describeMappings(python: Python): void {
  describe('a mapping', () => {
    it.each([
      ['a lock, in its last page', 'pages[0]', 'fcntl.flock(fd, fcntl.LOCK_EX)', 150],
      ['a lock, in a further page', 'pages[0]', 'fcntl.flock(fd, fcntl.LOCK_EX)', 5000],
      ['an fsync', 'pages[0]', 'os.fsync(fd)', 150],
      ['it has shown that part', '', 'pages[150]', 150],
    ])('keeps a store to what another host has appended, after %s', async (_, use, learn, at) => {
      const printed = await python(
        "fd = os.open(here, os.O_RDWR | os.O_CREAT); os.write(fd, b'a' * 100)",
        // Python's own mappings end with the file.
        'libc.mmap.restype = ctypes.POINTER(ctypes.c_char)',
        'pages = libc.mmap(None, 8192, 3, mmap.MAP_SHARED, fd, ctypes.c_long(0))',
        use,
        "open(there, 'ab', 0).write(b'b' * 6000)",
        learn,
        `pages[${at}] = b'S'; os.fsync(fd)`,
        `data = open(there, 'rb').read(); print(len(data), data.find(b'S'), data.count(b'b'))`,
      );
      expect(printed).toBe(`6100 ${at} 5999\n`);
    });

    it.each([
      ['read', 'os.lseek(source, 7, 0); open(source, "rb", 0, closefd=False).readinto(pages)'],
      ['preadv', 'os.preadv(source, [memoryview(pages)[:5000], memoryview(pages)[5000:]], 7)'],
    ])('keeps what %s puts into it while its pages are being dropped', async (_call, read) => {
      const printed = await python(
        "size = 2**20 + 8192; source = os.open(here + '-source', os.O_RDWR | os.O_CREAT)",
        'fd = os.open(here, os.O_RDWR | os.O_CREAT); os.ftruncate(fd, size); pages = mmap.mmap(fd, size)',
        // Each open drops them.
        "opener = subprocess.Popen(['sh', '-c', 'while :; do : <$0; done', here])",
        'try:',
        '  for _ in range(3):',
        '    data = os.urandom(size); os.pwrite(source, data, 7)',
        `    ${read}; pages.flush(); print(os.pread(fd, size, 0) == data)`,
        'finally: opener.kill()',
      );
      expect(printed).toBe('True\n'.repeat(3));
    });
  });
}

function describeAbsence(pathOn: (host: number) => string, first: () => LocalPeer): void {
  it('a store does not undo what another host wrote while the mount had no daemon', async () => {
    const probe = new Probe();
    onTestFinished(() => probe.close());
    const peer = first();
    const asked = () => peer.mountMetric('holdfast_mount_request_seconds_count{op="getattr"}');
    const names = ['written', 'untouched'];
    for (const name of names) await writeFile(`${pathOn(1)}-${name}`, '....');
    const maps: number[] = [];
    for (const name of names) {
      const fd = await probe.call('open', `${pathOn(0)}-${name}`, constants.O_RDWR);
      await until('a read delegation', async () => {
        await probe.call('fstat', fd);
        const before = await asked();
        await probe.call('fstat', fd);
        return (await asked()) === before;
      });
      maps.push(await probe.call('mmap', fd, 4096));
    }
    const [keeper, daemon] = [peer.keeperPid, await peer.mountDaemonPid()];
    for (const map of maps) await probe.call('store', map, 0, Buffer.from('a'));
    process.kill(keeper, 'SIGSTOP');
    try {
      process.kill(daemon, 'SIGKILL');
      // This waits until the delegation is revoked.
      await writeFile(`${pathOn(1)}-written`, '...B', { flag: 'r+', flush: true });
    } finally {
      process.kill(keeper, 'SIGCONT');
    }
    const synced = await Promise.allSettled(maps.map((map) => probe.call('msync', map)));
    const texts = await Promise.all(names.map((name) => readFile(`${pathOn(1)}-${name}`, 'utf8')));
    expect(texts).toEqual(['...B', 'a...']);
    expect(synced.map(({ status }) => status)).toEqual(['rejected', 'fulfilled']);
  });
}
