/** `holdfast join`: this host becomes a peer or a client of a cluster that gave it a token. */

import { randomBytes, X509Certificate } from 'node:crypto';
import { rm } from 'node:fs/promises';
import { isIP } from 'node:net';
import { join } from 'node:path';
import { connect } from 'node:tls';
import { parseToken, type Token } from '@holdfast/control/access/tokens';
import { DATA_NAMES } from '@holdfast/data-directory/names';
import { readIfPresent, writeDurably } from '@holdfast/durable';
import {
  type ClusterMap,
  HoldfastError,
  isRefusal,
  type PeerNumber,
  type TokenRole,
} from '@holdfast/protocol';
import type { PeerFacts } from '@holdfast/registry';
import {
  checkPortsFree,
  DEFAULT_PORT,
  type JoinAnswer,
  type JoinRequest,
  joinAddress,
  peerAddressesAt,
  portsFrom,
  RPC,
  RpcClient,
  splitAddress,
} from '@holdfast/rpc';
import {
  authorityNumber,
  certificateDigest,
  createRequest,
  describeCertificate,
  renewalRequest,
} from '@holdfast/rpc/certificates';
import { checkSocketPath } from '@holdfast/runtime/claim-socket';
import { readMap, saveMap } from '@holdfast/shard/system/map-cache';
import { pemBlocks } from '@holdfast/wire';
import { z } from 'zod';
import { ownAuthority, storeAuthorityKeys, trustAlso, trustOnly } from './authority-files.ts';
import { inspectDirectory } from './claim-directory.ts';
import {
  type Identity,
  type PeerSettings,
  readIdentity,
  replaceCertificate,
  writeIdentity,
} from './identity.ts';
import { type PeerOptions, peerSettings, withClaimed } from './init.ts';

/** Milliseconds for reaching a peer, for its answer, and for all tries together. */
const CONNECT_MS_MAX = 5_000;
const ANSWER_MS_MAX = 20_000;
const TRIES_MS_MAX = 30_000;
const PAUSE_MS = 200;

/** Options of {@link joinCluster}. */
export interface JoinOptions extends PeerOptions {
  readonly token: string;
  /** host:port of the gRPC of any peer, or of several of which one must answer. */
  readonly peer: string | readonly string[];
  readonly role?: TokenRole;
  /** The peer is to vote and keep metadata, but no chunks. Only with the role 'node'. */
  readonly isWitness?: boolean;
  /** Milliseconds after which it gives up when no peer answers. Default: 30,000. */
  readonly waitMs?: number;
}

/** What {@link joinCluster} made. */
export interface JoinResult {
  readonly clusterId: string;
  readonly name: string;
  readonly role: TokenRole;
  readonly number?: PeerNumber;
  /** The host was a member already: nothing was changed. */
  readonly already: boolean;
  /** It was a member that had missed a replacement of the authority, and has a new certificate now. */
  readonly isReturn?: true;
}

/** What must not change when a join is repeated. */
const JOINING = z.strictObject({ incarnation: z.string(), key: z.string() });

/**
 * Joins; a peer is not started. May be repeated after a failure: a number given the first time is
 * kept. Throws BAD_TOKEN, WRONG_CLUSTER, CONFLICT, PORT_IN_USE, UNREACHABLE and others; then the
 * directory is as it was, but for what a repetition needs when the outcome is unknown.
 */
export async function joinCluster(options: JoinOptions): Promise<JoinResult> {
  const { dataDirectory } = options;
  const token = parseToken(options.token);
  const role = options.role ?? 'node';
  const isWitness = options.isWitness === true;
  if (isWitness && role !== 'node')
    throw new HoldfastError(
      'BAD_REQUEST',
      `a witness is a peer, not a ${role}; leave out --role or --witness`,
    );
  const peers = [options.peer].flat().map((peer) => splitAddress(peer, DEFAULT_PORT));
  if (peers.length === 0)
    throw new HoldfastError('BAD_REQUEST', 'name at least one peer with --peer HOST:PORT');
  const { name, settings } = peerSettings(options);
  const find = () => firstAnswering(peers, token, options.waitMs ?? TRIES_MS_MAX);
  const member =
    (await comeBack(options, token, find)) ?? (await presentMember(options, token, role));
  if (member !== undefined) return member;
  if (role === 'node') {
    checkSocketPath(join(dataDirectory, DATA_NAMES.adminSocket));
    await checkPortsFree(settings.address, Object.values(portsFrom(settings.port)));
  }
  const found = await find();
  const joining = { dataDirectory, token, role, isWitness, name, settings, text: options.token };
  return withClaimed(
    dataDirectory,
    // Another command may have made it a member while this one waited for a peer.
    async () => (await presentMember(options, token, role)) ?? joinThrough(found, joining),
  );
}

