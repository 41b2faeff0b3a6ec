/** Where the operator's key comes from, and the host's note of that. */
import { execFile } from 'node:child_process';
import { createReadStream } from 'node:fs';
import { rm } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { makeDirectory, readIfPresent, writeBytesDurably } from '@holdfast/durable/files';
import { HoldfastError } from '@holdfast/protocol';
import { decodeText, savedBytes } from '@holdfast/protocol/saved-text';
import { z } from 'zod';
import type { KeyIdentifier } from './fscrypt.ts';

/** Not on the encrypted disk: a command may hold a token, and whoever changes that disk must not choose what root runs. */
const NOTES_DIRECTORY = '/etc/holdfast/keys';

const KEY_BYTES_MIN = 16;
const KEY_BYTES_MAX = 65_536;
const COMMAND_MS_MAX = 30_000;

const KEY_SOURCE = z.union([z.object({ file: z.string() }), z.object({ command: z.string() })]);

/** A file that holds the key, or a command of the shell that prints it. The file `-` is standard input. */
export type KeySource = Readonly<z.infer<typeof KEY_SOURCE>>;

/** The source that two options or variables name; undefined if both are absent or empty. Throws BAD_REQUEST for both. */
export function keySourceIn(file = '', command = ''): KeySource | undefined {
  if (file !== '' && command !== '')
    throw new HoldfastError(
      'BAD_REQUEST',
      'a key comes from a file or from a command; give only one of them',
    );
  if (file !== '') return { file: file === '-' ? file : resolve(file) };
  return command === '' ? undefined : { command };
}

/** Whether it can be read only once. */
export function isTyped(source: KeySource): boolean {
  return 'file' in source && source.file === '-';
}

/** Names a source for people. A command is not shown, since it may hold a token. */
export function sourceText(source: KeySource): string {
  if ('command' in source) return 'the key command';
  return isTyped(source) ? 'standard input' : `the key file ${source.file}`;
}

/** The key, without a line break at its end: 16 bytes to 64 KiB. Throws BAD_CONFIG. */
export async function readKey(source: KeySource): Promise<Buffer> {
  const bytes = await ('command' in source ? outputOf(source.command) : contentOf(source.file));
  const key = bytes.at(-1) === 0x0a ? bytes.subarray(0, -1) : bytes;
  if (key.length >= KEY_BYTES_MIN && bytes.length <= KEY_BYTES_MAX) return key;
  const length = key.length < KEY_BYTES_MIN ? `only ${key.length} bytes` : 'more than 64 KiB';
  throw new HoldfastError(
    'BAD_CONFIG',
    `${sourceText(source)} gives ${length}, and a key has at least ${KEY_BYTES_MIN} bytes and at most 64 KiB; 'openssl rand -hex 32' makes a good one`,
  );
}

/**
 * A key that is text, without the byte order mark, carriage returns and outer blanks that an editor has added unseen, and in
 * UTF-8. Any other key is returned as it is.
 */
export function bareKey(key: Buffer): Buffer {
  // readKey has taken half of the last line break from UTF-16 in big-endian order.
  const isCut = key[0] === 0xfe && key[1] === 0xff && key.length % 2 === 1;
  const text = decodeText(isCut ? key.subarray(0, -1) : key)
    .replaceAll('\r\n', '\n')
    .trim();
  return /[^\P{Cc}\n]|\uFFFD/u.test(text) ? key : Buffer.from(text);
}

/** Read once, though it may be asked for several directories. */
let typed: Promise<Buffer> | undefined;

async function contentOf(file: string): Promise<Buffer> {
  try {
    if (file !== '-') return await buffer(createReadStream(file, { end: KEY_BYTES_MAX }));
    typed ??= savedBytes(process.stdin, 'the key on standard input');
    return await typed;
  } catch (cause) {
    if (cause instanceof HoldfastError) throw cause;
    const { code } = cause as NodeJS.ErrnoException;
    throw new HoldfastError('BAD_CONFIG', `cannot read the key file ${file} (${code})`, { cause });
  }
}

function outputOf(command: string): Promise<Buffer> {
  const limits = {
    timeout: COMMAND_MS_MAX,
    killSignal: 'SIGKILL',
    maxBuffer: KEY_BYTES_MAX,
  } as const;
  return new Promise((done, fail) => {
    const child = execFile(
      '/bin/sh',
      ['-c', command],
      { ...limits, encoding: 'buffer' },
      (error, stdout, stderr) => {
        if (error === null) return done(stdout);
        // The error's own message would show the command.
        const how = error.killed
          ? `did not end within ${COMMAND_MS_MAX / 1000} s`
          : `failed (${error.code ?? error.signal})`;
        const said = stderr.toString().trim().split('\n').at(-1)?.slice(0, 200);
        fail(new HoldfastError('BAD_CONFIG', `the key command ${how}${said ? `: ${said}` : ''}`));
      },
    );
    child.stdin?.end();
  });
}

function notePath(identifier: KeyIdentifier): string {
  return join(NOTES_DIRECTORY, `${identifier}.json`);
}

/** What this host has noted for a directory key. There are two while the key is changed. Throws BAD_CONFIG for a damaged note. */
export async function notedKeySources(identifier: KeyIdentifier): Promise<KeySource[]> {
  const path = notePath(identifier);
  const text = await readIfPresent(path);
  try {
    return z.array(KEY_SOURCE).parse(JSON.parse(text ?? '[]'));
  } catch (cause) {
    throw new HoldfastError(
      'BAD_CONFIG',
      `${path} is damaged; it should hold [{"file": "PATH"}] or [{"command": "COMMAND"}]`,
      { cause },
    );
  }
}

/** Replaces the note, durably. Standard input is never noted. */
export async function noteKeySources(
  identifier: KeyIdentifier,
  sources: readonly KeySource[],
): Promise<void> {
  const text = JSON.stringify(sources.filter((source) => !isTyped(source)));
  await makeDirectory(NOTES_DIRECTORY);
  await writeBytesDurably(notePath(identifier), Buffer.from(`${text}\n`), 0o600);
}

/** Removes the note. */
export async function forgetKeySource(identifier: KeyIdentifier): Promise<void> {
  await rm(notePath(identifier), { force: true });
}
