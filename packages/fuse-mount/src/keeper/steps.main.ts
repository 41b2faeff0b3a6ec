/**
 * Does for the keeper what needs no lasting process, so that a fault here cannot lose a mount that is in use.
 *
 *   steps.main.ts MOUNTPOINT STATE_DIRECTORY VOLUMES STEP [DAEMON_PID [KEEPER_PID]]
 *
 * VOLUMES and DAEMON_PID may be empty. Each step may be repeated. Status 78 says that this would not help.
 */
import { KeeperError, say } from './kept-mount.ts';
import { prepareMount, refuseBesideDaemon } from './preparing.ts';
import { unmountServed, unmountUnserved } from './unmounting.ts';

const EX_CONFIG = 78;

const [mountpoint = '', state = '', volumes, step, ...pids] = process.argv.slice(2);
const mount = { mountpoint, state, volumes: volumes || undefined };
const [daemon, keeper] = pids.map((pid) => Number(pid) || undefined);

// The terminal's signals are for the keeper.
for (const name of ['SIGINT', 'SIGHUP']) process.on(name, () => {});

try {
  if (step === 'prepare') await prepareMount(mount);
  else if (step === 'prepare-adoption') refuseBesideDaemon(mount);
  // Only this step loads native code.
  else if (step === 'mount') await (await import('./mounting.ts')).mountKeptDevice(mount);
  else if (step === 'unmount-unserved') unmountUnserved(mount, daemon);
  else if (step === 'unmount' && daemon !== undefined) await unmountServed(mount, daemon, keeper);
  else
    throw new KeeperError(
      'mount.failed',
      `the keeper's helper has no step '${step}' with these arguments`,
    );
} catch (error) {
  if (!(error instanceof KeeperError)) throw error;
  await say('error', error.event, error.message);
  process.exitCode = EX_CONFIG;
}
