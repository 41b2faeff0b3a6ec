import { execFile } from 'node:child_process';
import { constants } from 'node:fs';
import { promisify } from 'node:util';
import { describe, expect, it, onTestFinished } from 'vitest';
import { type Readiness, watch } from '../../packages/fuse-mount/src/device/readiness.ts';
import { Mounted } from './support/mounted.ts';
import { Probe } from './support/probe.ts';

/** More callers at once than the queue takes. */
const CROWD = `
import os, sys, threading
fd = os.open(sys.argv[1], os.O_RDWR | os.O_CREAT)
for _ in range(1200): threading.Thread(target=os.pread, args=(fd, 1, 0)).start()`;

/** Holds the calls of a method up until `goOn`. */
function holdUp({ fileSystem }: Mounted, method: 'read' | 'write' | 'writeBack') {
  const [reached, goOn] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
  const act = fileSystem[method];
  const held = async (...args: unknown[]): Promise<unknown> => {
    reached.resolve();
    // A write-back reads its page; the crowd reads single bytes.
    if (method !== 'read' || args[2] === 1) await goOn.promise;
    return Reflect.apply(act, fileSystem, args);
  };
  Object.assign(fileSystem, { [method]: held });
  onTestFinished(() => goOn.resolve());
  return { reached: reached.promise, goOn: goOn.resolve };
}

/** A write under way to a page that was stored to meanwhile: before its answer, the kernel has to write that page back. */
async function writeToDirtyPage(readiness = watch) {
  const [mapper, writer] = [new Probe(), new Probe()];
  const mounted = await Mounted.start({ readiness });
  mounted.fileSystem.isCached = () => true; // else the page is dropped after a second anyway
  const open = (probe: Probe) =>
    probe.call('open', mounted.path('f'), constants.O_RDWR | constants.O_CREAT);
  const fd = await open(writer);
  await writer.call('write', fd, Buffer.alloc(4096), 0);
  const map = await mapper.call('mmap', await open(mapper), 4096);
  onTestFinished(async () => {
    await Promise.all([mapper.close(), writer.close()]);
    await mounted.close();
  });
  const write = holdUp(mounted, 'write');
  const written = writer.call('write', fd, Buffer.from('w'), 100);
  await write.reached;
  await mapper.call('store', map, 0, Buffer.from('m'));
  return { mounted, written, goOn: write.goOn };
}

describe('a notification that waits for a request', () => {
  it('gets it though the queue is full', async () => {
    const full = Promise.withResolvers<void>();
    const { mounted, written, goOn } = await writeToDirtyPage((...args): Readiness => {
      const readiness = watch(...args);
      const pause = readiness.pause.bind(readiness);
      return Object.assign(readiness, { pause: () => full.resolve(pause()) });
    });
    const reads = holdUp(mounted, 'read');
    const crowd = promisify(execFile)('python3', ['-c', CROWD, mounted.path('g')]);
    await full.promise;
    goOn();
    expect(await written).toBe(1);
    reads.goOn();
    await crowd;
  });

  it('ends when the mount is cut off', async () => {
    const { mounted, written, goOn } = await writeToDirtyPage();
    const writeBack = holdUp(mounted, 'writeBack');
    goOn();
    await writeBack.reached;
    await mounted.server.stop();
    expect(mounted.server.isNotifying).toBe(true);
    await Promise.all([mounted.server.cutOff(), expect(written).rejects.toThrow('ENOTCONN')]);
    expect(mounted.server.isNotifying).toBe(false);
  });
});
