/** Has the kernel ask this process before a program opens certain files: the permission events of fanotify(7). */
import { close, closeSync, read, readlinkSync, writeSync } from 'node:fs';
import { getSystemErrorName, promisify } from 'node:util';
import { pollReadable } from '@holdfast/linux/descriptors';
import { fanotifyInit, fanotifyMark } from '@holdfast/linux/fanotify';
import { HoldfastError } from '@holdfast/protocol';

/** FAN_CLOEXEC, FAN_NONBLOCK, FAN_CLASS_CONTENT, FAN_UNLIMITED_QUEUE and FAN_UNLIMITED_MARKS of linux/fanotify.h. */
const GROUP_FLAGS = 0x1 | 0x2 | 0x4 | 0x10 | 0x20;
/** O_NONBLOCK and O_CLOEXEC, for the descriptor that comes with each event. */
const EVENT_FLAGS = 0o4000 | 0o2000000;
/** FAN_MARK_ADD and FAN_MARK_DONT_FOLLOW: a container must not lead a mark out of its volume. */
const MARK_FLAGS = 0x1 | 0x4;
/** FAN_OPEN_PERM and FAN_EVENT_ON_CHILD. */
const MASK = 0x10000 | 0x8000000;
const FAN_ALLOW = 1;
const FAN_DENY = 2;
/** Of struct fanotify_event_metadata. */
const EVENT = { bytes: 24, descriptorAt: 16, pidAt: 20 } as const;

/** A driver has fewer descriptors than this. */
const DESCRIPTORS_MAX = 4_096;
/** Milliseconds for which a wait for events keeps a thread. */
const POLL_MS = 250;

/** An open(2) that waits for its answer. */
export interface WaitingOpen {
  /** 0 for a process that this one cannot see. */
  readonly pid: number;
  /** The file's path now, in the mount namespace of that process, as /proc spells it. */
  path(): string;
  /** Call it once. An open that is not allowed fails with EPERM. */
  answer(isAllowed: boolean): void;
}

/** A fanotify group. Its marks last, and opens wait, as long as any process has its descriptor. */
export class OpenGate {
  readonly descriptor: number;

  private constructor(descriptor: number) {
    this.descriptor = descriptor;
  }

  /** Throws ENOTSUP without CAP_SYS_ADMIN, or in a kernel without fanotify. */
  static create(): OpenGate {
    const descriptor = fanotifyInit(GROUP_FLAGS, EVENT_FLAGS);
    if (descriptor < 0) throw unsupported(getSystemErrorName(descriptor));
    return new OpenGate(descriptor);
  }

  /** Takes over the group of a process that has ended. The opens that it had read and not answered are denied. */
  static adopt(descriptor: number): OpenGate {
    const gate = new OpenGate(descriptor);
    // The kernel knows an event only by the number of its descriptor in that process.
    for (let event = 0; event < DESCRIPTORS_MAX; event++) gate.#respond(event, FAN_DENY);
    return gate;
  }

  /** From now on, opens of this file, or of the files in this directory, wait. False: the path leads nowhere now. Throws ENOTSUP. */
  async mark(path: string): Promise<boolean> {
    const result = await fanotifyMark(this.descriptor, path, { flags: MARK_FLAGS, mask: MASK });
    if (result < 0 && getSystemErrorName(result) === 'EINVAL') throw unsupported('EINVAL');
    return result === 0;
  }

  /** The next open that waits; undefined when none has come for a moment. */
  async next(): Promise<WaitingOpen | undefined> {
    if ((await pollReadable(this.descriptor, POLL_MS)) <= 0) return undefined;
    const event = Buffer.alloc(EVENT.bytes);
    try {
      // In a thread, since the kernel opens the file for us, which may wait for the cluster.
      await promisify(read)(this.descriptor, event, 0, EVENT.bytes, null);
    } catch {
      return undefined; // the program was killed, or the file cannot be opened, and then the kernel denies it too
    }
    const file = event.readInt32LE(EVENT.descriptorAt);
    return {
      pid: event.readInt32LE(EVENT.pidAt),
      path: () => readlinkSync(`/proc/self/fd/${file}`),
      answer: (isAllowed) => {
        this.#respond(file, isAllowed ? FAN_ALLOW : FAN_DENY);
        close(file, () => {});
      },
    };
  }

  /** No call may be under way, and no open unanswered. */
  close(): void {
    closeSync(this.descriptor);
  }

  #respond(event: number, response: number): void {
    try {
      writeSync(this.descriptor, new Int32Array([event, response]));
    } catch {
      // No such open waits.
    }
  }
}

function unsupported(code: string): HoldfastError {
  return new HoldfastError(
    'ENOTSUP',
    `this host cannot keep two database servers apart (fanotify: ${code}); that needs root, and a kernel with CONFIG_FANOTIFY_ACCESS_PERMISSIONS`,
  );
}
