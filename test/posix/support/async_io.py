"""Reads and writes through io_uring(7) and io_submit(2), one at a time. Results are the kernel's: bytes, or a negative errno."""
import ctypes
import mmap
import platform
import struct

libc = ctypes.CDLL(None, use_errno=True)
RING_SETUP, RING_ENTER = 425, 426
AIO_SETUP, AIO_SUBMIT, AIO_EVENTS = (206, 209, 208) if platform.machine() == 'x86_64' else (0, 2, 4)
SETUP_SQPOLL = 2
ENTER_GETEVENTS, ENTER_SQ_WAKEUP = 1, 2
OFFSET_SQES = 0x10000000
OP_READ, OP_WRITE = 22, 23
AIO_PWRITE = 1
AT_POSITION = -1


def call(*values):
    result = libc.syscall(*(ctypes.c_long(one) if isinstance(one, int) else one for one in values))
    if result < 0:
        raise OSError(ctypes.get_errno(), f'system call {values[0]}')
    return result


def place_of(data):
    """Address and length. None stands for memory that the program does not have."""
    return (4096, 100) if data is None else (ctypes.cast(data, ctypes.c_void_p).value, len(data))


class Ring:
    """An io_uring with one entry; offsets are those of struct io_uring_params."""

    def __init__(self, polled=False):
        params = ctypes.create_string_buffer(120)
        struct.pack_into('I', params, 8, SETUP_SQPOLL if polled else 0)
        self.fd = call(RING_SETUP, 1, params)
        self.sq_tail, self.cq_head, self.cqes = (struct.unpack_from('I', params, at)[0] for at in (44, 80, 100))
        self.rings = memoryview(mmap.mmap(self.fd, mmap.PAGESIZE)).cast('i')
        self.entry = mmap.mmap(self.fd, 64, offset=OFFSET_SQES)
        self.count = 0

    def run(self, op, fd, data, offset, flags=0):
        struct.pack_into('BBHiqQII', self.entry, 0, op, 0, 0, fd, offset, *place_of(data), flags)
        self.rings[self.sq_tail // 4] = self.count + 1
        call(RING_ENTER, self.fd, 1, 1, ENTER_GETEVENTS | ENTER_SQ_WAKEUP, 0, 0)
        result = self.rings[(self.cqes + self.count % 2 * 16 + 8) // 4]
        self.count += 1
        self.rings[self.cq_head // 4] = self.count
        return result

    def write(self, fd, data, offset=AT_POSITION, flags=0):
        return self.run(OP_WRITE, fd, data, offset, flags)

    def read(self, fd, length, offset=AT_POSITION):
        data = ctypes.create_string_buffer(length)
        count = self.run(OP_READ, fd, data, offset)
        assert count >= 0, count
        return data.raw[:count]


class Aio:
    """What libaio uses: struct iocb and struct io_event."""

    def __init__(self):
        self.context = ctypes.c_ulong(0)
        call(AIO_SETUP, 1, ctypes.byref(self.context))

    def write(self, fd, data, offset=0, flags=0):
        iocb = ctypes.c_char_p(struct.pack('12xIHHIQQq16x', flags, AIO_PWRITE, 0, fd, *place_of(data), offset))
        call(AIO_SUBMIT, self.context, 1, ctypes.byref(iocb))
        event = ctypes.create_string_buffer(32)
        call(AIO_EVENTS, self.context, 1, 1, event, 0)
        return struct.unpack_from('q', event, 16)[0]
