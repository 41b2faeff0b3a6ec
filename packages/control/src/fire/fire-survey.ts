/** Finds out what a fire would leave. It believes no record of a backup before it has looked into the repository. */
import type { ShownFire } from '@holdfast/api/shapes/forecast';
import type { MirrorStatus } from '@holdfast/api/shapes/mirror';
import type { RepositoryRecord, VolumeRecord } from '@holdfast/protocol';
import { type Rounds, sharingRuns, type Workers } from '@holdfast/runtime';
import type { Registry } from '@holdfast/shard/system/registry';
import type { BackupLook, GoneBackup } from '../health/missing-backups.ts';
import type { SpaceSurvey } from '../space/space-survey.ts';
import {
  fireLosses,
  groupInstants,
  type Outside,
  restoredIds,
  wayBack,
  whyMissing,
} from './losses.ts';
import { RepositoryLooks, type RepositoryLooksParts } from './repository-looks.ts';

/** Milliseconds between two looks of the leader. A peer that finds backups missing looks again sooner, and ever less often. */
const LOOK_MS = 15 * 60_000;
const AGAIN_MS = 30_000;

/** What {@link FireSurvey} works with. */
export interface FireSurveyParts extends RepositoryLooksParts {
  readonly registry: Pick<Registry, 'isLeader'>;
  readonly space: Pick<
    SpaceSurvey,
    'knownVolumes' | 'knownRepositories' | 'withUsage' | 'unchanged'
  >;
  readonly status: () => Promise<{ readonly mirrors?: readonly MirrorStatus[] }>;
  readonly workers: Workers;
}

interface Findings extends Omit<Outside, 'mirrors'> {
  readonly volumes: readonly VolumeRecord[];
}

/** Runs on every peer, and needs no quorum. It must be made before the peer's RPC server listens. */
export class FireSurvey {
  readonly #parts: FireSurveyParts;
  readonly #repositories: RepositoryLooks;
  readonly #rounds: Rounds;
  readonly #look = sharingRuns(() => this.#lookTwice());
  /** Undefined before the first look. */
  #gone: readonly GoneBackup[] | undefined;
  #lookedMs = performance.now();
  /** When a backup was last found missing for the first time. */
  #alarmedMs = 0;

  constructor(parts: FireSurveyParts) {
    this.#parts = parts;
    this.#repositories = new RepositoryLooks(parts);
    this.#rounds = parts.workers.add('backup-watch', AGAIN_MS, async () => {
      const isAlarmed = Boolean(this.#gone?.length);
      const restMs = isAlarmed ? Math.min(LOOK_MS, this.#lookedMs - this.#alarmedMs) : LOOK_MS;
      const isDue = performance.now() - this.#lookedMs >= restMs;
      if (isDue && (isAlarmed || parts.registry.isLeader)) await this.#look();
      return AGAIN_MS;
    });
  }

  start(): void {
    this.#rounds.start();
  }

  async close(): Promise<void> {
    await this.#rounds.stop();
  }

  /** What the last look of this peer has not found, if it has had one. */
  goneBackups(): BackupLook | undefined {
    return this.#gone && { ageMs: performance.now() - this.#lookedMs, gone: this.#gone };
  }

  /** Takes up to half a minute while repositories are silent. Throws NO_QUORUM if no replica of the registry answers. */
  async losses(): Promise<ShownFire> {
    const { space, status } = this.#parts;
    const [found, { mirrors = [] }] = await Promise.all([this.#look(), status()]);
    const now = new Date().toISOString();
    const outside = { ...found, mirrors, instants: groupInstants(found.volumes) };
    const ways = (await space.withUsage(found.volumes)).map((volume) => ({
      volume,
      ...wayBack(volume, outside, now),
    }));
    const unchanged = await space.unchanged(
      ways.flatMap(({ volume, copy }) => {
        // What programs write to a block volume stays in their host's memory for a while.
        const isCached = volume.policy.type === 'block' && volume.attachedTo.length > 0;
        return copy === undefined || isCached ? [] : { volume, sinceMs: Date.parse(copy.at) };
      }),
    );
    const surveyed = ways.map((way) => ({ ...way, isUnchanged: unchanged.has(way.volume.number) }));
    return fireLosses(surveyed, Date.now());
  }

  async #lookTwice(): Promise<Findings> {
    let findings = await this.#lookOnce();
    // A newer backup may have replaced the last one during the look.
    const isNew = ({ id }: GoneBackup): boolean => !this.#gone?.some((one) => one.id === id);
    if (goneIn(findings).some(isNew)) findings = await this.#lookOnce();
    const gone = goneIn(findings);
    this.#lookedMs = performance.now();
    if (gone.some(isNew)) this.#alarmedMs = this.#lookedMs;
    this.#gone = gone;
    return findings;
  }

  async #lookOnce(): Promise<Findings> {
    const { space } = this.#parts;
    const [all, repositories] = await Promise.all([
      space.knownVolumes(),
      space.knownRepositories(),
    ]);
    const volumes = all.filter(({ state }) => state === 'ready');
    const looks = [...questionsOf(volumes, repositories)].map(async ([place, ids]) => {
      const known = repositories.find((one) => one.place === place);
      const { state, found } = await this.#repositories.look({ place, ids }, known);
      return [place, { state, found: new Set(found) }] as const;
    });
    return { volumes, repositories, looks: new Map(await Promise.all(looks)) };
  }
}

/** The backups to look for, by place. One that a volume was restored from may be in any. */
function questionsOf(
  volumes: readonly VolumeRecord[],
  repositories: readonly RepositoryRecord[],
): Map<string, string[]> {
  const restored = volumes.flatMap(restoredIds);
  const backups = volumes.flatMap(({ lastBackup = [], otherBackups = [] }) =>
    [lastBackup, otherBackups].flat(),
  );
  const byPlace = Map.groupBy(backups, ({ repository }) => repository);
  const places = [
    ...byPlace.keys(),
    ...(restored.length > 0 ? repositories : []).map((one) => one.place),
  ];
  return new Map(
    places.map((place) => [
      place,
      [...(byPlace.get(place) ?? []).map(({ id }) => id), ...restored],
    ]),
  );
}

function goneIn(findings: Findings): GoneBackup[] {
  return findings.volumes.flatMap(({ lastBackup }) => {
    const why = lastBackup && whyMissing(lastBackup, findings);
    return lastBackup && why ? { id: lastBackup.id, why } : [];
  });
}
