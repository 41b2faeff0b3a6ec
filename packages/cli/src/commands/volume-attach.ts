import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Attachments } from '@holdfast/attachment';
import type { VolumeHere } from '@holdfast/host/mounts/stalled-volume';
import { endSoon } from '@holdfast/host/stop-signal';
import { codeOf, HoldfastError, LIMITS, whyMarked } from '@holdfast/protocol';
import { connectToCluster } from '@holdfast/volume-jobs/this-host';
import type { Command } from 'commander';
import { contextOf } from '../context.ts';

/** A host has one use by command of each volume, however often it is attached. */
const USE = 'host';
/** Milliseconds between two tries. */
const AGAIN_MS = 500;

/** `holdfast volume attach` and `holdfast volume detach` */
export function addVolumeAttach(volume: Command): void {
  volume
    .command('attach <name>')
    .description(
      "take a volume for this host, and show a block volume's files at /mnt/cluster/NAME",
    )
    .action((name: string, _options: unknown, command: Command) =>
      withAttachments(command, { name, mustBeWhole: true }, async (here) => {
        const { output } = contextOf(command);
        const { grantReserve, unlessStalled } = await import(
          '@holdfast/host/mounts/stalled-volume'
        );
        await grantReserve(here);
        await unlessStalled(
          here,
          attachPatiently(here.attachments, name, (line) => output.progress(line)),
        );
        const path = join(here.mountPath, name);
        output.result({ attached: name, path }, () => [`volume ${name} is attached at ${path}`]);
      }),
    );
  volume
    .command('detach <name>')
    .description(
      "undo 'volume attach': store what was written, and let other hosts have the volume",
    )
    .option(
      '--force',
      'if a block volume is stalled, give up what was not synced, as a power cut would, and end its containers',
    )
    .action((name: string, { force = false }: { force?: boolean }, command: Command) =>
      withAttachments(command, { name, mustExist: true }, async (here, elsewhere) => {
        const { attachments } = here;
        const { output } = contextOf(command);
        const { unlessStalled, writeBackOrGiveUp } = await import(
          '@holdfast/host/mounts/stalled-volume'
        );
        const isGivenUp = await writeBackOrGiveUp(here, force);
        if (isGivenUp)
          output.progress(`volume ${name} was stalled: what was not synced is given up`);
        // Also those that a killed restore has left.
        const ids = attachments.uses(name).map(({ id }) => id);
        for (const id of new Set([USE, ...ids]))
          await unlessStalled(here, attachments.detach(name, id));
        const users = [...new Set(attachments.uses(name).map(({ user }) => user))];
        const gone =
          elsewhere.length === 0
            ? `volume ${name} is detached`
            : `volume ${name} is not attached here, but on ${elsewhere.join(', ')}; detach it there`;
        const until = isGivenUp ? 'until its containers are ended' : 'while its containers use it';
        output.result({ detached: name, stillUsedBy: users }, () => [
          users.length === 0
            ? gone
            : `volume ${name} stays on this host ${until} (${users.join(', ')})`,
        ]);
      }),
    );
}

/** If the volume `mustExist` and nobody uses it here, `elsewhere` has the hosts that do. */
async function withAttachments(
  command: Command,
  {
    name,
    mustExist = false,
    mustBeWhole = false,
  }: { readonly name: string; readonly mustExist?: boolean; readonly mustBeWhole?: boolean },
  work: (here: VolumeHere, elsewhere: string[]) => Promise<void>,
): Promise<void> {
  const { dataDirectory, output } = contextOf(command);
  if (process.getuid?.() !== 0)
    throw new HoldfastError('EPERM', 'attaching and detaching need root; run it with sudo');
  const [{ COMMAND_USER: user }, { attachingMount, hostAttachments }] = await Promise.all([
    import('@holdfast/attachment'),
    import('@holdfast/host/mounts/attachments'),
  ]);
  const client = await connectToCluster(dataDirectory, { triesAgain: true });
  try {
    const mountPath = attachingMount(dataDirectory);
    const tell = ({ event, message }: { event: string; message?: unknown }): void =>
      output.progress(typeof message === 'string' ? message : event);
    const log = { debug() {}, info() {}, warn: tell, error: tell };
    const attachments = hostAttachments({ client, mountPath, user, log });
    const isUnknown = mustExist && attachments.uses(name).length === 0;
    const isNew = mustBeWhole && !attachments.isAttached(name, USE);
    const record = isUnknown || isNew ? await client.volumes.get(name) : undefined;
    if (isUnknown && record === undefined)
      throw new HoldfastError('NOT_FOUND', `there is no volume '${name}'`);
    const refusal = isNew && record !== undefined ? whyMarked(record) : undefined;
    if (refusal !== undefined) throw new HoldfastError('CONFLICT', refusal);
    if (isNew && record?.policy.type !== 'block' && record?.attachedTo.length === 0)
      await refuseStaged(name, mountPath);
    const host = client.cluster.identity.name;
    const elsewhere = record?.attachedTo.filter((one) => one !== host) ?? [];
    await work({ name, host, mountPath, attachments }, elsewhere);
  } finally {
    await client.close();
    endSoon();
  }
}

/** Throws CONFLICT while a file volume is being filled. Attaching tells of all else that is wrong, and of that for a block volume. */
async function refuseStaged(name: string, mountPath: string): Promise<void> {
  const { refuseIncomplete } = await import('@holdfast/attachment/mount-root');
  await refuseIncomplete(name, join(mountPath, name)).catch((error: unknown) => {
    if (codeOf(error) === 'CONFLICT') throw error;
  });
}

/** Waits for what ends by itself: the lease of a host that has died, a fence, a mount that is starting. */
async function attachPatiently(
  attachments: Attachments,
  name: string,
  onWait: (line: string) => void,
): Promise<void> {
  const endsAtMs = performance.now() + LIMITS.operationWaitMs;
  for (let tries = 0; ; tries++) {
    try {
      await attachments.attach(name, { id: USE });
      return;
    } catch (error) {
      if (!(error instanceof HoldfastError) || performance.now() > endsAtMs) throw error;
      if (error.detail['isSilent'] !== true && error.detail['isPassing'] !== true) throw error;
      if (tries === 0) onWait(`waiting: ${error.message}`);
    }
    await sleep(AGAIN_MS);
  }
}
