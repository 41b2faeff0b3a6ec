import { savedText } from '@holdfast/protocol/saved-text';
import { describe, expect, it } from 'vitest';
import { parseCredentials } from './credentials-file.ts';

const ID = 'AWS_ACCESS_KEY_ID=id\n';
const PLAIN = `${ID}AWS_SECRET_ACCESS_KEY=a/b+c#d\n`;
const read = (saved: string | Buffer) => parseCredentials(savedText(Buffer.from(saved), 'f'), 'f');

describe('a file with credentials', () => {
  it.each([
    PLAIN,
    `\uFEFF${PLAIN.replaceAll('\n', ' \r\n')}`,
    Buffer.from(`\uFEFF${PLAIN}`, 'utf16le'),
    Buffer.from(`\uFEFF${PLAIN}`, 'utf16le').swap16(),
    Buffer.from(`# f\xfcr S3\n${PLAIN}`, 'latin1'),
    `#!/bin/sh\n\n  export AWS_ACCESS_KEY_ID="id" # ours\nexport AWS_SECRET_ACCESS_KEY='a/b+c#d'`,
    `AWS_ACCESS_KEY_ID=old\nAWS_SESSION_TOKEN=\n${PLAIN}`,
  ])('is read as a shell reads it: %#', (saved) => {
    expect(read(saved)).toEqual({ AWS_ACCESS_KEY_ID: 'id', AWS_SECRET_ACCESS_KEY: 'a/b+c#d' });
  });

  it('keeps what single quotes hold, and the signs of a signature', () => {
    expect(read("AZURE_A='$x \\ \"'\nAZURE_B=a=1&b=2;c")).toEqual({
      AZURE_A: '$x \\ "',
      AZURE_B: 'a=1&b=2;c',
    });
  });

  it.each([
    [`${ID}AWS_SECRET_ACCESS_KEY=hush$x`, /line 2: .*single quotes/],
    [`${ID}AWS_SECRET_ACCESS_KEY="hush`, /line 2: .*single quotes/],
    [`${ID}AWS_SECRET_ACCESS_KEY=“hush”`, /curly quotes/],
    ['[default]\naws_access_key_id = hush', /line 1: write NAME=VALUE/],
    [`# restic\n${PLAIN}RESTIC_PASSWORD=hush`, /line 4: .*only AWS_/],
    [ID, /lacks AWS_SECRET_ACCESS_KEY/],
    ['# nothing', /has no credentials/],
    [Buffer.from(PLAIN, 'utf16le'), /save it as UTF-8/],
  ])('is refused with the cause, and without its secret: %#', (saved, cause) => {
    expect(() => read(saved)).toThrow(cause);
    expect(() => read(saved)).not.toThrow('hush');
  });
});
