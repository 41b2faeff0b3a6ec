/** Figures and names as people read them. */

const UNITS = ['B', 'KiB', 'MiB', 'GiB', 'TiB', 'PiB'] as const;

/** Bytes for people: 1536 is '1.5 KiB'; 0 as a limit is 'none' when `zero` says so. */
export function bytesText(bytes: number, zero = '0 B'): string {
  if (bytes === 0) return zero;
  const power = Math.min(UNITS.length - 1, Math.floor(Math.log2(Math.max(1, bytes)) / 10));
  const value = bytes / 2 ** (10 * power);
  return `${power === 0 || value >= 100 ? Math.round(value) : Number(value.toFixed(1))} ${UNITS[power]}`;
}

/** A number of things: '1 file', '2 files', '2 entries'. */
export function countText(count: number, one: string, many = `${one}s`): string {
  return `${count} ${count === 1 ? one : many}`;
}

/** A time span for people, its largest unit only: 90_000 is '1 min'. */
export function durationText(ms: number): string {
  const seconds = Math.floor(ms / 1_000);
  if (seconds < 60) return `${seconds} s`;
  if (seconds < 3_600) return `${Math.floor(seconds / 60)} min`;
  if (seconds < 172_800) return `${Math.floor(seconds / 3_600)} h`;
  return `${Math.floor(seconds / 86_400)} days`;
}

/** Whether each word of a search is in one of the texts, in any case and order. */
export function isMatch(search: string, ...texts: readonly (string | undefined)[]): boolean {
  const all = texts.join('\n').toLowerCase();
  return search
    .toLowerCase()
    .split(/\s+/)
    .every((word) => all.includes(word));
}

/** A name or path that is held as latin1, one character a byte, as text. What is not UTF-8 becomes U+FFFD. */
export function nameText(name: string): string {
  return Buffer.from(name, 'latin1').toString('utf8');
}

/**
 * Encodes text as a stored name or path: its UTF-8 bytes as latin1, one character a byte. The
 * inverse of {@link nameText}.
 */
export function nameBytes(text: string): string {
  return Buffer.from(text, 'utf8').toString('latin1');
}
