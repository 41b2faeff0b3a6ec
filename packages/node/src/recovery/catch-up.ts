/** Brings a peer that went back in time into the cluster again, with empty logs. README.md has the steps. */

import { existsSync } from 'node:fs';
import { readdir, rename } from 'node:fs/promises';
import { join } from 'node:path';
import { DATA_NAMES } from '@holdfast/data-directory/names';
import { makeDirectory, syncDirectory } from '@holdfast/durable';
import type { PeerNumber } from '@holdfast/protocol';
import { RPC } from '@holdfast/rpc';
import type { Log } from '@holdfast/runtime';
import { mapInParallel, type Rounds, type Workers } from '@holdfast/runtime';
import { type MapCache, saveMap } from '@holdfast/shard/system/map-cache';
import { type GenerationKeeper, inNextEra } from '../membership/generation-keeper.ts';
import { readGenerationNote, writeGenerationNote } from '../membership/generation-note.ts';
import { planCatchUp, trustedMap } from './catch-up-plan.ts';
import type { PeerSurvey } from './plan.ts';
import { callPeer, type PeerAddress, type SurveyParts } from './survey.ts';

/** Milliseconds between two rounds of questions. */
const ROUND_MS = 1_000;
/** Peers that are asked at a time. */
const ASKED_MAX = 64;

/** What {@link PeerCatchUp} works with. */
export interface PeerCatchUpParts extends Pick<SurveyParts, 'self' | 'peers' | 'book'> {
  readonly config: { readonly dataDirectory: string };
  readonly map: Pick<MapCache, 'current'>;
  readonly generations: GenerationKeeper;
  readonly log: Log;
  readonly workers: Workers;
}

/** Asks the other peers until enough have answered. It does nothing on a peer that has not gone back. */
export class PeerCatchUp {
  readonly #parts: PeerCatchUpParts;
  readonly #rounds: Rounds;
  #awaited: readonly PeerNumber[] = [];
  #isDone = false;

  constructor(parts: PeerCatchUpParts) {
    this.#parts = parts;
    this.#rounds = parts.workers.add('catch-up', ROUND_MS, (signal) =>
      this.#round(signal).then(() => ROUND_MS),
    );
  }

  /** The voters that have to answer before this peer can go on. */
  get awaited(): readonly PeerNumber[] {
    return this.#awaited;
  }

  /** A peer that learns later that it went back restarts first. */
  start(): void {
    if (this.#parts.generations.note.wentBack !== undefined) this.#rounds.start();
  }

  async #round(signal: AbortSignal): Promise<void> {
    const { self, config, generations, log } = this.#parts;
    if (this.#isDone) return;
    const plan = planCatchUp(self, await this.#ask());
    if (signal.aborted) return;
    if (plan.kind === 'wait') {
      this.#awaited = plan.silent;
      return;
    }
    if (plan.kind === 'alone') {
      log.error({ event: 'catch-up.impossible', message: ALONE });
      await generations.goOnAlone();
    } else {
      // An only voter goes on counting epochs, so its own map may look newer than the true one.
      await saveMap(config.dataDirectory, plan.map);
      await generations.planCatchUp(plan.forgotten);
    }
    this.#isDone = true;
  }

  /** The maps of others may name peers that this one has forgotten. */
  async #ask(): Promise<PeerSurvey[]> {
    const { self, map, generations } = this.#parts;
    const { toldBy, address = '' } = generations.note.wentBack ?? {};
    const teller = toldBy === undefined ? [] : [{ number: toldBy, grpcAddress: address }];
    const answers: PeerSurvey[] = [];
    const asked = new Set([self]);
    for (let known: readonly PeerAddress[] = [...teller, ...(map.current?.peers ?? [])]; ;) {
      const next = known.filter(({ number }) => !asked.has(number) && asked.add(number));
      if (next.length === 0) return answers;
      const more = await mapInParallel(next, ASKED_MAX, (peer) =>
        callPeer(this.#parts, peer, RPC.survey, {}).catch(() => undefined),
      );
      answers.push(...more.filter((answer) => answer !== undefined));
      known = trustedMap(answers)?.peers ?? [];
    }
  }

  close(): Promise<void> {
    return this.#rounds.stop();
  }
}

const ALONE =
  'this peer went back in time, and no other one has the metadata: what was written since its copy was taken is lost';

/**
 * Moves logs and metadata to `before-catch-up-N` in the data directory, if that is planned. They may have entries that the
 * cluster never got, under terms and indexes that it has given to others. The directory must be locked, and nothing in it open.
 * It can be cut short and repeated.
 */
export async function setOldMetadataAside(
  dataDirectory: string,
  self: PeerNumber,
  log: Log,
): Promise<void> {
  const note = await readGenerationNote(dataDirectory);
  if (note.wentBack?.isPlanned !== true) return;
  const path = join(dataDirectory, `before-catch-up-${note.wentBack.era + 1}`);
  // The directories themselves stay: a peer without them counts as damaged.
  for (const name of [DATA_NAMES.log, DATA_NAMES.state]) {
    const [from, to] = [join(dataDirectory, name), join(path, name)];
    if (!existsSync(from)) continue;
    await makeDirectory(to, 0o700);
    for (const child of await readdir(from)) await rename(join(from, child), join(to, child));
    await Promise.all([syncDirectory(to), syncDirectory(from)]);
  }
  await writeGenerationNote(dataDirectory, inNextEra(note, self));
  log.warn({ event: 'catch-up.begun', oldMetadata: path });
}