async function memberIn(dataDirectory: string): Promise<Identity | undefined> {
  return (await inspectDirectory(dataDirectory)) === 'ours'
    ? readIdentity(dataDirectory)
    : undefined;
}

/**
 * Brings a member back whose cluster has a newer authority; undefined for any other host. Only certificates change, so Holdfast
 * may run meanwhile, and takes them up.
 */
async function comeBack(
  { dataDirectory, token: text }: JoinOptions,
  token: Token,
  find: () => Promise<Found>,
): Promise<JoinResult | undefined> {
  const identity = await memberIn(dataDirectory);
  if (identity === undefined) return undefined;
  const { clusterId, name, role, number, incarnation, settings, tls } = identity;
  if (certificateDigest(ownAuthority(tls)) === token.caDigest) return undefined;
  const found = await find();
  if (found.clusterId !== clusterId) return undefined;
  if (authorityNumber(found.ca) < authorityNumber(ownAuthority(tls)))
    throw new HoldfastError(
      'BAD_TOKEN',
      `the token and ${found.address} have a certificate authority that was replaced; this host has the newer one, and needs no join`,
    );
  const answer = await ask(found, {
    token: text.trim(),
    request: await renewalRequest(tls.key),
    role,
    name,
    ...(settings && incarnation && { facts: factsOf(name, settings, incarnation) }),
    isReturn: true,
  });
  checkAnswer(answer, found);
  if (answer.caKey !== undefined) {
    const keys = new Set(pemBlocks(`${identity.authorityKeys ?? ''}${answer.caKey}`));
    await storeAuthorityKeys(dataDirectory, [...keys].join(''));
  }
  await trustAlso(dataDirectory, tls.ca, answer.ca);
  await replaceCertificate(dataDirectory, answer.cert);
  await trustOnly(dataDirectory, answer.ca);
  // The peers that a client knew may all have gone. A peer writes its map itself.
  if (number === undefined) await saveMap(dataDirectory, answer.map);
  return { clusterId, name, role, ...(number && { number }), already: false, isReturn: true };
}

/** The present membership when it is the one asked for. Throws WRONG_CLUSTER or CONFLICT when it is another. */
async function presentMember(
  options: JoinOptions,
  token: Token,
  role: TokenRole,
): Promise<JoinResult | undefined> {
  const { dataDirectory } = options;
  const identity = await memberIn(dataDirectory);
  if (identity === undefined) return undefined;
  const { clusterId, name, number } = identity;
  if (certificateDigest(ownAuthority(identity.tls)) !== token.caDigest) {
    throw new HoldfastError(
      'WRONG_CLUSTER',
      `${dataDirectory} belongs to cluster ${clusterId}, the token to another. A mirror's token goes with 'holdfast mirror join'. If 'holdfast init' was run here by mistake: stop Holdfast, empty that directory, which deletes all volumes of that cluster, delete /etc/holdfast, start it, and join again. To be in both, name another directory with --data`,
      { detail: { clusterId } },
    );
  }
  if (identity.role !== role) {
    throw new HoldfastError(
      'CONFLICT',
      `${dataDirectory} is a ${identity.role} of this cluster already; name another directory with --data`,
    );
  }
  const { notAfter } = describeCertificate(identity.tls.cert);
  if (role !== 'node' && notAfter.getTime() < Date.now()) {
    throw new HoldfastError(
      'CONFLICT',
      `the certificate in ${dataDirectory} ended at ${notAfter.toISOString()}; check the clock; if it is right, stop Holdfast here, empty that directory, and join again`,
    );
  }
  if (identity.settings !== undefined) refuseMove(identity.settings, options);
  const record = (await readMap(dataDirectory))?.peers.find((peer) => peer.number === number);
  if (record !== undefined && (record.isWitness === true) !== (options.isWitness === true))
    throw new HoldfastError(
      'CONFLICT',
      `this host has joined already, and is ${record.isWitness ? 'a' : 'no'} witness; to change that, drain and remove it, empty ${dataDirectory}, and join again`,
    );
  return { clusterId, name, role, ...(number === undefined ? {} : { number }), already: true };
}

