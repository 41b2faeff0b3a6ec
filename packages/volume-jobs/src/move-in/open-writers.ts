/** Finds the programs of this host that have files open for writing. An idle database changes nothing, but still runs. */
import { constants, lstatSync, readdirSync, readFileSync } from 'node:fs';
import { setImmediate } from 'node:timers/promises';
import type { SourceEntry } from '@holdfast/file-tree';
import { rememberedFacts } from '@holdfast/linux/directories';

/** Looks at all processes once. The result names the one that has an entry open for writing, if any has. */
export async function findWriters(): Promise<(entry: SourceEntry) => string | undefined> {
  const writers = new Map<string, string>();
  const pids = readdirSync('/proc').filter((name) => /^\d+$/.test(name));
  for (const pid of pids) {
    for (const file of filesWrittenBy(pid)) writers.set(file, pid);
    await setImmediate();
  }
  return ({ kind, deviceId, inode }) => {
    const pid = kind === 'file' ? writers.get(`${deviceId}:${inode}`) : undefined;
    return (
      pid &&
      `${unlessEnded(() => readFileSync(`/proc/${pid}/comm`, 'utf8').trim()) ?? 'a program'} (process ${pid})`
    );
  };
}

/** Each as DEVICE:INODE. */
function filesWrittenBy(pid: string): string[] {
  const descriptors = unlessEnded(() => readdirSync(`/proc/${pid}/fd`)) ?? [];
  return descriptors.flatMap((descriptor) => {
    const link = `/proc/${pid}/fd/${descriptor}`;
    // The mode of the link says how the file was opened.
    const mode = unlessEnded(() => lstatSync(link).mode) ?? 0;
    const facts = (mode & constants.S_IWUSR) === 0 ? undefined : rememberedFacts(link);
    return facts === undefined ? [] : [`${facts.deviceId}:${facts.inode}`];
  });
}

/** Undefined too for a process that this one may not look at. */
function unlessEnded<T>(look: () => T): T | undefined {
  try {
    return look();
  } catch {
    return undefined;
  }
}
