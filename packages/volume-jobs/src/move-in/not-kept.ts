/** Remembers which attributes a volume did not take, so that the last pass can name those of all passes. Pure. */
import type { MoveRecord } from './notes.ts';

/** These keep the record within the size of an extended attribute. Each pass warns of all that it meets. */
const KINDS_MAX = 12;
const PATHS_MAX = 3;
const PATH_CHARACTERS_MAX = 200;

type NotKept = MoveRecord['notKept'];

/** With one more attribute of one more entry. Returns the same list if that adds nothing to it. */
export function withNotKept(all: NotKept, what: string, wholePath: string): NotKept {
  const path = wholePath.slice(-PATH_CHARACTERS_MAX);
  const isListed = all.some((one) => one.what === what);
  const kind = isListed || all.length < KINDS_MAX ? what : 'other attributes';
  const known = all.find((one) => one.what === kind);
  if (known === undefined) return [...all, { what: kind, paths: [path], isMore: false }];
  if (known.isMore || known.paths.includes(path)) return all;
  const more =
    known.paths.length < PATHS_MAX ? { paths: [...known.paths, path] } : { isMore: true };
  return all.map((one) => (one === known ? { ...known, ...more } : one));
}
