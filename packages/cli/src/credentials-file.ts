/** Reads the credentials of a store from a file of variables. */
import { createReadStream } from 'node:fs';
import { HoldfastError } from '@holdfast/protocol';
import { savedBytes, savedText } from '@holdfast/protocol/saved-text';
import { unseenNote } from '@holdfast/volume-jobs/container-files';

/** One value and perhaps a comment. Only single quotes may hold what a shell would replace. */
const VALUE = /^(?:'([^']*)'|"([^"$`\\]*)"|([^\s'"$`\\]*))(?:\s+#.*)?$/;

/** Variables of which one needs the other. Alone, the host's own credentials would be taken in silence. */
const PAIR = ['AWS_ACCESS_KEY_ID', 'AWS_SECRET_ACCESS_KEY'] as const;

/** See {@link parseCredentials}. None without a file. */
export async function credentialsIn(file: string | undefined): Promise<Record<string, string>> {
  if (file === undefined) return {};
  const bytes = await savedBytes(createReadStream(file), file).catch((cause: unknown) => {
    if (cause instanceof HoldfastError) throw cause;
    const text = `--credentials-file: cannot read ${file}${unseenNote()}`;
    throw new HoldfastError('BAD_CONFIG', text, { cause });
  });
  return parseCredentials(savedText(bytes, file), file);
}

/**
 * Lines of NAME=VALUE with the quotes, comments and `export` of a shell. Throws BAD_CONFIG, without showing a value, for what
 * shells, systemd and Docker would each read in their own way. `util.parseEnv` would guess there, or pass over the line.
 */
export function parseCredentials(text: string, file: string): Record<string, string> {
  const refusal = (why: string) => new HoldfastError('BAD_CONFIG', `${file}${why}`);
  const found = new Map<string, string>();
  for (const [at, line] of text.split('\n').entries()) {
    if (/^\s*(#|$)/.test(line)) continue;
    const where = `, line ${at + 1}: `;
    const [, name, rest = ''] = /^(?:export\s+)?(\w+)=(.*)$/.exec(line.trim()) ?? [];
    if (name === undefined) throw refusal(`${where}write NAME=VALUE, without blanks around =`);
    if (!/^(?:AWS|AZURE)_[A-Z0-9_]+$/.test(name))
      throw refusal(
        `${where}the cluster keeps only AWS_… and AZURE_…, in capitals; remove this line`,
      );
    const match = VALUE.exec(rest);
    if (match === null)
      throw refusal(
        `${where}the value of ${name} has a blank, a quote, $, \` or \\; put all of it in single quotes`,
      );
    const value = match[1] ?? match[2] ?? match[3] ?? '';
    if (/[\p{C}\uFFFD‘’“”]/u.test(value))
      throw refusal(
        `${where}the value of ${name} has curly quotes, or a character that is invisible or not UTF-8`,
      );
    if (value === '') found.delete(name);
    else found.set(name, value);
  }
  if (found.size === 0) throw refusal(' has no credentials');
  const [lacking, ...more] = PAIR.filter((name) => !found.has(name));
  if (lacking !== undefined && more.length === 0) throw refusal(` lacks ${lacking}`);
  return Object.fromEntries(found);
}
