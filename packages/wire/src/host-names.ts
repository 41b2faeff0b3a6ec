/** Finds the addresses of peers that are known by name, also while DNS does not answer. */
import dns, { type LookupAddress } from 'node:dns';
import type { LookupFunction } from 'node:net';
import os from 'node:os';

/** Milliseconds from the start of a lookup until the last addresses are taken: far less than any caller has to connect. */
const PATIENCE_MS = 250;

type Addresses = readonly [LookupAddress, ...LookupAddress[]];

/** Never forgotten: the names are those of a cluster's peers. */
const lastFound = new Map<string, Addresses>();
/** A lookup cannot be cancelled. It holds a thread of libuv's pool, and when half are so held, all other lookups wait. */
const underWay = new Map<string, Promise<Addresses>>();

/**
 * Asks the system (getaddrinfo(3)), with one lookup of a name at a time in this process. When that fails or takes more than
 * 250 ms, gives what the name last stood for. Another host may be there by now, so check its certificate.
 * For a name that was never found, it waits as long as the system does, and throws the system's error.
 */
export async function addressesOfName(name: string): Promise<Addresses> {
  const begun = underWay.get(name);
  if (begun !== undefined) return begun;
  const last = lastFound.get(name);
  const { promise, resolve, reject } = Promise.withResolvers<Addresses>();
  const timer = last && setTimeout(() => resolve(last), PATIENCE_MS);
  dns.lookup(name, { all: true }, (error, found) => {
    clearTimeout(timer);
    underWay.delete(name);
    const [first, ...more] = error === null ? found : [];
    if (first !== undefined) lastFound.set(name, [first, ...more]);
    const addresses = lastFound.get(name);
    if (addresses === undefined) reject(error ?? new Error(`${name} has no address`));
    else resolve(addresses);
  });
  underWay.set(name, promise);
  return promise;
}

/** {@link addressesOfName} as the option `lookup` of `net.connect`, for a connection that may be of either family. */
export const lookUpPeer: LookupFunction = (name, { all }, done) => {
  addressesOfName(name)
    .then(ofOwnFamilies)
    .then(
      (found) => (all ? done(null, [...found]) : done(null, found[0].address, found[0].family)),
      (error: Error) => done(error, []),
    );
};

/** Takes apart host:port as the cluster map has it, an IPv6 host in brackets. Checks nothing. */
export function hostAndPortOf(address: string): { host: string; port: number } {
  const colon = address.lastIndexOf(':');
  const host = address.slice(0, colon).replace(/^\[(.*)\]$/, '$1');
  return { host, port: Number(address.slice(colon + 1)) };
}

/**
 * Leaves out a family of which this host has no address, as Node.js does (AI_ADDRCONFIG), unless nothing would be left.
 * Node.js gives each address but the last only a moment. So one that cannot work would make a slow connection fail.
 */
function ofOwnFamilies(found: Addresses): Addresses {
  if (found.length === 1) return found;
  try {
    const own = Object.values(os.networkInterfaces()).flatMap((all) => all ?? []);
    const [first, ...more] = found.filter(({ family }) =>
      own.some((it) => !it.internal && it.family === `IPv${family}`),
    );
    return first === undefined ? found : [first, ...more];
  } catch {
    return found; // a sandbox may forbid the question
  }
}
