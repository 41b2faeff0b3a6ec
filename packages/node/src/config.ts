/**
 * Reads the settings of a peer: flags first, then HOLDFAST_* variables, the file, what `init` or `join` wrote,
 * defaults.
 */

import { closeSync, openSync, readSync } from 'node:fs';
import { isIP } from 'node:net';
import { join } from 'node:path';
import { TIER_LIMITS } from '@holdfast/chunk-store/tier-limits';
import { DATA_NAMES } from '@holdfast/data-directory/names';
import { HoldfastError, parseDuration, parseSize } from '@holdfast/protocol';
import { forgottenUnit } from '@holdfast/protocol/quantities';
import { SAVED_BYTES_MAX, savedText, tooLargeToSave } from '@holdfast/protocol/saved-text';
import { REPAIR_DEFAULTS } from '@holdfast/repair/limits';
import { checkOwnAddress, DEFAULT_PORT, splitAddress } from '@holdfast/rpc';
import { distance } from 'fastest-levenshtein';
import { parse as parseYaml } from 'yaml';
import { z } from 'zod';
import type { PeerSettings } from './membership/identity.ts';
import type { Seed } from './membership/peer-search.ts';

/** Where the file is looked for when nothing else is said. */
export const CONFIG_PATH = '/etc/holdfast/holdfast.yaml';
/** Where data lies when nothing else is said. */
const DATA_PATH = '/var/lib/holdfast';

const LOG_LEVELS = ['error', 'warn', 'info', 'debug', 'trace', 'silent'] as const;
const TEXT = z.union(
  [
    z
      .string()
      .min(1, 'it must not be empty')
      .refine((text) => !text.includes('\uFFFD'), 'it must be in UTF-8'),
    z.number().transform(String),
  ],
  'a text is needed',
);
const IP = z
  .string('an IP address is needed')
  .refine((text) => isIP(text) !== 0, 'an IP address of this host is needed, such as 0.0.0.0');
const ADDRESS = TEXT.superRefine((text, context) => {
  try {
    checkOwnAddress(text);
  } catch (error) {
    context.addIssue({ code: 'custom', message: (error as Error).message });
  }
});
const WEIGHT = 'a number above 0 and up to 1000000 is needed';
const SEEDS = z
  .union([TEXT.transform((text) => text.split(',')), z.array(TEXT)], 'a list of hosts is needed')
  .transform((texts, context): readonly Seed[] => {
    try {
      return texts.map((text) => splitAddress(text.trim(), DEFAULT_PORT));
    } catch (error) {
      context.addIssue((error as Error).message);
      return z.NEVER;
    }
  });

/** Each key is a variable (HOLDFAST_OUT_AFTER) and a key of the file (out-after). Most are flags too (--out-after). */
const KEYS = {
  data: TEXT.transform(String).describe('data directory'),
  name: TEXT.describe("the peer's name; given at init or join, it must stay"),
  address: ADDRESS.describe('host name or IP address that other hosts reach this one by'),
  bind: IP.describe('IP address to listen on; all by default'),
  port: wholeNumber(1, 65_530).describe('first of the six ports'),
  zone: TEXT.describe('failure domain'),
  weight: z.coerce
    .number(WEIGHT)
    .positive(WEIGHT)
    .max(1_000_000, WEIGHT)
    .describe('relative share of data'),
  'log-level': z
    .enum(LOG_LEVELS, `one of ${LOG_LEVELS.join(', ')} is needed`)
    .describe('least important event that is logged'),
  'probe-bind': IP.describe('IP address of /healthz, /readyz and /metrics in plain HTTP'),
  'down-after': duration(1_000, 3_600_000).describe('silence after which a peer is down'),
  'out-after': duration(1_000, 30 * 86_400_000).describe(
    'time down after which data is copied elsewhere',
  ),
  discovery: z
    .union([z.boolean(), z.stringbool()], 'true or false is needed')
    .describe('find peers by kad-dht when their addresses change'),
  seeds: SEEDS.describe('where to look for peers when the known addresses do not answer'),
  capacity: size().describe('bytes that chunks may take; 0: all of the disk'),
  'repair-interval': duration(1_000, 3_600_000).describe(
    'time between comparisons of chunks with other peers; up to 1m while idle',
  ),
  'repair-rate': size().describe('bytes per second that repair copies at most; 0: no limit'),
  'orphan-age': duration(1_000, 30 * 86_400_000).describe(
    'time after which unreferenced chunks are freed',
  ),
  'warm-after': duration(1_000, 3_600_000).describe(
    'time after which a second read of data moves it to an SSD',
  ),
  'compress-after': duration(1_000, 3_660 * 86_400_000).describe(
    'time after which data that was not read twice is compressed, or erasure-coded',
  ),
} as const;

const SCHEMA = z.strictObject(KEYS).partial();

