/** Figures and commands as the pages show them. */
import { bytesText } from '@holdfast/protocol/texts';

/** Bytes per second. */
export function rateText(bytesPerSecond: number): string {
  return `${bytesText(Math.round(bytesPerSecond))}/s`;
}

/** A time in milliseconds, with two or three digits. */
export function latencyText(ms: number): string {
  return ms >= 1_000
    ? `${Number((ms / 1_000).toPrecision(2))} s`
    : `${Number(ms.toPrecision(2))} ms`;
}

/** A number with separators, and without decimals from 10 on. */
export function numberText(value: number): string {
  return value.toLocaleString('en', { maximumFractionDigits: value < 10 ? 1 : 0 });
}

/** A moment in the browser's time zone. */
export function momentText(at: string | number): string {
  return new Date(at).toLocaleString('en-GB', { dateStyle: 'medium', timeStyle: 'medium' });
}

/** Words as a line for a POSIX shell. Those that are no text are left out. Quotes keep a hostile name from being run. */
export function commandLine(...words: readonly (string | false | undefined)[]): string {
  return words
    .filter((word) => typeof word === 'string')
    .map((word) => (/^[\w@%+=:,./-]+$/.test(word) ? word : quoted(word)))
    .join(' ');
}

/** A terminal obeys pasted control characters even within quotes, so they are written as $'\ooo' (POSIX.1-2024, 2.2.4). */
function quoted(word: string): string {
  const escaped = (letter: string): string =>
    Array.from(new TextEncoder().encode(letter), (byte) => `\\${byte.toString(8)}`).join('');
  const inner = word
    .replaceAll("'", "'\\''")
    .replaceAll(/[\p{Cc}\p{Bidi_Control}]+/gu, (letters) => `'$'${escaped(letters)}''`);
  return `'${inner}'`;
}

/** The same for a command of Holdfast. */
export function holdfast(...words: readonly (string | false | undefined)[]): string {
  return commandLine('holdfast', ...words);
}
