/** Finds the committed changes in the journal of ext4: Documentation/filesystems/ext4/journal.rst. Its numbers are big-endian. */
import { BLOCK_BYTES, damaged, joined, unsupported } from './format.ts';

/** Begins each of the journal's own blocks. */
export const JOURNAL_MAGIC = 0xc03b_3998;
const HEADER_BYTES = 12;
const TYPE = { descriptor: 1, commit: 2, revocation: 5 } as const;
/** Neither async_commit nor fast_commit: without them a commit block is proof of its transaction. */
const FEATURE = { revocation: 0x1, wide: 0x2, checksumsV3: 0x10 } as const;
const FLAG = { escaped: 0x1, sameUuid: 0x2, last: 0x8 } as const;
const UUID_BYTES = 16;

/** The newest content of a block of the file system, which is in the journal. */
export interface JournalledBlock {
  /** Which block of the journal has it. */
  readonly index: number;
  /** It begins with JOURNAL_MAGIC, for which the journal has zeros. */
  readonly isEscaped: boolean;
}

/** What a mount would write back, by the number of the block. `read` gives a block of the journal. Throws CORRUPT, ENOTSUP. */
export async function committedBlocks(
  read: (index: number) => Promise<Buffer>,
): Promise<Map<number, JournalledBlock>> {
  const head = await read(0);
  if (head.readUInt32BE(0) !== JOURNAL_MAGIC) throw damaged('its journal has no superblock');
  const [end, first] = [head.readUInt32BE(0x10), head.readUInt32BE(0x14)];
  const features = head.readUInt32BE(0x28);
  if ((features & ~(FEATURE.revocation | FEATURE.wide | FEATURE.checksumsV3)) !== 0)
    throw unsupported(`a journal with the features 0x${features.toString(16)}`);
  const committed = new Map<number, JournalledBlock>();
  let [sequence, index] = [head.readUInt32BE(0x18), head.readUInt32BE(0x1c)];
  if (index === 0) return committed;
  let left = end;
  const next = (): number => {
    if (left-- === 0) throw damaged('its journal has no end');
    const taken = index;
    index = index + 1 === end ? first : index + 1;
    return taken;
  };
  const written = new Map<number, JournalledBlock>();
  const revoked: number[] = [];
  for (;;) {
    const block = await read(next());
    if (block.readUInt32BE(0) !== JOURNAL_MAGIC || block.readUInt32BE(8) !== sequence) break;
    const type = block.readUInt32BE(4);
    if (type === TYPE.descriptor) {
      for (const { number, isEscaped } of tagsIn(block, features))
        written.set(number, { index: next(), isEscaped });
    } else if (type === TYPE.revocation) revoked.push(...revocationsIn(block, features));
    else if (type === TYPE.commit) {
      for (const [number, journalled] of written) committed.set(number, journalled);
      // These blocks were freed, and may hold the data of a file by now.
      for (const number of revoked.splice(0)) committed.delete(number);
      written.clear();
      sequence = (sequence + 1) >>> 0;
    } else break;
  }
  return committed;
}

/** The blocks of the file system whose contents follow a descriptor. */
function* tagsIn(
  block: Buffer,
  features: number,
): Generator<{ number: number; isEscaped: boolean }> {
  const [isWide, isV3] = [features & FEATURE.wide, features & FEATURE.checksumsV3];
  const tagBytes = isV3 ? 16 : isWide ? 12 : 8;
  const end = isV3 ? BLOCK_BYTES - 4 : BLOCK_BYTES;
  for (let at = HEADER_BYTES; at + tagBytes <= end;) {
    const flags = block.readUInt16BE(at + 6);
    const number = joined(isWide ? block.readUInt32BE(at + 8) : 0, block.readUInt32BE(at));
    yield { number, isEscaped: (flags & FLAG.escaped) !== 0 };
    if (flags & FLAG.last) return;
    at += tagBytes + (flags & FLAG.sameUuid ? 0 : UUID_BYTES);
  }
}

function* revocationsIn(block: Buffer, features: number): Generator<number> {
  const end = Math.min(BLOCK_BYTES, block.readUInt32BE(HEADER_BYTES));
  const bytes = features & FEATURE.wide ? 8 : 4;
  for (let at = HEADER_BYTES + 4; at + bytes <= end; at += bytes)
    yield bytes === 8 ? Number(block.readBigUInt64BE(at)) : block.readUInt32BE(at);
}
