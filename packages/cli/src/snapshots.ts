/** Lists the snapshots of a volume, with the space that each takes. */
import { bytesText } from '@holdfast/protocol';
import type { CommandContext } from './context.ts';

/** A snapshot as the admin API shows it. */
export interface ShownSnapshot {
  readonly name: string;
  readonly generation: number;
  /** ISO 8601. */
  readonly createdAt: string;
  /** A schedule's go by its rule of what to keep. */
  readonly madeBy: 'user' | 'schedule' | 'backup' | 'receive';
  readonly clones: number;
  readonly usedBytes: number;
  readonly usedInodes: number;
  /** Bytes that only it shows; absent when not asked for. */
  readonly chunkBytes?: number;
  readonly inlineBytes?: number;
  /** Whether these are exact; else it may be more, until what came free lately is gone through. */
  readonly isSettled?: boolean;
}

/** The snapshots of a volume, oldest first, measured if so wished. */
export async function listSnapshots(
  admin: CommandContext['admin'],
  volume: string,
  options: { readonly isMeasured: boolean; readonly onProgress: (line: string) => void },
): Promise<readonly ShownSnapshot[]> {
  type Page = { snapshots: ShownSnapshot[]; left: number };
  const path = `/v1/volumes/${encodeURIComponent(volume)}`;
  if (!options.isMeasured)
    return (await admin<Pick<Page, 'snapshots'>>('GET', `${path}/snapshots`)).snapshots;
  const measured: ShownSnapshot[] = [];
  for (;;) {
    const after = measured.at(-1)?.generation ?? 0;
    const { snapshots, left } = await admin<Page>('GET', `${path}/snapshot-sizes?after=${after}`);
    measured.push(...snapshots);
    if (left === 0) return measured;
    options.onProgress(`${measured.length} of ${measured.length + left} snapshots measured`);
  }
}

/** One line of `holdfast snapshot ls`. */
export function snapshotRow(snapshot: ShownSnapshot): string[] {
  const { name, createdAt, madeBy, usedBytes, clones } = snapshot;
  return [name, createdAt, madeBy, bytesText(usedBytes), ownText(snapshot), String(clones)];
}

/** What a snapshot has of its own, for people; `>=` when it may be more, '-' when it was not measured. */
export function ownText({ chunkBytes, inlineBytes, isSettled }: ShownSnapshot): string {
  if (chunkBytes === undefined || inlineBytes === undefined) return '-';
  return `${isSettled === false ? '>=' : ''}${bytesText(chunkBytes + inlineBytes)}`;
}
