/**
 * A second copy of a LevelDB on the same disk, for what no other peer has. When the database is damaged the
 * copy takes its place, and what has changed since comes from the log of the changes: it must reach that far.
 *
 * The copy of `PATH` is `PATH.copy`. The next one is made in `PATH.copy-next`. It is complete when it has its
 * CURRENT file, and then takes the place of the last one, at the next look if a crash comes in between.
 */
import { existsSync } from 'node:fs';
import { link, readdir, rename, rm, stat, utimes, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { HoldfastError } from '@holdfast/protocol';
import { makeDirectory, syncDirectory } from './files.ts';
import { failureText, isLevelDamage, setAside } from './level.ts';
import { damageIn, findDamagedTable, readTable, tableName } from './tables/damaged-table.ts';
import { readManifest, tablesIn } from './tables/manifest.ts';
import { ignoreMissing, readWholeFile } from './whole-file.ts';

const CURRENT = 'CURRENT';
const DURABLE = { flush: true, mode: 0o600 } as const;

const copyOf = (path: string): string => `${path}.copy`;
const nextOf = (path: string): string => `${path}.copy-next`;

/** Whether there is a second copy of the database at `path`. */
export async function hasSecondCopy(path: string): Promise<boolean> {
  await finishReplacing(path);
  return existsSync(join(copyOf(path), CURRENT));
}

/** Whether the tables of the second copy are as they were written; also when there is none. */
export async function isSecondCopySound(
  path: string,
  rest: (bytes: number) => Promise<void>,
): Promise<boolean> {
  return (await findDamagedTable(copyOf(path), rest)) === undefined;
}

/**
 * Makes the second copy of the database at `path`, which may be in use, or renews it: it then has all that was
 * flushed before the call. Only tables that the last copy lacks are written. When `isWanted` says no meanwhile,
 * and when this throws, the last copy stays. Throws CORRUPT when the database is damaged.
 */
export async function makeSecondCopy(path: string, isWanted: () => boolean): Promise<void> {
  await finishReplacing(path);
  const next = nextOf(path);
  await rm(next, { recursive: true, force: true });
  await makeDirectory(next, 0o700);
  for (;;) {
    const before = await readManifest(path);
    await copyTables(path, before.bytes, isWanted);
    await copyLogs(path);
    const after = await readManifest(path);
    if (!isWanted()) return;
    // Tables were merged meanwhile: what was copied may not belong together.
    if (after.name !== before.name || !after.bytes.equals(before.bytes)) continue;
    await writeFile(join(next, after.name), after.bytes, DURABLE);
    await syncDirectory(next);
    await writeFile(join(next, CURRENT), `${after.name}\n`, DURABLE);
    await syncDirectory(next);
    return finishReplacing(path);
  }
}

async function copyTables(path: string, manifest: Buffer, isWanted: () => boolean): Promise<void> {
  for (const [number, size] of tablesOrDamage(path, manifest)) {
    const name = tableName(number);
    const [from, last, to] = [path, copyOf(path), nextOf(path)].map((one) => join(one, name)) as [
      string,
      string,
      string,
    ];
    if (!isWanted() || existsSync(to)) continue;
    const state = await stat(from).catch(ignoreMissing);
    const copied = await stat(last).catch(() => undefined);
    // Tables never change, but a database that is begun anew uses their names again.
    if (copied?.size === size && isAsOld(copied, state)) {
      await link(last, to);
      continue;
    }
    const table = await readTable(from);
    if (table === undefined || state === undefined) return; // merged into others: the manifest says so by now
    const damage = table.length === size ? await damageIn(table) : 0;
    if (damage !== undefined) throw new HoldfastError('CORRUPT', `corruption in ${from}`);
    await writeFile(to, table, DURABLE);
    await utimes(to, state.atime, state.mtime);
  }
}

function isAsOld(one: { mtimeMs: number }, other: { mtimeMs: number } | undefined): boolean {
  // What utimes sets is not exact to the nanosecond.
  return other !== undefined && Math.abs(one.mtimeMs - other.mtimeMs) < 1;
}

function tablesOrDamage(path: string, manifest: Buffer): ReadonlyMap<number, number> {
  try {
    return tablesIn(manifest);
  } catch (cause) {
    throw new HoldfastError('CORRUPT', `corruption in the manifest of ${path}`, { cause });
  }
}

/** What was written since the newest table. The end of a log may be cut off: as after a crash, that is ignored. */
async function copyLogs(path: string): Promise<void> {
  for (const name of await readdir(path)) {
    if (!name.endsWith('.log')) continue;
    const bytes = await readWholeFile(join(path, name)).catch(ignoreMissing);
    if (bytes !== undefined) await writeFile(join(nextOf(path), name), bytes, DURABLE);
  }
}

async function finishReplacing(path: string): Promise<void> {
  if (!existsSync(join(nextOf(path), CURRENT))) return;
  await rm(copyOf(path), { recursive: true, force: true });
  await rename(nextOf(path), copyOf(path));
  await syncDirectory(dirname(path));
}

/** Removes the second copy of the database at `path`, if there is one. */
export async function removeSecondCopy(path: string): Promise<void> {
  for (const copy of [nextOf(path), copyOf(path)]) {
    // First what makes it one: nobody takes half of it for a copy.
    await rm(join(copy, CURRENT), { force: true });
    await rm(copy, { recursive: true, force: true });
  }
}

/**
 * Opens the database at `path` with `open`, which throws CORRUPT, or what level does, when it finds damage. A
 * damaged one is told of and set aside. Its second copy takes its place, and an empty one the place of that.
 */
export async function openSoundLevel<T>(
  path: string,
  o: { readonly open: () => Promise<T>; readonly onDamage: (problem: string) => void },
): Promise<T> {
  for (let others = 2; ; others--) {
    const isCopy = !existsSync(path) && (await hasSecondCopy(path));
    if (isCopy) {
      await rename(copyOf(path), path);
      await syncDirectory(dirname(path));
    }
    try {
      const problem = await findDamagedTable(path);
      if (problem !== undefined) throw new HoldfastError('CORRUPT', problem);
      return await o.open();
    } catch (error) {
      if (others === 0 || !isDamage(error)) throw error;
      o.onDamage(failureText(error));
      await setAside(path, isCopy ? `${copyOf(path)}.damaged` : undefined);
    }
  }
}

function isDamage(error: unknown): boolean {
  return isLevelDamage(error) || (error instanceof HoldfastError && error.code === 'CORRUPT');
}