/** Throws CONFLICT when a peer is given another address or port than it has: a join would not change them. */
function refuseMove(present: PeerSettings, asked: PeerOptions): void {
  const { address = present.address, port = present.port } = asked;
  const variables = [
    ...(address === present.address ? [] : [`HOLDFAST_ADDRESS=${address}`]),
    ...(port === present.port ? [] : [`HOLDFAST_PORT=${port}`]),
  ];
  if (variables.length === 0) return;
  throw new HoldfastError(
    'CONFLICT',
    `this host has joined already, at ${joinAddress(present.address, present.port)}; to move it, start Holdfast here once with ${variables.join(' ')}`,
  );
}

interface Found {
  readonly address: string;
  readonly ca: string;
  readonly clusterId: string;
}

/** Asks the peers in turn, again and again within the wait, for one that shows the token's cluster. */
async function firstAnswering(
  peers: readonly { host: string; port: number }[],
  token: Token,
  waitMs: number,
): Promise<Found> {
  const deadline = performance.now() + waitMs;
  for (let attempt = 0; ; attempt++) {
    const peer = peers[attempt % peers.length] as { host: string; port: number };
    try {
      return await pinnedAuthority(peer, token);
    } catch (error) {
      if (!(error instanceof HoldfastError) || error.kind !== 'outage') throw error;
      if (performance.now() + PAUSE_MS > deadline) throw error;
    }
    await new Promise((resolve) => setTimeout(resolve, PAUSE_MS));
  }
}

/**
 * The authority's certificate as the peer shows it, if its digest is the token's. Nothing has been
 * sent by then, so that an impostor learns nothing; what follows is checked against it by TLS.
 */
async function pinnedAuthority(peer: { host: string; port: number }, token: Token): Promise<Found> {
  const found = await authorityAt(peer);
  if (certificateDigest(found.ca) !== token.caDigest) {
    throw new HoldfastError(
      'BAD_TOKEN',
      `${found.address} belongs to another cluster than the token, or the token is from before a replacement of the certificate authority; correct --peer or the token`,
    );
  }
  return found;
}

/** The authority that a peer shows. Nothing is verified. Throws UNREACHABLE and BAD_REQUEST. */
export async function authorityAt(peer: { host: string; port: number }): Promise<Found> {
  const address = joinAddress(peer.host, peer.port);
  const shown = await shownAuthority(peer, address);
  return { address, ca: new X509Certificate(shown).toString(), clusterId: authorityCluster(shown) };
}

function authorityCluster(der: Buffer): string {
  const text = der.toString('latin1');
  return /holdfast:\/\/([0-9a-f]{32})/.exec(text)?.[1] ?? '';
}

function shownAuthority(peer: { host: string; port: number }, address: string): Promise<Buffer> {
  return new Promise((resolve, reject) => {
    // Not trusted for anything: only what it shows is looked at.
    const servername = isIP(peer.host) === 0 ? peer.host : '';
    const socket = connect({
      servername,
      ...peer,
      rejectUnauthorized: false,
      ALPNProtocols: ['h2'],
      timeout: CONNECT_MS_MAX,
    });
    const nobody = `no peer answers at ${address}; correct --peer, or start that peer`;
    // The handshake has the first large packets.
    const stalled = `${address} takes a connection, but then does not answer; if that peer runs and is not very busy, the network may drop large packets: check the MTU`;
    const fail = (message: string, cause?: Error): void => {
      socket.destroy();
      reject(new HoldfastError('UNREACHABLE', message, { cause }));
    };
    socket.once('error', (cause: Error) => fail(nobody, cause));
    socket.once('timeout', () => fail(socket.connecting ? nobody : stalled));
    socket.once('secureConnect', () => {
      const { issuerCertificate } = socket.getPeerCertificate(true);
      const speaksGrpc = socket.alpnProtocol === 'h2';
      socket.destroy();
      if (issuerCertificate !== undefined && !speaksGrpc) {
        reject(
          new HoldfastError(
            'BAD_REQUEST',
            `${address} is not the port for joining; name the first of that peer's ports with --peer (${DEFAULT_PORT} by default)`,
          ),
        );
      } else if (issuerCertificate === undefined) {
        reject(
          new HoldfastError(
            'BAD_REQUEST',
            `${address} is not a peer of a Holdfast cluster; correct --peer`,
          ),
        );
      } else resolve(issuerCertificate.raw);
    });
  });
}

