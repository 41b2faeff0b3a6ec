/** Tells what can be known of a data directory while its peer is using it. */
import { readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { HoldfastError } from '@holdfast/protocol';

/** What a host is told that belongs to no cluster. */
function noClusterIn(dataDirectory: string): string {
  return `no cluster in ${dataDirectory}; if this host has one in another directory, name that with --data; else begin one with 'holdfast init', or join one with 'holdfast join TOKEN --peer HOST:PORT' ('holdfast token create' on a member prints the token); then start this host with 'holdfast run', unless a service or a container does`;
}

/** The process that has locked a data directory, mostly its peer; as the kernel lists it (proc_locks(5)). */
export function processUsing(dataDirectory: string): number | undefined {
  const lock = statSync(join(dataDirectory, 'LOCK', 'LOCK'), { throwIfNoEntry: false });
  if (lock === undefined) return undefined;
  const [major, minor] = [
    (lock.dev >>> 8) & 0xfff,
    (lock.dev & 0xff) | ((lock.dev >>> 12) & ~0xff),
  ];
  const place = `${hex(major)}:${hex(minor)}:${lock.ino}`;
  for (const line of readFileSync('/proc/locks', 'utf8').split('\n')) {
    const [, kind, , , pid, of] = line.split(/ +/);
    if (kind === 'POSIX' && of === place) return Number(pid);
  }
  return undefined;
}

function hex(value: number): string {
  return value.toString(16).padStart(2, '0');
}

/** Throws what a host that is no member is told: CONFLICT when it has lost its data, NOT_FOUND when it is new. */
export async function refuseStranger(dataDirectory: string): Promise<never> {
  const { refuseLostMember } = await import('@holdfast/node');
  await refuseLostMember(dataDirectory);
  throw new HoldfastError('NOT_FOUND', noClusterIn(dataDirectory));
}
