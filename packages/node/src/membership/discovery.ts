/** Finding peers whose addresses are not what the map says. It only ever finds: who is a member, the map says. */
import type { PeerNumber } from '@holdfast/protocol';
import type { PeerAddresses } from '@holdfast/shard/system/address-book';

/** Where peers are now. */
export interface Discovery {
  /** This peer's libp2p address for others to begin with; '' when there is none. */
  readonly address: string;
  /** Tells the others where this peer is. Never throws: it is repeated until closed. */
  publish(addresses: PeerAddresses): void;
  /** Where a peer says it is; undefined when nobody knows. Takes seconds at most. */
  find(peer: PeerNumber): Promise<PeerAddresses | undefined>;
  /** More peers to begin with, as libp2p addresses. */
  meet(addresses: readonly string[]): void;
  close(): Promise<void>;
}

/** Knows nothing but what is on disk already: map.json, which the address book reads anyway. */
export const LAST_KNOWN_ADDRESSES: Discovery = {
  address: '',
  publish: () => undefined,
  find: () => Promise.resolve(undefined),
  meet: () => undefined,
  close: () => Promise.resolve(),
};

/** Another discovery that is still being started; until then, and if that fails, it knows nothing. */
export class EventualDiscovery implements Discovery {
  #inner: Discovery = LAST_KNOWN_ADDRESSES;
  #addresses: PeerAddresses | undefined;
  #met: readonly string[] = [];
  #starting: Promise<void> = Promise.resolve();
  readonly #start: () => Promise<Discovery>;
  readonly #onFailure: (error: unknown) => void;
  #isClosed = false;

  constructor(start: () => Promise<Discovery>, onFailure: (error: unknown) => void) {
    this.#start = start;
    this.#onFailure = onFailure;
    this.restart();
  }

  /** Ends the other discovery with all its connections, and starts it anew. */
  restart(): void {
    if (this.#isClosed) return;
    const again = async (): Promise<void> => {
      const before = this.#inner;
      this.#inner = { ...LAST_KNOWN_ADDRESSES, address: before.address };
      await before.close();
      this.#inner = await this.#start();
      if (this.#addresses !== undefined) this.#inner.publish(this.#addresses);
      this.#inner.meet(this.#met);
    };
    this.#starting = this.#starting.then(again).catch(this.#onFailure);
  }

  get address(): string {
    return this.#inner.address;
  }

  publish(addresses: PeerAddresses): void {
    this.#addresses = addresses;
    this.#inner.publish(addresses);
  }

  find(peer: PeerNumber): Promise<PeerAddresses | undefined> {
    return this.#inner.find(peer);
  }

  meet(addresses: readonly string[]): void {
    this.#met = addresses;
    this.#inner.meet(addresses);
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    await this.#starting;
    await this.#inner.close();
  }
}
