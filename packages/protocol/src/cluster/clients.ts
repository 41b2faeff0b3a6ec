/** Hosts that only mount, and what the serial number of a restricted one says. */
import type { ChunkId } from '../ids.ts';

/** A host that has joined as a client. Its name is taken until its certificate is revoked. */
export interface ClientRecord {
  readonly name: string;
  /** The id of the token that it joined with. */
  readonly token: string;
  /** Of its certificate, in lower-case hexadecimal. Renewals keep it. */
  readonly serial: string;
  /** The grants of that token: see VolumeRights. Absent: all rights to all volumes. */
  readonly volumes?: readonly string[];
  /** ISO 8601. */
  readonly joinedAt: string;
  /** Its public key: SubjectPublicKeyInfo in base64. Since feature level 3. */
  readonly key?: string;
  /** The number of the newest authority of which it is known to have a certificate; absent: 1. Since feature level 3. */
  readonly authority?: number;
}

/** Hexadecimal digits of a token's id. */
const TOKEN_DIGITS = 12;

/**
 * The serial number for a restricted client: a random one of 32 hexadecimal digits, whose end is replaced with the id of
 * the token. So one entry in the list of revoked certificates covers all hosts of a token.
 */
export function restrictedSerial(random: string, token: string): string {
  return `${random.slice(0, -TOKEN_DIGITS)}${token}`;
}

/** The id of the token of a restricted client, by its serial number. */
export function tokenOfSerial(serial: string): string {
  return serial.slice(-TOKEN_DIGITS);
}

/** Whether a certificate is revoked, by itself or with its token. `revoked`: see ClusterMap. */
export function isSerialRevoked(revoked: ReadonlySet<string>, serial: string): boolean {
  return revoked.has(serial) || revoked.has(tokenOfSerial(serial));
}

/** The writer in the ids of all chunks that a restricted client makes: 48 random bits of its serial number. */
export function chunkWriterOf(serial: string): string {
  return serial.slice(2, 14);
}

/** Whether a chunk's id has this writer: see makeChunkId. */
export function isWrittenBy(chunk: ChunkId, writer: string): boolean {
  return chunk.slice(4, 16) === writer;
}

/** For each chunk, the proof that a shard has shown it to this restricted client, which may therefore read it. */
export type ChunkTickets = readonly (readonly [chunk: ChunkId, ticket: string])[];