/** What one might look for in the file, and how it is set: only the peer reads the file. */
const SET_ELSEWHERE: Readonly<Record<string, string>> = {
  data: '--data or HOLDFAST_DATA',
  mount: "'holdfast run --no-mount' or '--mount-path'",
  'mount-path': "'holdfast run --mount-path'",
  driver: "'holdfast run --no-driver'",
  'operation-wait': 'HOLDFAST_OPERATION_WAIT_MS',
};

/** One setting, as docs/reference/configuration.md shows it. */
export interface ConfigFacts {
  readonly key: keyof typeof KEYS;
  readonly variable: string;
  readonly meaning: string;
  /** The values that it takes, in the words of the error for a wrong one. */
  readonly values: string;
  /** False if only its flag and its variable can set it. */
  readonly isInFile: boolean;
}

/** Describes every setting, in the order of the schema. */
export function configFacts(): ConfigFacts[] {
  return Object.entries(KEYS).map(([key, schema]) => ({
    key: key as keyof typeof KEYS,
    variable: variableOf(key),
    meaning: schema.description ?? '',
    values: schema.safeParse({}).error?.issues[0]?.message.replace(' is needed', '') ?? '',
    isInFile: !Object.hasOwn(SET_ELSEWHERE, key),
  }));
}

/** Everything a peer runs with, complete. Times are milliseconds. */
export interface PeerConfig {
  readonly dataDirectory: string;
  /** Only to be compared with the identity. */
  readonly name?: string;
  /** Address, port, zone and weight where given here; what init or join wrote holds otherwise. */
  readonly overrides: Partial<PeerSettings>;
  /** IP address to listen on, where given; otherwise it follows from the peer's address. */
  readonly bind?: string;
  readonly probeBind: string;
  readonly logLevel: (typeof LOG_LEVELS)[number];
  readonly downAfterMs: number;
  readonly outAfterMs: number;
  readonly discovery: boolean;
  readonly seeds: readonly Seed[];
  /** Bytes; 0: all of the disk. */
  readonly capacityBytes: number;
  readonly repairIntervalMs: number;
  /** Infinity: no limit. */
  readonly repairBytesPerSecond: number;
  readonly orphanAgeMs: number;
  readonly warmAfterMs: number;
  readonly compressAfterMs: number;
  readonly adminSocket: string;
}

/** Where {@link loadConfig} reads. */
export interface ConfigSources {
  /** By key, as given on the command line. */
  readonly flags?: Readonly<Record<string, unknown>>;
  readonly environment?: Readonly<Record<string, string | undefined>>;
  /** Path of a file that must exist; CONFIG_PATH may be absent. */
  readonly file?: string;
}

/** Reads, checks and merges. Throws BAD_CONFIG with one sentence that names the source. */
export function loadConfig(sources: ConfigSources = {}): PeerConfig {
  const environment = sources.environment ?? {};
  const path = sources.file ?? environment['HOLDFAST_CONFIG'];
  const merged = {
    ...checked(fromFile(path, sources.flags?.['data']), `in ${path ?? CONFIG_PATH}`, (key) => key),
    ...checked(fromEnvironment(environment), 'in the environment', variableOf),
    ...checked(withoutUndefined(sources.flags ?? {}), 'on the command line', (key) => `--${key}`),
  };
  return complete(merged);
}

function complete(given: z.infer<typeof SCHEMA>): PeerConfig {
  const dataDirectory = given.data ?? DATA_PATH;
  const { address, port, zone, weight } = given;
  return {
    dataDirectory,
    ...(given.name === undefined ? {} : { name: given.name }),
    overrides: withoutUndefined({ address, port, zone, weight }) as Partial<PeerSettings>,
    ...(given.bind === undefined ? {} : { bind: given.bind }),
    probeBind: given['probe-bind'] ?? '127.0.0.1',
    logLevel: given['log-level'] ?? 'info',
    downAfterMs: given['down-after'] ?? 5_000,
    outAfterMs: given['out-after'] ?? 600_000,
    discovery: given.discovery ?? true,
    seeds: given.seeds ?? [],
    capacityBytes: given.capacity ?? 0,
    repairIntervalMs: given['repair-interval'] ?? REPAIR_DEFAULTS.intervalMs,
    repairBytesPerSecond:
      (given['repair-rate'] ?? REPAIR_DEFAULTS.bytesPerSecond) || Number.POSITIVE_INFINITY,
    orphanAgeMs: given['orphan-age'] ?? 86_400_000,
    warmAfterMs: given['warm-after'] ?? TIER_LIMITS.warmAfterMs,
    compressAfterMs: given['compress-after'] ?? TIER_LIMITS.compressAfterMs,
    adminSocket: join(dataDirectory, DATA_NAMES.adminSocket),
  };
}

/** Up to `count` bytes of a file, which may be a pipe or endless. */
function firstBytes(path: string, count: number): Buffer {
  const descriptor = openSync(path, 'r');
  try {
    const bytes = Buffer.allocUnsafeSlow(count);
    for (let filled = 0; ;) {
      const read = readSync(descriptor, bytes, filled, count - filled, null);
      filled += read;
      if (read === 0 || filled === count) return bytes.subarray(0, filled);
    }
  } finally {
    closeSync(descriptor);
  }
}

