import { expect, it } from 'vitest';
import { errorOf, parseBucketListing, parseContainerListing } from './documents.ts';

const OBJECT = '<Contents><Key>snapshots/a</Key><Size>1</Size></Contents>';
const BLOB =
  '<Blob><Name>snapshots/a</Name><Properties><Content-Length>1</Content-Length></Properties></Blob>';

it.each(['', '<NextContinuationToken></NextContinuationToken>'])(
  'does not take a page for the last one when the store has more, and names no next: %j',
  (token) => {
    const xml = `<ListBucketResult><IsTruncated>true</IsTruncated>${token}${OBJECT}</ListBucketResult>`;
    expect(() => parseBucketListing(xml)).toThrow('only a part');
  },
);

it.each([
  [parseBucketListing, `<ListBucketResult>${OBJECT}`, '</ListBucketResult>'],
  [parseContainerListing, `<EnumerationResults><Blobs>${BLOB}`, '</Blobs></EnumerationResults>'],
])('refuses a listing that is cut off (%#)', (parse, beginning, end) => {
  expect(parse(beginning + end)).toEqual({ objects: [{ key: 'snapshots/a', bytes: 1 }] });
  expect(() => parse(beginning)).toThrow('only a part');
});

it('keeps keys and tokens as they are, and decodes their entities once', () => {
  const keys = ['007', ' a &amp;amp; &#x62;&#99; '];
  const objects = keys.map((key) => `<Contents><Key>${key}</Key><Size>1</Size></Contents>`);
  const more = '<IsTruncated>true</IsTruncated><NextContinuationToken>1e3</NextContinuationToken>';
  const xml = `\ufeff<?xml version="1.0"?>\n<ListBucketResult xmlns="x">\n${objects.join('\n')}${more}</ListBucketResult>`;
  expect(parseBucketListing(xml)).toEqual({
    objects: [
      { key: '007', bytes: 1 },
      { key: ' a &amp; bc ', bytes: 1 },
    ],
    next: '1e3',
  });
});

it('reads a full page whose entries all have entities', () => {
  const object = '<Contents><Key>a</Key><ETag>&quot;0&#34;</ETag><Size>1</Size></Contents>';
  const { objects } = parseBucketListing(
    `<ListBucketResult>${object.repeat(5_000)}</ListBucketResult>`,
  );
  expect(objects).toHaveLength(5_000);
});

it.each([
  ['<?xml version="1.0"?><Error><Code>NoSuchKey</Code></Error>', 'NoSuchKey'],
  ['<html><body>Bad Gateway<hr></body></html>', ''],
  ['', ''],
])('finds the code of an error, if there is one: %j', (body, code) => {
  expect(errorOf(Buffer.from(body)).code).toBe(code);
});
