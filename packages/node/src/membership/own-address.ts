/** Catches a mistyped address of this host. */
import { firstAddress, isOwnAddress } from '@holdfast/rpc';
import { readSettings } from './identity.ts';

/**
 * What to tell when the peer of a data directory has an address that is not this host's. That is no proof of a
 * mistake, so nothing is refused. Throws as {@link readSettings} does.
 */
export async function addressWarning(dataDirectory: string): Promise<string | undefined> {
  const settings = await readSettings(dataDirectory);
  if (settings === undefined || (await isOwnAddress(settings.address))) return undefined;
  return `${settings.address} is not an address of this host, which has ${firstAddress()}: others reach it there only through NAT. If it is wrong, start Holdfast here once with HOLDFAST_ADDRESS set to the right one`;
}
