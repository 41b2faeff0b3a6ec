/** Keeps the saved settings true between backups, and where none is made any more: which volumes there are, and only the secrets that belong there. */
import { createHash } from 'node:crypto';
import type { ClusterClient } from '@holdfast/client';
import { HoldfastError, type RepositoryAccess } from '@holdfast/protocol';
import type { Log, Workers } from '@holdfast/runtime';

/** Milliseconds between two looks at the cluster's secrets, and until a repository that has failed is tried again. */
const LOOK_MS = 10_000;
const RETRY_MS = 600_000;
/** Milliseconds between two looks at the volumes, which may come and go all the time. */
const VOLUMES_MS = 60_000;
/** Milliseconds for one repository, so that one which is away does not hold up the others. */
const SAVE_MS = 120_000;

/** Saves the settings once at the start, and whenever a secret or the list of volumes has changed. Resolves when it was told to stop. */
export async function keepSettings(
  client: ClusterClient,
  { log, workers }: { readonly log: Log; readonly workers: Workers },
  stopping: AbortSignal,
): Promise<void> {
  /** By the repository's name: for which secrets and volumes it was saved, and when it is due all the same. */
  const done = new Map<string, { readonly digest: string; readonly dueMs: number }>();
  let volumes = { names: [] as string[], dueMs: 0 };
  const rounds = workers.add('settings', LOOK_MS, async (signal) => {
    await client.cluster.ready(signal);
    if (client.cluster.level < 4) return LOOK_MS;
    const { repositories, bucket, webhook } = await client.call('registry.settings', {}, signal);
    if (repositories.length > 0 && performance.now() >= volumes.dueMs) {
      const names = (await client.volumes.list(signal)).map(
        ({ name, number }) => `${name}:${number}`,
      );
      volumes = { names, dueMs: performance.now() + VOLUMES_MS };
    }
    const secrets = repositories.map(
      ({ repository: { id, holdsAllSecrets, lockDays }, secrets: own }) => [
        id,
        holdsAllSecrets,
        lockDays,
        own,
      ],
    );
    const digest = createHash('sha256')
      .update(JSON.stringify([secrets, bucket, webhook, volumes.names]))
      .digest('hex');
    for (const access of repositories) {
      const { name, hosts } = access.repository;
      if (hosts.length > 0 && !hosts.includes(client.cluster.identity.name)) continue;
      const last = done.get(name);
      if (last?.digest === digest && performance.now() < last.dueMs) continue;
      try {
        await save(client, access, AbortSignal.any([signal, AbortSignal.timeout(SAVE_MS)]));
        done.set(name, { digest, dueMs: Number.POSITIVE_INFINITY });
      } catch (error) {
        signal.throwIfAborted();
        log.warn({ event: 'settings.unsaved', repository: name, error });
        done.set(name, { digest, dueMs: performance.now() + RETRY_MS });
      }
    }
    return LOOK_MS;
  });
  await rounds.runUntil(stopping);
}

async function save(
  client: ClusterClient,
  access: RepositoryAccess,
  signal: AbortSignal,
): Promise<void> {
  // A worker that has nothing to do needs no memory for these.
  const [{ openKnown }, { saveSettings }] = await Promise.all([
    import('../backup/repository-place.ts'),
    import('./saved-settings.ts'),
  ]);
  const repository = await openKnown(access, { signal });
  if (await saveSettings(client, repository, signal, { onlyIfThere: true })) return;
  throw new HoldfastError(
    'FORBIDDEN',
    "the store does not delete older files in the folder 'holdfast', which have secrets of other repositories, the bucket or the webhook; remove all but the newest with the store's tools, or change those secrets",
  );
}
