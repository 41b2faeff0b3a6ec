"""The least FUSE file system, to show what the kernel does by itself. Run it as root: it prints what it has seen, as JSON.

Every name is a file in memory. Layouts are those of linux/fuse.h.
"""
import contextlib
import ctypes
import errno
import json
import mmap
import os
import struct
import subprocess
import tempfile

from async_io import Aio, Ring, libc

LOOKUP, FORGET, GETATTR, SETATTR, OPEN, READ, WRITE, RELEASE, FSYNC = 1, 2, 3, 4, 14, 15, 16, 18, 20
FLUSH, INIT, OPENDIR, RELEASEDIR, INTERRUPT, DESTROY, BATCH_FORGET, SYNCFS = 25, 26, 27, 29, 36, 38, 42, 50
NOTIFY_INVAL_INODE, NOTIFY_STORE = 2, 4
ASYNC_DIO, INIT_EXT, DIRECT_IO_ALLOW_MMAP = 1 << 15, 1 << 30, 1 << 36
PAGE = mmap.PAGESIZE
NODES = {name: node for node, name in enumerate(['direct', 'cached', 'grown', 'target', 'source'], 2)}


def notification(code, body, missing=0):
    return struct.pack('IiQ', 16 + len(body) + missing, code, 0) + body


def serve(device, log):
    """Logs each request. A read of 'source' drops the pages of 'target' first, in a process of its own."""
    files = {node: bytearray(b'.' * (PAGE if name in ('target', 'source') else 100)) for name, node in NODES.items()}
    files[NODES['source']][:] = b's' * PAGE

    def attributes(node):
        mode = 0o40755 if node == 1 else 0o100644
        return struct.pack('QQ44xII20x', node, len(files.get(node, b'')), mode, 1)

    while True:
        request = os.read(device, 2**21)
        op, unique, node = struct.unpack_from('4xIQQ', request)
        body, reply, error, seen = request[40:], b'', 0, {'op': op}
        if op == INIT:
            flags = ASYNC_DIO | INIT_EXT | DIRECT_IO_ALLOW_MMAP
            reply = struct.pack('IIIIHHIIHHI28x', 7, 36, 0, flags % 2**32, 16, 12, 2**17, 1, 0, 0, flags >> 32)
        elif op == LOOKUP:
            found = NODES[body.rstrip(b'\0').decode()]
            reply = struct.pack('QQQQII', found, 0, 99, 99, 0, 0) + attributes(found)
        elif op in (GETATTR, SETATTR):
            seen['valid'] = struct.unpack_from('I', body)[0]
            reply = struct.pack('QII', 99, 0, 0) + attributes(node)
        elif op in (OPEN, OPENDIR):
            reply = struct.pack('QII', 0, node in (NODES['direct'], NODES['source']), 0)
        elif op == READ:
            offset, length = struct.unpack_from('8xQI', body)
            reply = bytes(files[node][offset:offset + length])
            if node == NODES['source']:
                if os.fork() == 0:
                    os.write(device, notification(NOTIFY_INVAL_INODE, struct.pack('Qqq', NODES['target'], 0, 0)))
                    os.write(device, struct.pack('IiQ', 16 + len(reply), 0, unique) + reply)
                    os._exit(0)
                continue
        elif op == WRITE:
            offset, length, flags = struct.unpack_from('8xQI12xI', body)
            files[node][offset:offset + length] = body[40:]
            seen.update(offset=offset, length=length, append=bool(flags & os.O_APPEND))
            reply = struct.pack('II', length, 0)
        elif op in (FORGET, BATCH_FORGET, INTERRUPT):
            continue
        elif op not in (RELEASE, RELEASEDIR, FSYNC, FLUSH, SYNCFS, DESTROY):
            error = -errno.ENOSYS
        print(json.dumps(seen), file=log, flush=True)
        os.write(device, struct.pack('IiQ', 16 + len(reply), error, unique) + reply)


class Mount:
    def __init__(self, place, device):
        self.place, self.device = place, device

    def open(self, name, flags=os.O_RDWR):
        return os.open(f'{self.place}/mnt/{name}', flags)

    def requests(self, act, *ops):
        """The requests of these kinds that `act` causes."""
        with open(f'{self.place}/log') as log:
            log.read()
            act()
            return [seen for seen in map(json.loads, log) if seen['op'] in ops]


