/** Tries out whether a bucket enforces Object Lock. Some stores accept its headers and ignore them. */
import { randomBytes } from 'node:crypto';
import type { Store, VersionName, Versions } from '@holdfast/object-store';
import { codeOf, describeFailure, HoldfastError } from '@holdfast/protocol';
import { versionsOf } from './note.ts';
import { listHistories } from './past-store.ts';
import { lockTimes, OWN_FOLDER } from './terms.ts';

function unfit(why: string): HoldfastError {
  return new HoldfastError('ENOTSUP', `${why}; see docs/how-to/ransomware.md`);
}

/** Runs a step that a renewal needs, and names it if the store refuses. */
async function needed<T>(what: string, step: () => Promise<T>): Promise<T> {
  try {
    return await step();
  } catch (error) {
    if (!isRefusal(error)) throw error;
    throw unfit(`the store or the credentials do not allow ${what}: ${describeFailure(error)}`);
  }
}

/** AWS refuses with 403, and MinIO with 400. An outage must not pass for a refusal. */
function isRefusal(error: unknown): boolean {
  const status = error instanceof HoldfastError ? error.detail['status'] : undefined;
  return status === 400 || status === 403 || status === 405 || status === 501;
}

/**
 * Throws ENOTSUP unless the store does all that a lock of `periodMs` needs, and these credentials cannot undo one.
 * It leaves one small object, which a renewal removes when its lock has ended.
 */
export async function probeObjectLock(store: Store, periodMs: number): Promise<void> {
  const versions = versionsOf(store);
  if (!(await needed("reading the bucket's Object Lock", () => versions.canLock())))
    throw unfit('the bucket has no Object Lock: turn it on there, or make a bucket that has it');
  const bytes = randomBytes(32);
  const key = `${OWN_FOLDER}${bytes.toString('hex')}`;
  const { untilMs } = lockTimes(periodMs, versions.nowMs());
  const lockUntilMs = untilMs - 1_000;
  await needed('writing a locked object', () => store.put(key, bytes, { lockUntilMs }));
  await needed('deleting', () => store.delete(key));
  const histories = await needed('listing versions', () =>
    listHistories(versions, undefined, [key]),
  );
  const [marker, version] = histories.get(key) ?? [];
  if (marker?.isMarker !== true || version === undefined)
    throw unfit(
      'the bucket says that it has Object Lock, but keeps no version of a deleted object',
    );
  await needed('removing a version', () => versions.remove(marker));
  await needed('deleting', () => store.delete(key));
  const written = await needed('reading a version', () => versions.lockOf(version));
  if (written?.untilMs !== lockUntilMs || written.canBeLifted)
    throw unfit('the store ignores the lock of a new object, or the credentials may not read it');
  await needed('renewing a lock', () => versions.lock(version, { untilMs }));
  await expectEnforced(versions, version, { bytes, untilMs });
}

async function expectEnforced(
  versions: Versions,
  version: VersionName,
  { bytes, untilMs }: { readonly bytes: Buffer; readonly untilMs: number },
): Promise<void> {
  const refused = (error: unknown): void => {
    if (!isRefusal(error)) throw error;
  };
  await versions.lock(version, { untilMs: untilMs - 1_000, lifts: true }).catch(refused);
  await versions.remove(version).catch(refused);
  const kept = await needed('reading a version', () =>
    versions.get(version).catch((error: unknown) => {
      if (codeOf(error) !== 'NOT_FOUND') throw error;
      return undefined;
    }),
  );
  if (kept === undefined || !bytes.equals(kept))
    throw unfit('the store does not enforce Object Lock: it has removed a locked version');
  if ((await versions.lockOf(version))?.untilMs !== untilMs)
    throw unfit(
      'the store does not enforce Object Lock: it has shortened a lock, or not renewed it',
    );
}