interface Joining {
  readonly dataDirectory: string;
  readonly token: Token;
  readonly text: string;
  readonly role: TokenRole;
  readonly isWitness: boolean;
  readonly name: string;
  readonly settings: PeerSettings;
}

async function joinThrough(found: Found, joining: Joining): Promise<JoinResult> {
  const { dataDirectory, role, isWitness, name, settings } = joining;
  const path = join(dataDirectory, DATA_NAMES.joining);
  const { incarnation, key, isNew } = await remembered(path);
  const request = await renewalRequest(key);
  const facts = { ...factsOf(name, settings, incarnation), ...(isWitness && { isWitness }) };
  const message: JoinRequest = {
    token: joining.text.trim(),
    request,
    role,
    name,
    ...(role === 'node' ? { facts } : {}),
  };
  const answer = await ask(found, message).catch(async (error: unknown) => {
    // A refusal says only that this try registered nothing. An earlier one may have.
    if (isNew && isRefusal(error)) await rm(path, { force: true });
    throw error;
  });
  checkAnswer(answer, found);
  await saveMap(dataDirectory, answer.map);
  const identity = {
    clusterId: answer.clusterId,
    clusterName: answer.clusterName,
    name,
    role,
    addresses: addressesOf(answer.map),
    ...(role === 'node' && answer.number !== undefined
      ? { number: answer.number, incarnation, settings }
      : {}),
    tls: { ca: answer.ca, cert: answer.cert, key },
    ...(answer.caKey === undefined ? {} : { authorityKeys: answer.caKey }),
  };
  await writeIdentity(dataDirectory, identity);
  await rm(path, { force: true });
  const { clusterId, number } = identity;
  return { clusterId, name, role, ...(number === undefined ? {} : { number }), already: false };
}

/** Key and incarnation of an earlier try, or new ones, kept before anyone hears of them. */
async function remembered(
  path: string,
): Promise<{ incarnation: string; key: string; isNew: boolean }> {
  const text = await readIfPresent(path);
  const parsed = text === undefined ? undefined : JOINING.safeParse(safeJson(text));
  if (parsed?.success === true) return { ...parsed.data, isNew: false };
  const made = { incarnation: randomBytes(16).toString('hex'), key: (await createRequest()).key };
  await writeDurably(path, `${JSON.stringify(made)}\n`, 0o600);
  return { ...made, isNew: true };
}

function safeJson(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}

async function ask(found: Found, message: JoinRequest): Promise<JoinAnswer> {
  const client = new RpcClient({
    address: found.address,
    clusterId: found.clusterId,
    tls: { ca: found.ca },
  });
  try {
    return await client.call(RPC.join, message, { deadlineMs: ANSWER_MS_MAX });
  } finally {
    client.close();
  }
}

function checkAnswer(answer: JoinAnswer, found: Found): void {
  const certificate = describeCertificate(answer.cert).identity;
  if (
    certificate.clusterId !== found.clusterId ||
    certificateDigest(answer.ca) !== certificateDigest(found.ca)
  ) {
    throw new HoldfastError('WRONG_CLUSTER', 'the answer to the join is of another cluster');
  }
}

/** What a peer says of itself, from its settings. */
export function factsOf(name: string, settings: PeerSettings, incarnation: string): PeerFacts {
  const { address, port, zone, weight } = settings;
  return {
    name,
    zone,
    weight,
    incarnation,
    ...peerAddressesAt(address, port),
    discoveryAddress: '',
  };
}

function addressesOf(map: ClusterMap): readonly string[] {
  return map.peers.map((peer) => peer.wireAddress);
}
