/** Calls on an open file: how they are drawn, and which requests they become. */
import { LIMITS, type NodeAnswer } from '@holdfast/protocol';
import type { Random } from '../../simulation/random.ts';
import { type AttributeCall, type ContentCall, HOLE } from './file-rules.ts';
import type { CallNotes } from './history.ts';
import type { Request, TestHost } from './host.ts';
import { nodeOf } from './mount.ts';

const LETTERS = 'abcdefghijklmnopqrstuvwxyz'.split('');
/** A letter of a small file is some bytes, one of a large file a chunk of its own. */
const SMALL = 3;
const LARGE = LIMITS.inlineBytesMax + 1;
const LETTERS_MAX = 8;
const XATTRS = ['user.a', 'user.b'];

/** A write at any place. */
export function anyWrite(random: Random): ContentCall {
  return { op: 'write', letter: random.pick(LETTERS), at: random.between(0, LETTERS_MAX) };
}

/** About half are changes. */
export function anyContentCall(random: Random): ContentCall {
  const lot = random.between(0, 10);
  if (lot < 4) return { op: 'read' };
  if (lot < 5) return { op: 'size' };
  if (lot < 6) return { op: 'truncate', length: random.between(0, 3) };
  if (lot < 7) return { op: 'append', letter: random.pick(LETTERS) };
  return lot < 8 ? { op: 'punch', at: random.between(0, LETTERS_MAX) } : anyWrite(random);
}

/** About half are changes. */
export function anyAttributeCall(random: Random): AttributeCall {
  const lot = random.between(0, 9);
  const name = random.pick(XATTRS);
  if (lot < 1) return { op: 'mode' };
  if (lot < 2) return { op: 'chmod', mode: random.between(0, 0o777) };
  if (lot < 4) return { op: 'get-xattr', name };
  if (lot < 6) return { op: 'list-xattrs' };
  if (lot < 7) return { op: 'remove-xattr', name };
  return { op: 'set-xattr', name, letter: random.pick(LETTERS), mustBeNew: lot === 7 };
}

/** As fstat(2): the kernel may answer. */
export function statOn(host: TestHost, ino: number): Promise<NodeAnswer> {
  return host.look(`${ino}`, (files, context) => files.getAttributes(nodeOf(ino), context));
}

/** Makes a call, and resolves to its answer as the rules have it. */
export async function callOnFile(
  host: TestHost,
  { ino, call }: { readonly ino: number; readonly call: ContentCall | AttributeCall },
  notes: CallNotes,
): Promise<string> {
  const [node, scale] = [nodeOf(ino), scaleOf(ino)];
  const change = (act: Request<unknown>) => host.change([`${ino}`], act, notes);
  const done = (act: Request<unknown>) => change(act).then(() => 'ok');
  const write = (at: number, letter: string): Request<number> => {
    const how = { append: call.op === 'append', killPrivileges: false };
    return (files, by) => files.write(node, at * scale, Buffer.alloc(scale, letter), how, by);
  };
  switch (call.op) {
    case 'read':
      return host.request(async (files, by) =>
        lettersOf(Buffer.concat(await files.read(node, 0, LIMITS.ioBytesMax, by)), scale),
      );
    case 'size':
      return String((await statOn(host, ino)).attributes.size / scale);
    case 'write':
      return done(write(call.at, call.letter));
    case 'append':
      // The kernel sends the end that it last knew, which must not count.
      return String(Number(await change(write(1, call.letter))) / scale);
    case 'truncate':
      return done((files, by) => files.setAttributes(node, { size: call.length * scale }, by));
    case 'punch': {
      const range = { offset: call.at * scale, length: scale, keepSize: true };
      return done((files, by) => files.allocate(node, { mode: 'punch', ...range }, by));
    }
    case 'mode':
      return String((await statOn(host, ino)).attributes.mode);
    case 'chmod':
      return done((files, by) => files.setAttributes(node, { mode: call.mode }, by));
    case 'get-xattr':
      return lettersOf(await host.request((files, by) => files.getXattr(node, call.name, by)), 1);
    case 'list-xattrs':
      return (await host.request((files, by) => files.listXattrs(node, by))).toSorted().join();
    case 'remove-xattr':
      return done((files, by) => files.removeXattr(node, call.name, by));
    case 'set-xattr': {
      const how = { mode: call.mustBeNew ? 'create' : 'set' } as const;
      return done((files, by) =>
        files.setXattr(node, call.name, Buffer.from(call.letter), how, by),
      );
    }
  }
}

function scaleOf(ino: number): number {
  return ino % 4 === 0 ? LARGE : SMALL;
}

/** The letters of a content; the bytes of one are all the same. */
function lettersOf(bytes: Uint8Array, scale: number): string {
  let letters = '';
  for (let at = 0; at < bytes.length; at += scale) {
    const first = bytes[at] ?? 0;
    const isWhole = Buffer.alloc(scale, first).equals(bytes.subarray(at, at + scale));
    letters += isWhole ? (first === 0 ? HOLE : String.fromCharCode(first)) : '?';
  }
  return letters;
}
