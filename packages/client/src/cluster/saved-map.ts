/** Keeps map.json up to date on a host without a peer. The peers that it knew when it joined may all go away. */

import { join } from 'node:path';
import { DATA_NAMES } from '@holdfast/data-directory/names';
import { noteLevel } from '@holdfast/durable/data-version';
import { writeDurably } from '@holdfast/durable/files';
import { sealedJson } from '@holdfast/durable/sealed-json';
import { type ClusterMap, levelOf } from '@holdfast/protocol';
import { Semaphore } from '@holdfast/runtime';
import { addressesIn, type ClientIdentity, loadMember } from './identity.ts';

/** Saves the map. Several processes may do so at once, since any of their maps is a good start. */
export class SavedMap {
  readonly #dataDirectory: string;
  readonly #clusterId: string;
  #addresses: readonly string[];
  #level = 1;
  readonly #saving = new Semaphore(1);

  constructor(dataDirectory: string, { clusterId, addresses }: ClientIdentity) {
    this.#dataDirectory = dataDirectory;
    this.#clusterId = clusterId;
    this.#addresses = addresses;
  }

  /**
   * Saves the map if its addresses, their order or its feature level have changed. Never rejects: after a failure, the
   * next map is tried.
   */
  offer(map: ClusterMap): Promise<void> {
    return this.#saving.run(() => this.#save(map)).catch(() => {});
  }

  async #save(map: ClusterMap): Promise<void> {
    const addresses = addressesIn(map);
    const isSame = addresses.every((address, at) => address === this.#addresses[at]);
    if (isSame && levelOf(map) === this.#level) return;
    // The host may have joined again meanwhile.
    const { clusterId, number } = await loadMember(this.#dataDirectory);
    if (clusterId !== this.#clusterId || number !== undefined) return;
    await noteLevel(this.#dataDirectory, levelOf(map));
    await writeDurably(join(this.#dataDirectory, DATA_NAMES.map), sealedJson(map));
    this.#addresses = addresses;
    this.#level = levelOf(map);
  }
}
