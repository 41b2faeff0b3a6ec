import { expect, it } from 'vitest';
import { parseBucketListing, parseContainerListing } from './documents.ts';

const OBJECT = '<Contents><Key>snapshots/a</Key><Size>1</Size></Contents>';
const BLOB = '<Blob><Name>snapshots/a</Name><Content-Length>1</Content-Length></Blob>';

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