@contextlib.contextmanager
def mounted(kind):
    with tempfile.TemporaryDirectory() as place, open(f'{place}/log', 'w') as log:
        os.mkdir(f'{place}/mnt')
        open(f'{place}/disk', 'w').close()
        device = os.open('/dev/fuse', os.O_RDWR)
        options = f'fd={device},rootmode=40000,user_id=0,group_id=0' + (',loop' if kind == 'fuseblk' else '')
        subprocess.run(['mount', '-i', '-t', kind, '-o', options, f'{place}/disk', f'{place}/mnt'], pass_fds=[device], check=True)
        server = os.fork()
        if server == 0:
            try:
                serve(device, log)
            finally:
                os._exit(0)
        try:
            yield Mount(place, device)
        finally:
            os.kill(server, 9)
            os.waitpid(server, 0)
            os.close(device)
            subprocess.run(['umount', '-l', '-c', f'{place}/mnt'], check=True)


def hears_of_syncfs(mount):
    root = mount.open('.', os.O_RDONLY)
    return bool(mount.requests(lambda: libc.syncfs(root), SYNCFS))


def maps_direct_files(mount):
    try:
        mmap.mmap(mount.open('direct'), 100).close()
    except OSError:
        return False
    return True


def ring_moves_position(mount, flags):
    fd = mount.open('direct', os.O_WRONLY | flags)
    Ring().write(fd, b'x')
    return os.lseek(fd, 0, os.SEEK_CUR) == 1


def marks_append_flag(mount):
    fd = mount.open('direct')
    return mount.requests(lambda: Aio().write(fd, b'x', flags=os.RWF_APPEND), WRITE)[0]['append']


def marks_undone_write(mount):
    """Whether the truncation after a failed asynchronous write differs from one that a program asks for."""
    fd = mount.open('direct', os.O_WRONLY | os.O_DIRECT)
    undone = mount.requests(lambda: Aio().write(fd, None, 5000), SETATTR)
    return undone != mount.requests(lambda: os.ftruncate(fd, 100), SETATTR)


def written_back(mount, name, size=None):
    """Stores beyond a file's end of 100, after the kernel was told `size`. Returns the kinds of requests up to the end of msync."""
    libc.mmap.restype = ctypes.c_void_p
    address = libc.mmap(None, PAGE, mmap.PROT_READ | mmap.PROT_WRITE, mmap.MAP_SHARED, mount.open(name), ctypes.c_long(0))
    ctypes.string_at(address, 1)
    if size is not None:
        message = notification(NOTIFY_STORE, struct.pack('QQQ', NODES[name], size - 1, 1), missing=1)
        vectors = struct.pack('PNPN', ctypes.cast(message, ctypes.c_void_p).value, len(message), 0, 1)
        libc.writev(mount.device, vectors, 2)

    def store():
        ctypes.memmove(address + 150, b'x', 1)
        assert libc.msync(ctypes.c_void_p(address), PAGE, 4) == 0

    # Linux 6.1 may send the page several times.
    return list({seen.get('length', 'asked') for seen in mount.requests(store, WRITE, GETATTR)})


def keeps_pinned_pages(mount):
    pages = mmap.mmap(mount.open('target'), PAGE)
    assert os.readv(mount.open('source'), [pages]) == PAGE
    return pages[:1] == b's'


def main():
    with mounted('fuse') as mount:
        seen = {
            'fuseHearsOfSyncfs': hears_of_syncfs(mount),
            'mapsDirectFiles': maps_direct_files(mount),
            'ringMovesPosition': ring_moves_position(mount, 0),
            'ringMovesDirectPosition': ring_moves_position(mount, os.O_DIRECT),
            'marksAppendFlag': marks_append_flag(mount),
            'marksUndoneWrite': marks_undone_write(mount),
            'storeBeyondEnd': written_back(mount, 'cached'),
            'storeAfterGrowth': written_back(mount, 'grown', 200),
            'keepsPinnedPages': keeps_pinned_pages(mount),
        }
    with mounted('fuseblk') as mount:
        seen['fuseblkHearsOfSyncfs'] = hears_of_syncfs(mount)
    print(json.dumps(seen))


main()
