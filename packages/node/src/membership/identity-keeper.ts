/** Keeps the identity of a running peer up to date: renews its certificate, and follows a replacement of the authority. */
import { createPublicKey } from 'node:crypto';
import {
  type AuthorityStep,
  type ClusterAuthority,
  HoldfastError,
  isAtStep,
  isReplacing,
  levelOf,
  mapQuestion,
  updatedMap,
} from '@holdfast/protocol';
import { RPC, RpcClient, splitAddress } from '@holdfast/rpc';
import { authorityNumber, describeCertificate, type KeyPair } from '@holdfast/rpc/certificates';
import { unsealKey } from '@holdfast/rpc/sealed-key';
import type { Log, Workers } from '@holdfast/runtime';
import type { AddressBook } from '@holdfast/shard/system/address-book';
import type { MapCache } from '@holdfast/shard/system/map-cache';
import type { Registry } from '@holdfast/shard/system/registry';
import { keyText, pemBlocks, type TlsMaterial } from '@holdfast/wire';
import { storeAuthorityKeys, trustAlso, trustOnly, withKey } from './authority-files.ts';
import {
  type PeerCredentials,
  type PeerIdentityFiles,
  readCredentials,
  replaceCertificate,
} from './identity.ts';
import { copyIdentity } from './identity-copy.ts';
import { authorityAt } from './join.ts';
import { ownCertificate, renewPeer } from './renewal.ts';

/** Milliseconds between two looks whether the certificate is due, and between two rounds. */
const RENEWAL_LOOK_MS = 3_600_000;
const ROUND_MS = 1_000;
/** Milliseconds for another peer to send its map. */
const ANSWER_MS_MAX = 3_000;
/** Milliseconds between two looks at the authority of another peer, while none listens to this one. */
const COMPARE_MS = 5_000;

/** What {@link IdentityKeeper} works with. */
export interface IdentityKeeperParts {
  readonly config: { readonly dataDirectory: string };
  /** The keeper changes its credentials in place. */
  readonly identity: PeerIdentityFiles;
  readonly map: Pick<MapCache, 'current' | 'offer' | 'onChange'>;
  readonly book: Pick<AddressBook, 'of'>;
  readonly registry: Registry;
  readonly log: Log;
  readonly workers: Workers;
}

/** The only part of a running peer that writes certificates and keys. */
export class IdentityKeeper {
  readonly #parts: IdentityKeeperParts;
  readonly #users = new Set<(tls: TlsMaterial) => void>();
  #renewalLookMs = 0;
  #asked = 0;
  #compareMs = 0;
  #refusal: HoldfastError | undefined;
  #isKeyOnRecord = false;
  /** Whether the files may differ from what is in use, or from their copy. */
  #isUnsettled = false;
  /** Whether they were read again since the notes were last woken. */
  #hasChanged = false;

  /** From now on, `identity.tls` has the rules of a replacement that the map tells of. */
  constructor(parts: IdentityKeeperParts) {
    this.#parts = parts;
    this.#use(parts.identity);
    parts.map.onChange(() => this.#use(parts.identity));
  }

  /** Tells `user` of the present certificate and trust, and of each change. */
  onChange(user: (tls: TlsMaterial) => void): void {
    this.#users.add(user);
    user(this.#parts.identity.tls);
  }

  /** Present while the other peers have an authority that this one has missed. */
  get refusal(): HoldfastError | undefined {
    return this.#refusal;
  }

  /** Begins to work. `isHeard`: whether a leader answers this peer. The answer stops it, without waiting for a quorum. */
  start(isHeard: () => boolean): () => void {
    const { workers, map } = this.#parts;
    // Two, since a note waits for a leader, who may listen only when the files have changed.
    const notes = workers.add(
      'authority-notes',
      ROUND_MS,
      async () => {
        await this.#note();
        return ROUND_MS;
      },
      'registry',
    );
    const files = workers.add('certificate', ROUND_MS, async (_, failed) => {
      if (isHeard()) this.#refusal = undefined;
      else await this.#findWayBack();
      await this.#follow();
      if (this.#hasChanged) notes.wake();
      this.#hasChanged = false;
      await this.#renew().catch((error: unknown) => {
        this.#parts.log.warn({ event: 'certificate.unrenewed', error });
        failed(error);
      });
      return ROUND_MS;
    });
    const unlisten = map.onChange(({ authority }) => {
      if (isReplacing(authority)) files.wake();
    });
    files.start();
    notes.start();
    return () => {
      unlisten();
      for (const worker of [files, notes]) void worker.stop();
    };
  }

  /** The map's authority, unless this peer has a newer one: it has come back, and its map is still old. */
  get #authority(): ClusterAuthority | undefined {
    const { map, identity } = this.#parts;
    const authority = map.current?.authority;
    if (authority === undefined || authority.cert === identity.tls.ca) return authority;
    return authority.number < authorityNumber(identity.authority.cert) ? undefined : authority;
  }