/** `data`: the data directory that is used. The file may repeat it, but not name another. */
function fromFile(path: string | undefined, data: unknown): Record<string, unknown> {
  let bytes: Buffer;
  try {
    bytes = firstBytes(path ?? CONFIG_PATH, SAVED_BYTES_MAX + 1);
  } catch (cause) {
    const code = (cause as NodeJS.ErrnoException).code;
    if (path === undefined && code === 'ENOENT') return {};
    throw new HoldfastError(
      'BAD_CONFIG',
      `cannot read ${path ?? CONFIG_PATH} (${code}); correct --config or HOLDFAST_CONFIG`,
      { cause },
    );
  }
  if (bytes.length > SAVED_BYTES_MAX) throw tooLargeToSave(path ?? CONFIG_PATH);
  const parsed = parseFile(savedText(bytes, path ?? CONFIG_PATH), path ?? CONFIG_PATH);
  const misplaced = Object.keys(parsed).find(
    (key) => Object.hasOwn(SET_ELSEWHERE, key) && (key !== 'data' || parsed[key] !== data),
  );
  if (misplaced === undefined) return parsed;
  throw new HoldfastError(
    'BAD_CONFIG',
    `'${misplaced}' has no effect in ${path ?? CONFIG_PATH}; remove it, and use ${SET_ELSEWHERE[misplaced]}`,
  );
}

function parseFile(text: string, path: string): Record<string, unknown> {
  let parsed: unknown;
  try {
    parsed = parseYaml(text) ?? {};
  } catch (cause) {
    throw new HoldfastError(
      'BAD_CONFIG',
      `${path} is not YAML: ${(cause as Error).message.split('\n')[0]}`,
      { cause },
    );
  }
  if (typeof parsed === 'object' && parsed !== null && !Array.isArray(parsed))
    return parsed as Record<string, unknown>;
  throw new HoldfastError(
    'BAD_CONFIG',
    `${path} must hold keys and values, such as 'zone: rack-1'`,
  );
}

function fromEnvironment(
  environment: Readonly<Record<string, string | undefined>>,
): Record<string, unknown> {
  const keys = Object.keys(KEYS).map((key) => [key, environment[variableOf(key)]] as const);
  // An empty variable is how compose files say 'not set'. Others of our prefix belong to other commands.
  return Object.fromEntries(keys.filter(([, value]) => value !== undefined && value !== ''));
}

function variableOf(key: string): string {
  return `HOLDFAST_${key.toUpperCase().replaceAll('-', '_')}`;
}

function checked(
  values: Record<string, unknown>,
  where: string,
  shown: (key: string) => string,
): z.infer<typeof SCHEMA> {
  const unknown = Object.keys(values).find((key) => !Object.hasOwn(KEYS, key));
  if (unknown !== undefined) {
    const near = nearest(unknown, Object.keys(KEYS));
    throw new HoldfastError(
      'BAD_CONFIG',
      `unknown key '${shown(unknown)}' ${where}; did you mean '${shown(near)}'?`,
    );
  }
  const result = SCHEMA.safeParse(values);
  if (result.success) return result.data;
  const [issue] = result.error.issues;
  const key = String(issue?.path[0] ?? '');
  throw new HoldfastError(
    'BAD_CONFIG',
    `wrong value '${String(values[key])}' for '${shown(key)}' ${where}: ${issue?.message}`,
  );
}

function withoutUndefined<T extends object>(values: T): Record<string, unknown> {
  return Object.fromEntries(Object.entries(values).filter(([, value]) => value !== undefined));
}

/** The candidate with the fewest letters to change. */
export function nearest(word: string, candidates: readonly string[]): string {
  const [first] = [...candidates].sort((a, b) => distance(word, a) - distance(word, b));
  return first ?? '';
}

function wholeNumber(low: number, high: number): z.ZodType<number> {
  const allowed = `a whole number from ${low} to ${high} is needed`;
  return z
    .union([z.number(), z.string().regex(/^\d+$/, allowed).transform(Number)], allowed)
    .pipe(z.int(allowed).min(low, allowed).max(high, allowed));
}

function duration(lowMs: number, highMs: number): z.ZodType<number> {
  const allowed = `a duration from ${lowMs / 1000}s to ${highMs / 3_600_000}h with its unit is needed, such as 30s, 10m or 12h`;
  return z.string(allowed).transform((text, context) => {
    const value = parseDuration(text);
    if (value !== undefined && value >= lowMs && value <= highMs) return value;
    context.addIssue(allowed);
    return z.NEVER;
  });
}

function size(): z.ZodType<number> {
  const allowed = 'a size is needed, such as 500G or 2T';
  return z.union([z.string(), z.number().transform(String)], allowed).transform((text, context) => {
    const value = parseSize(text);
    const forgotten = forgottenUnit(text);
    if (value !== undefined && !forgotten) return value;
    context.addIssue(forgotten ? `it ${forgotten}` : allowed);
    return z.NEVER;
  });
}
