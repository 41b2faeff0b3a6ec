/** Where each peer can be reached now: the map's word, unless a newer one was found. */
import type { PeerNumber } from '@holdfast/protocol';
import type { MapCache } from './map-cache.ts';

/** The addresses of one peer, host:port. */
export interface PeerAddresses {
  readonly grpcAddress: string;
  readonly wireAddress: string;
  readonly adminAddress: string;
}

interface Found {
  readonly addresses: PeerAddresses;
  /** What the map said when this was found: when it says something else, the map is newer. */
  readonly mapped: string;
}

/** The map, overlaid with what discovery has found. */
export class AddressBook {
  readonly #map: MapCache;
  readonly #isLeftBehind: (peer: PeerNumber) => boolean;
  readonly #found = new Map<PeerNumber, Found>();

  /** `isLeftBehind`: peers that are never dialed, although the map may still have them. */
  constructor(map: MapCache, isLeftBehind: (peer: PeerNumber) => boolean = () => false) {
    this.#map = map;
    this.#isLeftBehind = isLeftBehind;
    // For good: the map may name the old address again, when the peer has moved back.
    map.onChange(() => {
      for (const [peer, { mapped }] of this.#found)
        if (mapped !== this.#mapped(peer)) this.#found.delete(peer);
    });
  }

  #mapped(peer: PeerNumber): string {
    return this.#map.peer(peer)?.grpcAddress ?? '';
  }

  /** Host:port of one of the peer's services; undefined when nobody has told. */
  of(peer: PeerNumber, service: keyof PeerAddresses): string | undefined {
    if (this.#isLeftBehind(peer)) return undefined;
    return (this.#found.get(peer)?.addresses ?? this.#map.peer(peer))?.[service];
  }

  /** Whether these are other addresses than the peer is dialed at. */
  isNews(peer: PeerNumber, { grpcAddress, wireAddress }: PeerAddresses): boolean {
    return (
      this.of(peer, 'grpcAddress') !== grpcAddress || this.of(peer, 'wireAddress') !== wireAddress
    );
  }

  /** Takes what discovery found, to hold until the map itself changes. Answers whether it was news. */
  note(peer: PeerNumber, addresses: PeerAddresses): boolean {
    const isNews = this.isNews(peer, addresses);
    if (isNews) this.#found.set(peer, { addresses, mapped: this.#mapped(peer) });
    return isNews;
  }
}