  #use({ tls: { ca, cert, key }, authority, authorityKeys }: PeerCredentials): void {
    const { identity } = this.#parts;
    const before = identity.tls;
    Object.assign(identity, { authority, authorityKeys });
    const next = this.#authority;
    const successor = next?.cert === ca ? undefined : next;
    if (before.ca === ca && before.cert === cert && before.successor?.cert === successor?.cert)
      return;
    const tls = { ca, cert, key, ...(successor && { successor }) };
    Object.assign(identity, { tls });
    for (const user of this.#users) user(tls);
  }

  /** Takes up the files. `holdfast join` may have changed them too. */
  async #reload(): Promise<void> {
    const { config, identity } = this.#parts;
    const found = await readCredentials(config.dataDirectory);
    // Another key: the directory was emptied, and belongs to a new member.
    if (found?.tls.key !== identity.tls.key) return;
    const { ca, cert } = identity.tls;
    this.#isUnsettled ||= found.tls.ca !== ca || found.tls.cert !== cert;
    this.#use(found);
    if (this.#isUnsettled) await copyIdentity(config.dataDirectory);
    this.#isUnsettled = false;
    this.#hasChanged = true;
  }

  async #change(event: string, write: (dataDirectory: string) => Promise<void>): Promise<void> {
    this.#isUnsettled = true;
    await write(this.#parts.config.dataDirectory);
    await this.#reload();
    this.#parts.log.info({ event });
  }

  async #renew(): Promise<void> {
    const { config, identity, registry, log } = this.#parts;
    if (performance.now() < this.#renewalLookMs) return;
    this.#renewalLookMs = performance.now() + RENEWAL_LOOK_MS;
    if (!(await renewPeer(config.dataDirectory, identity, registry, Date.now()))) return;
    await this.#reload();
    log.info({ event: 'certificate.renewed' });
  }

