/** Encodes and decodes records by a table of their fields. */
import { decode, encode, encodeBriefly, HoldfastError, newerFormat } from '@holdfast/protocol';

/** How one field of a record is stored. */
export interface Field<V> {
  /** The key in the stored map. It must never change or be reused. */
  readonly short: string;
  /** The default: a field with this value is not stored. */
  readonly absent?: V;
  /** Converts to the stored form, where that differs from the form in memory. */
  readonly pack?: (value: V) => unknown;
  readonly unpack?: (stored: never) => V;
}

/** All fields of a record, in the order in which they are stored. */
export type Fields<T> = { readonly [K in keyof T]-?: Field<T[K]> };

/**
 * A kind of record: a MessagePack map `{v: 1, ...}` with short keys. The bytes depend on nothing but
 * the values: fields come in the order of the table, and absent values are left out.
 */
export interface RecordType<T> {
  readonly name: string;
  readonly encode: (record: T) => Uint8Array;
  /** Like `encode`, but the caller must copy the result before anything else is encoded. */
  readonly encodeBriefly: (record: T) => Uint8Array;
  /** A copy of the record as decoding would return it: with every field, and no others. */
  readonly normal: (record: T) => T;
  /** Throws CORRUPT when the bytes are not such a record, NEWER_FORMAT for a later version. */
  readonly decode: (bytes: Uint8Array) => T;
}

const VERSION = 1;

interface StoredField {
  readonly name: string;
  readonly short: string;
  readonly absent: unknown;
  readonly pack: ((value: unknown) => unknown) | undefined;
  readonly unpack: ((stored: unknown) => unknown) | undefined;
}

function isAbsent(value: unknown, absent: unknown): boolean {
  if (value === undefined || value === absent) return true;
  return Array.isArray(absent) && Array.isArray(value) && value.length === 0;
}

function parse(name: string, bytes: Uint8Array): Record<string, unknown> {
  let stored: unknown;
  try {
    stored = decode(bytes);
  } catch (cause) {
    throw new HoldfastError('CORRUPT', `a record of type ${name} cannot be decoded`, { cause });
  }
  const map = stored as Record<string, unknown> | null;
  if (typeof map !== 'object' || map === null || typeof map['v'] !== 'number') {
    throw new HoldfastError('CORRUPT', `a record of type ${name} has no version`);
  }
  if (map['v'] === VERSION) return map;
  throw newerFormat(`a record of type ${name} with version ${map['v']}`);
}

/** Makes a record type of its table of fields. */
export function recordType<T extends object>(name: string, fields: Fields<T>): RecordType<T> {
  const table = Object.entries(fields).map(([field, value]) => {
    const { short, absent, pack, unpack } = value as Omit<StoredField, 'name'>;
    return { name: field, short, absent, pack, unpack } satisfies StoredField;
  });
  const stored = compiled<T, object>(
    table,
    `const to = { v: ${VERSION} }; ${table.map(storeField).join('')} return to;`,
  );
  const loaded = compiled<object, T>(table, `return { ${table.map(loadField).join()} };`);
  return {
    name,
    encode: (record) => encode(stored(record)),
    encodeBriefly: (record) => encodeBriefly(stored(record)),
    normal: compiled<T, T>(table, `return { ${table.map(normalField).join()} };`),
    decode: (bytes) => loaded(parse(name, bytes)),
  };
}

/**
 * Compiles a function of `from` with one statement per field. A loop over the table would do the
 * same, but V8 stores objects that are filled by a loop as hash tables, and copying those is a
 * large part of the cost of a change. The code is built only from the tables in the source.
 */
function compiled<From, To>(table: readonly StoredField[], body: string): (from: From) => To {
  const fields = table.map((_, index) => `field${index}`);
  // oxlint-disable-next-line typescript/no-implied-eval -- no byte from outside gets into the text
  const make = new Function('isAbsent', ...fields, `return (from) => { ${body} };`);
  return make(isAbsent, ...table);
}

function storeField({ name, short, pack }: StoredField, index: number): string {
  const value = pack === undefined ? `from.${name}` : `field${index}.pack(from.${name})`;
  return `if (!isAbsent(from.${name}, field${index}.absent)) to['${short}'] = ${value};`;
}

function loadField({ name, short, unpack }: StoredField, index: number): string {
  const stored = `from['${short}']`;
  const value = unpack === undefined ? stored : `field${index}.unpack(${stored})`;
  return `${name}: ${stored} === undefined ? field${index}.absent : ${value}`;
}

function normalField({ name }: StoredField, index: number): string {
  const [value, absent] = [`from.${name}`, `field${index}.absent`];
  return `${name}: ${value} === undefined || ${value} === ${absent} ? ${absent} : ${value}`;
}
