/** Has grpc-js find peers by `addressesOfName`. Its own resolver knows no last address, and looks up once for each channel. */
import { isIP } from 'node:net';
import { experimental, status } from '@grpc/grpc-js';
import { addressesOfName } from '@holdfast/wire';

const SCHEME = 'holdfast';
/** Milliseconds between two lookups of a channel. While a peer is down, grpc-js asks again right after each answer. */
const PAUSE_MS = 1_000;

/** What a client of grpc-js is given to reach host:port. */
export function grpcTarget(address: string): string {
  const { host = '', port } = experimental.splitHostPort(address) ?? {};
  return port === undefined || isIP(host) !== 0 ? address : `${SCHEME}:${address}`;
}

class NameResolver implements experimental.Resolver {
  readonly #address: string;
  readonly #listener: experimental.ResolverListener;
  /** Stands for a lookup and the pause behind it. */
  #round: { isWantedAgain: boolean } | undefined;

  constructor(target: experimental.GrpcUri, listener: experimental.ResolverListener) {
    this.#address = target.path;
    this.#listener = listener;
  }

  static getDefaultAuthority(target: experimental.GrpcUri): string {
    return target.path;
  }

  updateResolution(): void {
    if (this.#round === undefined)
      void this.#resolve(); // it never rejects
    else this.#round.isWantedAgain = true;
  }

  /** A channel that was idle uses its resolver again after this. */
  destroy(): void {
    this.#round = undefined;
  }

  async #resolve(): Promise<void> {
    const round = { isWantedAgain: false };
    this.#round = round;
    const { host, port } = experimental.splitHostPort(
      this.#address,
    ) as Required<experimental.HostPort>;
    const endpoints = await addressesOfName(host).then(
      (found) =>
        experimental.statusOrFromValue(
          found.map(({ address }) => ({ addresses: [{ host: address, port }] })),
        ),
      (error: unknown) =>
        experimental.statusOrFromError<experimental.Endpoint[]>({
          code: status.UNAVAILABLE,
          details: String(error),
        }),
    );
    if (this.#round !== round) return;
    this.#listener(endpoints, {}, null, '');
    setTimeout(() => {
      if (this.#round !== round) return;
      this.#round = undefined;
      if (round.isWantedAgain) this.updateResolution();
    }, PAUSE_MS).unref();
  }
}

experimental.registerResolver(SCHEME, NameResolver);