  /** Does all steps that the map asks for, and that this peer has not done yet. */
  async #follow(): Promise<void> {
    if (this.#isUnsettled) await this.#reload();
    const { identity } = this.#parts;
    const authority = this.#authority;
    if (authority === undefined || identity.tls.ca === authority.cert) return;
    const next = withKey(authority.cert, identity.authorityKeys) ?? this.#unseal(authority);
    if (next === undefined) return;
    if (!pemBlocks(identity.tls.ca).includes(next.cert))
      await this.#change('authority.trusted', async (directory) => {
        const keys = new Set([...pemBlocks(identity.authorityKeys), next.key]);
        await storeAuthorityKeys(directory, [...keys].join(''));
        await trustAlso(directory, identity.tls.ca, next.cert);
      });
    if (isAtStep(authority.step, 'certificates') && identity.authority.cert !== next.cert)
      await this.#change('authority.changed', async (directory) =>
        replaceCertificate(directory, await this.#certificateBy(next)),
      );
    if (isAtStep(authority.step, 'closing'))
      await this.#change('authority.dropped', (directory) => trustOnly(directory, next.cert));
  }

  /** Undefined if this peer was left out. Throws FORBIDDEN and CORRUPT. */
  #unseal({ cert, peers }: ClusterAuthority): KeyPair | undefined {
    const { number, tls } = this.#parts.identity;
    const sealedKey = peers.find((peer) => peer.number === number)?.sealedKey;
    if (sealedKey === undefined) return undefined;
    const next = withKey(cert, unsealKey(sealedKey, tls.key));
    if (next !== undefined) return next;
    throw new HoldfastError('CORRUPT', "the key in the map is not the new authority's");
  }

  /** The serial number stays, so that removing the peer revokes this certificate too. */
  #certificateBy(authority: KeyPair): Promise<string> {
    const { identity } = this.#parts;
    const { serial } = describeCertificate(identity.tls.cert).identity;
    return ownCertificate({ ...identity, authority }, { serial, now: Date.now() });
  }

  /** The others may have closed their doors to the old authority meanwhile. Then only a new certificate gets the map that says so. */
  async #findWayBack(): Promise<void> {
    const { identity, map, book, log } = this.#parts;
    try {
      await this.#reload();
      const authority = this.#authority;
      const next = authority && withKey(authority.cert, identity.authorityKeys);
      const known = map.current;
      const others = known?.peers.filter(({ number }) => number !== identity.number) ?? [];
      const peer = others[this.#asked++ % others.length]?.number;
      const address = peer && book.of(peer, 'grpcAddress');
      if (!address) return;
      if (next === undefined || next.cert === identity.authority.cert)
        return await this.#compareWith(address);
      const tls = { ...identity.tls, cert: await this.#certificateBy(next) };
      const client = new RpcClient({ address, clusterId: identity.clusterId, tls });
      const answer = await client
        .call(RPC.map, mapQuestion(known), { deadlineMs: ANSWER_MS_MAX })
        .catch((error: unknown) => this.#compareWith(address).then(() => Promise.reject(error)))
        .finally(() => client.close());
      const newer = updatedMap(known, answer);
      if (newer !== undefined) map.offer(newer);
    } catch (error) {
      // The status tells of a peer that is not heard, and of a disk that has failed.
      log.debug({ event: 'authority.unasked', error });
    }
  }

  /** Finds out whether this peer was left out. It only tells the operator, since anybody can show any authority. */
  async #compareWith(address: string): Promise<void> {
    const { identity, log } = this.#parts;
    if (performance.now() < this.#compareMs) return;
    this.#compareMs = performance.now() + COMPARE_MS;
    const { ca, clusterId } = await authorityAt(splitAddress(address));
    const own = Math.max(...pemBlocks(identity.tls.ca).map(authorityNumber));
    if (clusterId !== identity.clusterId || authorityNumber(ca) <= own) return;
    const message = `the certificate authority was replaced without this host; run 'holdfast join TOKEN --peer ${address}' here with a new token, which keeps its data`;
    if (this.#refusal === undefined) log.error({ event: 'authority.missed', message });
    this.#refusal = new HoldfastError('FORBIDDEN', message, { detail: { isByAuthority: true } });
  }

  /** Tells the registry this peer's key, if it has joined without, and how far it has come. */
  async #note(): Promise<void> {
    const { identity, map, registry } = this.#parts;
    const peer = identity.number;
    const authority = this.#authority;
    const known = authority?.peers.find(({ number }) => number === peer);
    const step = authority && known && this.#reached(authority);
    if (authority && step && !isAtStep(known?.reached, step))
      await registry.changeMap({ op: 'note-peer-authority', number: authority.number, peer, step });
    if (this.#isKeyOnRecord || levelOf(map.current) < 3 || isReplacing(authority)) return;
    const key = keyText(createPublicKey(identity.tls.key));
    const onRecord = await registry.view({ view: 'peer-key', peer });
    if (onRecord.key !== key) await registry.execute({ op: 'note-peer-key', peer, key });
    this.#isKeyOnRecord = true;
  }

  /** The last step that is in use here, and on disk with its copy. */
  #reached({ cert, step }: ClusterAuthority): AuthorityStep | undefined {
    const { tls, authority } = this.#parts.identity;
    if (this.#isUnsettled || !pemBlocks(tls.ca).includes(cert)) return undefined;
    if (tls.ca === cert) return 'closing';
    if (authority.cert === cert) return 'certificates';
    return step === 'keys' ? 'keys' : 'clients';
  }
}
