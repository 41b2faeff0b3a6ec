/**
 * What a mount shows under the name of a block volume: a read-only directory with one note, which says where the volume is
 * attached. On that host, its files are mounted over the directory. Both nodes belong to the list of volumes, so looking at
 * them neither takes the volume from its host nor waits behind its I/O.
 */
import {
  type Attributes,
  type InodeNumber,
  type NodeAnswer,
  type NodeReference,
  ROOT_INODE,
  ROOT_VOLUME,
  type VolumeNumber,
  type VolumeRecord,
} from '@holdfast/protocol';

type Described = Pick<VolumeRecord, 'number' | 'name' | 'attachedTo'>;

/** The block volume that a node stands in for, and whether it is the note. Undefined for any other node. */
export function standsFor({
  volume,
  ino,
}: NodeReference): { readonly volume: VolumeNumber; readonly isNote: boolean } | undefined {
  if (volume !== ROOT_VOLUME || ino === ROOT_INODE) return undefined;
  return { volume: Math.floor(ino / 2) as VolumeNumber, isNote: ino % 2 === 1 };
}

/** The directory, which the kernel may cache for `validMs`. */
export function standIn(volume: VolumeNumber, validMs: number): NodeAnswer {
  return answer(2 * volume, { kind: 'directory', mode: 0o555, size: 0 }, validMs);
}

/** The note in it. */
export function noteOf({ number, name, attachedTo }: Described): NodeAnswer & {
  readonly name: string;
  readonly text: Buffer;
} {
  const [host] = attachedTo;
  const text = Buffer.from(
    host === undefined
      ? `'${name}' is a block volume, and no host has it attached. 'holdfast volume attach ${name}' shows its files here.\n`
      : `'${name}' is a block volume, and is attached on ${host}. Only that host shows its files.\n`,
  );
  const note = answer(2 * number + 1, { kind: 'file', mode: 0o444, size: text.length }, 0);
  const title = host === undefined ? 'NOT-ATTACHED' : `ATTACHED-ON-${host.slice(0, 200)}`;
  return { ...note, name: `${title}.txt`, text };
}

function answer(
  number: number,
  own: Pick<Attributes, 'kind' | 'mode' | 'size'>,
  validMs: number,
): NodeAnswer {
  const ino = number as InodeNumber;
  const times = { atimeNs: 0n, mtimeNs: 0n, ctimeNs: 0n, birthNs: 0n };
  const attributes = {
    ino,
    uid: 0,
    gid: 0,
    nlink: 1,
    allocatedBytes: 0,
    rdev: 0,
    ...times,
    ...own,
  };
  return { node: { volume: ROOT_VOLUME, ino }, attributes, validMs };
}
