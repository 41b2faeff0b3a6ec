/**
 * This cluster's identity as a client of a mirror's other cluster. The registry keeps it, so that any host can go on. The host that
 * uses it lays it out as a data directory, in which it is joined and renewed as that of any client.
 */
import { mkdir, mkdtemp, readdir, readFile, rm, stat, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { MIRROR_TERMS } from '@holdfast/api/shapes/mirror';
import { ClusterClient } from '@holdfast/client';
import { DATA_NAMES } from '@holdfast/data-directory/names';
import type { MirrorAccess, MirrorInvitation } from '@holdfast/protocol';

/** What the package `node` does for every client, in a data directory. */
export interface ClientMembership {
  readonly join: (directory: string, invitation: MirrorInvitation) => Promise<void>;
  /** `addresses`: host:port of gRPC. */
  readonly renew: (directory: string, addresses: readonly string[]) => Promise<void>;
}

type CertificateOptions = Parameters<ClusterClient['watchCertificate']>[0];

/** Peers whose addresses are kept. */
const ADDRESSES_MAX = 16;
/** Bytes of chunks that are kept in memory: each is read once. */
const CACHE_BYTES = 32 * 2 ** 20;

/** Milliseconds for which a directory may be that of a command that is still joining. */
const JOIN_MS = 600_000;

/** Dispose of it: it has a key on this host's disk, and a connection. */
export class MirrorPartner {
  /** Only root may enter it. */
  readonly directory: string;
  #addresses: readonly string[] = [];
  #client: ClusterClient | undefined;

  private constructor(directory: string) {
    this.directory = directory;
  }

  /** Uses an invitation, or else the identity that is stored. Throws as a join does. */
  static async open(
    dataDirectory: string,
    by: MirrorAccess | MirrorInvitation,
    membership: ClientMembership,
  ): Promise<MirrorPartner> {
    const parent = join(dataDirectory, DATA_NAMES.mirrors);
    await mkdir(parent, { recursive: true, mode: 0o700 });
    const partner = new MirrorPartner(await mkdtemp(join(parent, 'partner-')));
    try {
      if ('token' in by) await membership.join(partner.directory, by);
      else await partner.#layOut(by);
      return partner;
    } catch (error) {
      await partner[Symbol.asyncDispose]();
      throw error;
    }
  }

  /** Removes the keys that killed workers and commands have left. Call it while this host has no link. Throws the disk's errors. */
  static async removeLeft(dataDirectory: string): Promise<void> {
    const parent = join(dataDirectory, DATA_NAMES.mirrors);
    for (const name of await readdir(parent)) {
      const path = join(parent, name);
      if (Date.now() - (await stat(path)).birthtimeMs > JOIN_MS)
        await rm(path, { recursive: true });
    }
  }

  async #layOut({ files, addresses }: MirrorAccess): Promise<void> {
    const identity = join(this.directory, DATA_NAMES.identity);
    await mkdir(identity, { mode: 0o700 });
    for (const [name, text] of Object.entries(files))
      await writeFile(join(name === DATA_NAMES.version ? this.directory : identity, name), text, {
        mode: 0o600,
      });
    this.#addresses = addresses;
  }

  /** The identity as it is now, for the registry. */
  async access(): Promise<MirrorAccess> {
    const identity = join(this.directory, DATA_NAMES.identity);
    const version = await readFile(join(this.directory, DATA_NAMES.version), 'utf8');
    const files: Record<string, string> = { [DATA_NAMES.version]: version };
    // The authority last: a replacement writes it before the certificate.
    for (const name of (await readdir(identity)).sort().reverse())
      if (/\.(pem|json)$/.test(name)) files[name] = await readFile(join(identity, name), 'utf8');
    const peers = this.#client?.cluster.map.peers.slice(0, ADDRESSES_MAX);
    return { files, addresses: peers?.map(({ wireAddress }) => wireAddress) ?? this.#addresses };
  }

  /** Asks what the mirror is that the token was made for. Throws FORBIDDEN if there is none, and outages. */
  async terms() {
    this.#client ??= await this.newClient();
    const { call } = this.#client;
    return MIRROR_TERMS.parse(await call('registry.mirror-describe', {}));
  }

  /** A client that stays connected, so that the partner's upgrade waits for this build. It keeps its certificate valid. */
  async client(options: CertificateOptions): Promise<ClusterClient> {
    if (this.#client !== undefined) return this.#client;
    this.#client = await ClusterClient.create({ ...this.#options(), part: 'mirror' });
    this.#client.watchCertificate(options);
    return this.#client;
  }

  /** A client for one piece of work, which the caller closes. */
  newClient(): Promise<ClusterClient> {
    return ClusterClient.create(this.#options());
  }

  #options() {
    return { dataDirectory: this.directory, addresses: this.#addresses, cacheBytes: CACHE_BYTES };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#client?.close();
    await rm(this.directory, { recursive: true, force: true });
  }
}
