/** Lists the snapshots of a volume, with the space that each takes. */
import type { Admin, AdminAnswer } from '@holdfast/api/client';
import { bytesText } from '@holdfast/protocol';
import { expiryOf } from '@holdfast/schedule';

type Listed = AdminAnswer<'GET /v1/volumes/{volume}/snapshots'>['snapshots'][number];
type Measured = AdminAnswer<'GET /v1/volumes/{volume}/snapshots/{name}'>['snapshot'];

/** A snapshot as the admin API shows it, with its space if that was asked for. */
export type ShownSnapshot = Listed & Partial<Measured>;

/** The snapshots of a volume, oldest first, measured if so wished. */
export async function listSnapshots(
  admin: Admin,
  volume: string,
  options: { readonly isMeasured: boolean; readonly onProgress: (line: string) => void },
): Promise<readonly ShownSnapshot[]> {
  if (!options.isMeasured)
    return (await admin('GET /v1/volumes/{volume}/snapshots', { volume })).snapshots;
  const measured: ShownSnapshot[] = [];
  for (;;) {
    const after = measured.at(-1)?.generation ?? 0;
    const { snapshots, left } = await admin('GET /v1/volumes/{volume}/snapshot-sizes', {
      volume,
      after,
    });
    measured.push(...snapshots);
    if (left === 0) return measured;
    options.onProgress(`${measured.length} of ${measured.length + left} snapshots measured`);
  }
}

/** One line of `holdfast snapshot ls`. */
export function snapshotRow(snapshot: ShownSnapshot): string[] {
  const { name, createdAt, madeBy, usedBytes, clones } = snapshot;
  const expires = snapshot.expiresAt ?? (snapshot.isKept ? 'kept' : '-');
  return [
    name,
    createdAt,
    madeBy,
    bytesText(usedBytes),
    ownText(snapshot),
    String(clones),
    expires,
  ];
}

/** The field of a result that says when its safety snapshot expires, if it does. `kept`: its name, with or without VOLUME@. */
export function keptExpiry(kept: string | undefined): { readonly keptExpiresAt?: string } {
  const keptExpiresAt = expiryOf({ name: kept?.split('@').at(-1) ?? '' });
  return keptExpiresAt === undefined ? {} : { keptExpiresAt };
}

/** The same for people, below the line that names the snapshot. */
export function expiryLines(kept: string | undefined): string[] {
  const { keptExpiresAt: at } = keptExpiry(kept);
  return at === undefined
    ? []
    : [
        `that snapshot expires by ${at}, or when there are ten newer ones; 'holdfast snapshot keep' keeps it for good`,
      ];
}

/** What a snapshot has of its own, for people; `>=` when it may be more, '-' when it was not measured. */
export function ownText({ chunkBytes, inlineBytes, isSettled }: ShownSnapshot): string {
  if (chunkBytes === undefined || inlineBytes === undefined) return '-';
  return `${isSettled === false ? '>=' : ''}${bytesText(chunkBytes + inlineBytes)}`;
}
