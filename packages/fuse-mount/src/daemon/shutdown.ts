/** Ends the mount daemon in order: after an unmount, for a handover to the next daemon, or with files still open. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { ClusterClient } from '@holdfast/client';
import { HoldfastError, LIMITS } from '@holdfast/protocol';
import { withDeadline } from '@holdfast/runtime';
import type { KnownImages } from '../block-volumes/known-images.ts';
import { syncImages } from '../block-volumes/sync-images.ts';
import type { MountServer } from '../server/mount-server.ts';
import { EXIT_RESTART, EXIT_UNSENT } from './exit.ts';
import { log } from './log.ts';
import { whileQuorum } from './while-quorum.ts';

/** Milliseconds that the session gets to end in order after an unmount. */
const CLOSE_MS_MAX = 5_000;
/** Milliseconds for the kernel to drop its caches before a handover. After them, other hosts have to wait for the next daemon. */
const CACHES_MS_MAX = LIMITS.sessionTrustMs + 1_000;
/** Milliseconds for the write-back of mapped pages before programs are cut off. */
const MAPPINGS_MS_MAX = 10_000;
/** And for that of the file systems in images. */
const IMAGES_MS_MAX = 20_000;
/** Milliseconds to send access times to the cluster. Other hosts must drop their caches first, which may take a lease. */
const ACCESSES_MS_MAX = LIMITS.sessionLeaseMs + 2_000;

/** Notes that nothing is left to send, since a killed keeper cannot pass the exit status on. */
function noteSent(stateDirectory: string): void {
  try {
    writeFileSync(join(stateDirectory, 'sent'), 'all\n');
  } catch (error) {
    // A keeper needs only the exit status, which must stay 0.
    log.warn({ event: 'mount.end-not-noted', error });
  }
}

/** Waits for the end of this daemon, and sends what is left. Resolves to the exit status. */
export async function untilShutDown(
  server: MountServer,
  client: ClusterClient,
  { images, stateDirectory }: { readonly images: KnownImages; readonly stateDirectory: string },
): Promise<number> {
  const outcome = await new Promise<'unmounted' | 'handover' | 'cut-off'>((resolve, reject) => {
    server.ended.then(() => resolve('unmounted'), reject);
    // Not `once`: a second signal would kill the daemon while it sends what is left.
    process.on('SIGTERM', () => resolve('handover'));
    process.on('SIGUSR2', () => resolve('cut-off'));
  });
  log.info({ event: `mount.${outcome}` });
  // During an upgrade, the shards must hear of it before this host's peer stops too.
  const heartbeats = outcome === 'handover' ? client.sendHeartbeats() : Promise.resolve();
  const areImagesSent =
    outcome !== 'cut-off' ||
    !images.isAnyOpen ||
    (await sent(withDeadline('images', IMAGES_MS_MAX, syncImages)));
  const areMappingsSent =
    outcome !== 'cut-off' ||
    (await sent(withDeadline('mapped pages', MAPPINGS_MS_MAX, () => server.writeMappingsBack())));
  // This must run while requests are still served, because the kernel may have pages to write back.
  const dropCaches = () => Promise.race([client.stopCaching(), server.ended]);
  const areCachesDropped =
    outcome === 'handover' && (await step('caches', CACHES_MS_MAX, dropCaches));
  if (outcome !== 'unmounted') await server.stop();
  if (outcome === 'handover') {
    // The next daemon would send it too, but when the host is being shut down there is none.
    await step('release', CLOSE_MS_MAX, () =>
      sent(areCachesDropped ? client.release() : client.sync()),
    );
    await step('heartbeats', CLOSE_MS_MAX, () => heartbeats);
    await client.abandon();
    return EXIT_RESTART;
  }
  const isSent = await sent(client.sync());
  // The last hosts of a cluster that is being stopped have no quorum to send to.
  await step('access times', ACCESSES_MS_MAX, () => whileQuorum(client, client.tellAccesses()));
  await step('close', CLOSE_MS_MAX, () => whileQuorum(client, client.close()));
  if (outcome === 'cut-off') await server.cutOff();
  if (!isSent || !areImagesSent || !areMappingsSent) return EXIT_UNSENT;
  noteSent(stateDirectory);
  return 0;
}

/**
 * Runs a step of the shutdown, and returns whether it succeeded in time. A failure is only logged: the next step may still
 * succeed.
 */
async function step(name: string, limitMs: number, work: () => Promise<unknown>): Promise<boolean> {
  try {
    await withDeadline(name, limitMs, work);
    return true;
  } catch (error) {
    if (!(error instanceof HoldfastError)) throw error;
    log.warn({ event: 'mount.step-unfinished', step: name, error });
    return false;
  }
}

/** Whether what programs did has reached the cluster; logs why not. */
async function sent(sending: Promise<void>): Promise<boolean> {
  try {
    await sending;
    return true;
  } catch (error) {
    log.error({ event: 'changes.unsent', error });
    return false;
  }
}
