/** Reads the XML that object stores answer with. */
import { unescape as unescapeQuery } from 'node:querystring';
import { HoldfastError } from '@holdfast/protocol';
import { XMLParser, XMLValidator } from 'fast-xml-parser';
import type { ObjectVersion, StoredObject } from './store.ts';

/** A page of a listing: its objects and the token of the next page. */
export interface ObjectPage {
  readonly objects: readonly StoredObject[];
  readonly next: string | undefined;
}

/** Text stays as it is, since keys and tokens may look like numbers or end in blanks. `htmlEntities` is for `&#x26;` and the like. */
const PARSER = new XMLParser({ parseTagValue: false, trimValues: false, htmlEntities: true });

/** The children of an element that have a name, in order. */
function childrenOf(element: unknown, name: string): readonly unknown[] {
  if (typeof element !== 'object' || element === null) return [];
  return [(element as Record<string, unknown>)[name] ?? []].flat();
}

/** The text of the first child that has a name. */
function textOf(element: unknown, name: string): string | undefined {
  const [child] = childrenOf(element, name);
  return typeof child === 'string' ? child : undefined;
}

/** Undefined: it is not well-formed. The parser alone would take a document that is cut off. */
function parse(xml: string): unknown {
  if (XMLValidator.validate(xml) !== true) return undefined;
  try {
    return PARSER.parse(xml);
  } catch {
    // It exceeds a limit of the parser, such as that on nesting.
    return undefined;
  }
}

/** The root element of a listing. */
function listingIn(xml: string, root: string): unknown {
  const [listing] = childrenOf(parse(xml), root);
  if (listing !== undefined) return listing;
  // HTTP does not notice the cut when an answer has no length.
  if (xml.includes(`<${root}`)) throw partOnly();
  throw new HoldfastError('CORRUPT', 'the object store did not answer with a listing');
}

/** Never to be taken for all: a prune would remove the data of the backups that are not shown. */
function partOnly(): HoldfastError {
  return new HoldfastError('CORRUPT', 'the object store answered with only a part of a listing');
}

function malformed(): HoldfastError {
  return new HoldfastError('CORRUPT', 'a listing of the object store is malformed');
}

function storedObject(key: string | undefined, size: string | undefined): StoredObject {
  const bytes = Number(size ?? Number.NaN);
  if (key === undefined || !Number.isSafeInteger(bytes)) throw malformed();
  return { key, bytes };
}

/** A page of S3's ListObjectsV2. CORRUPT when it is none. */
export function parseBucketListing(xml: string): ObjectPage {
  const listing = listingIn(xml, 'ListBucketResult');
  const objects = childrenOf(listing, 'Contents').map((object) =>
    storedObject(textOf(object, 'Key'), textOf(object, 'Size')),
  );
  if (textOf(listing, 'IsTruncated') !== 'true') return { objects, next: undefined };
  const next = textOf(listing, 'NextContinuationToken');
  if (!next) throw partOnly();
  return { objects, next };
}

/** A page of versions, and the query that asks for the next. */
export interface VersionPage {
  readonly versions: readonly ObjectVersion[];
  readonly next: Readonly<Record<string, string>> | undefined;
}

/** A page of S3's ListObjectVersions. CORRUPT when it is none. */
export function parseVersionListing(xml: string): VersionPage {
  const listing = listingIn(xml, 'ListVersionsResult');
  const isEncoded = textOf(listing, 'EncodingType') === 'url';
  const decoded = (key: string | undefined): string | undefined =>
    isEncoded && key !== undefined ? unescapeQuery(key.replaceAll('+', ' ')) : key;
  const versionOf = (entry: unknown, isMarker: boolean): ObjectVersion => {
    const [id, atMs] = [
      textOf(entry, 'VersionId'),
      Date.parse(textOf(entry, 'LastModified') ?? ''),
    ];
    if (!id || Number.isNaN(atMs)) throw malformed();
    const object = storedObject(
      decoded(textOf(entry, 'Key')),
      isMarker ? '0' : textOf(entry, 'Size'),
    );
    const isCurrent = textOf(entry, 'IsLatest') === 'true';
    return { ...object, id, atMs, isMarker, isCurrent, etag: textOf(entry, 'ETag') };
  };
  const versions = [
    ...childrenOf(listing, 'DeleteMarker').map((entry) => versionOf(entry, true)),
    ...childrenOf(listing, 'Version').map((entry) => versionOf(entry, false)),
  ];
  if (textOf(listing, 'IsTruncated') !== 'true') return { versions, next: undefined };
  const [key, id] = [
    decoded(textOf(listing, 'NextKeyMarker')),
    textOf(listing, 'NextVersionIdMarker'),
  ];
  if (!key) throw partOnly();
  return { versions, next: { 'key-marker': key, ...(id && { 'version-id-marker': id }) } };
}

/** Whether the answer to S3's GetObjectLockConfiguration says that the bucket has Object Lock. */
export function saysLocking(xml: string): boolean {
  const [configuration] = childrenOf(parse(xml), 'ObjectLockConfiguration');
  return textOf(configuration, 'ObjectLockEnabled') === 'Enabled';
}

/** Whether the answer to S3's CopyObject says that it is done. A copy that fails halfway has the status 200, too. */
export function saysCopied(xml: string): boolean {
  return childrenOf(parse(xml), 'CopyObjectResult').length > 0;
}

/**
 * A page of Azure's List Blobs; a page without blobs may have another behind it. Directories, which
 * accounts with a hierarchical namespace list too, are left out. CORRUPT when it is none.
 */
export function parseContainerListing(xml: string): ObjectPage {
  const listing = listingIn(xml, 'EnumerationResults');
  const blobs = childrenOf(listing, 'Blobs').flatMap((all) => childrenOf(all, 'Blob'));
  const objects = blobs.flatMap((blob) => {
    const [properties] = childrenOf(blob, 'Properties');
    if (textOf(properties, 'ResourceType') === 'directory') return [];
    return storedObject(textOf(blob, 'Name'), textOf(properties, 'Content-Length'));
  });
  return { objects, next: textOf(listing, 'NextMarker') || undefined };
}

/** Characters of a store's explanation that are shown. */
const MESSAGE_MAX = 400;

/** The code of an error document, and its explanation on one line; '' for what is missing (HEAD). */
export function errorOf(body: Uint8Array): { readonly code: string; readonly message: string } {
  const [error] = childrenOf(parse(Buffer.from(body).toString('utf8')), 'Error');
  // Azure adds lines with the request's id and time.
  const [line = ''] = (textOf(error, 'Message') ?? '').trim().split('\n');
  const message = line
    .replace(/\p{C}/gu, ' ')
    .slice(0, MESSAGE_MAX)
    .replace(/[.\s]+$/, '');
  return { code: textOf(error, 'Code') ?? '', message };
}
