/** Tests of io_uring and libaio, which take another way through the kernel: docs/decisions/0022-asynchronous-io.md. */
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { command } from '../applications/processes.ts';

/** Gives a function that runs Python, where `here` and `there` are the paths of one new file on two hosts. It resolves to what is printed. */
export function pythonOnTwoHosts(pathOn: (host: number) => string) {
  let files = 0;
  return (...lines: string[]): Promise<string> => {
    const head = [
      'import fcntl, os, subprocess, sys, time',
      'from async_io import *',
      'here, there = sys.argv[1:]',
    ];
    files += 1;
    const paths = [0, 1].map((host) => `${pathOn(host)}-${files}`);
    const cwd = join(import.meta.dirname, '../posix/support');
    return command('python3', ['-Bc', [...head, ...lines].join('\n'), ...paths], { cwd });
  };
}

/** `pathOn`: the path of a file in one volume, on the host with this index. `newVolume`: makes one with a quota of 1 MiB. */
export function describeAsyncIo(
  pathOn: (host: number) => string,
  newVolume: (name: string) => Promise<string>,
): void {
  const python = pythonOnTwoHosts((host) => `${pathOn(host)}-async`);

  describe.each(['Ring', 'Aio'])('an asynchronous write (%s)', (kind) => {
    const open = 'fd = os.open(here, os.O_WRONLY | os.O_CREAT | os.O_APPEND | os.O_DIRECT)';

    it('that fails leaves what another host has appended', async () => {
      const printed = await python(
        open,
        "open(there, 'ab', 0).write(bytes(5000))",
        `print(${kind}().write(fd, None), os.path.getsize(there))`,
        'os.ftruncate(fd, 7)',
        'print(os.path.getsize(there))',
      );
      expect(printed).toBe('-14 5000\n7\n');
    });

    it('that the kernel cuts into pieces is appended in order', async () => {
      const printed = await python(
        open,
        'data = os.urandom(2**20 + 4096)',
        `for _ in range(3): ${kind}().write(fd, data)`,
        "print(open(there, 'rb').read() == data * 3)",
      );
      expect(printed).toBe('True\n');
    });
  });

  it.each([2, 4096])(
    'a mapping does not bring back %i bytes that were written through the page cache',
    async (length) => {
      const printed = await python(
        "other = open(there, 'w+b', 0); other.write(bytes(4096))",
        'ring = Ring(polled=True)',
        'fd = os.open(here, os.O_RDWR); pages = mmap.mmap(fd, 4096)',
        // Writing in turn keeps the file from being cached.
        `for _ in range(5): pages[0]; os.pwrite(fd, b'A' * ${length}, 0); os.pwrite(other.fileno(), b'BB', 0)`,
        'pages[3000] = 1; pages.flush(); print(os.pread(other.fileno(), 2, 0))',
      );
      expect(printed).toBe("b'BB'\n");
    },
  );

  // The kernel keeps the last page locked until the answer, if it has not read it and the write fills only a part.
  it.each([8192, 5000])(
    'a refused write of %i bytes through the page cache is not read afterwards',
    async (length) => {
      const printed = await python(
        `os.chdir('${await newVolume(`full-${length}`)}')`,
        'ring = Ring(polled=True)',
        "fd = os.open('f', os.O_RDWR | os.O_CREAT); os.write(fd, b'o' * 4096); os.ftruncate(fd, 8192)",
        "os.posix_fallocate(os.open('filler', os.O_WRONLY | os.O_CREAT), 0, 2**20 - 4096)",
        `try: os.pwrite(fd, b'X' * ${length}, 0)`,
        'except OSError as error: print(error.strerror)',
        "print(os.pread(fd, 8192, 0).count(b'X'))",
      );
      expect(printed).toBe('No space left on device\n0\n');
    },
  );

  it('a program that uses io_uring as libuv does moves on in its file, and sees what others append', async () => {
    const printed = await python(
      "open(here, 'wb').close()",
      'ring = Ring(polled=True)',
      'reader, writer = os.open(here, os.O_RDONLY), os.open(here, os.O_WRONLY)',
      "for data in b'aa', b'bb': ring.write(writer, data); print(ring.read(reader, 9))",
      "open(there, 'ab', 0).write(b'cc')",
      'print(ring.read(reader, 9))',
      // Into a part of a page that the kernel does not have: it keeps that one locked.
      "print(ring.write(writer, b'dd', 9000), open(there, 'rb').read(6))",
    );
    expect(printed).toBe("b'aa'\nb'bb'\nb'cc'\n2 b'aabbcc'\n");
  });
}
