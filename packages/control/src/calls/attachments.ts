/** Answers the calls about which hosts use which volume. */
import type { VolumeNumber } from '@holdfast/protocol';
import type { Registry } from '@holdfast/shard/system/registry';
import type { FreezeRequests } from '../volumes/freezes.ts';
import type { VolumeLifecycle } from '../volumes/volumes.ts';
import { checkActsFor, type HandlersOf, noSuchVolume } from './handlers.ts';

/** What {@link attachmentHandlers} works with. */
export interface AttachmentCallParts {
  readonly registry: Pick<Registry, 'execute' | 'viewHere' | 'applied'>;
  readonly volumes: Pick<VolumeLifecycle, 'attach' | 'detach' | 'release' | 'noteDatabase'>;
  readonly freezes: Pick<FreezeRequests, 'poll'>;
}

/** See ATTACHMENT_CALLS. */
export function attachmentHandlers(parts: AttachmentCallParts): HandlersOf<'attachments'> {
  const { registry, volumes, freezes } = parts;
  return {
    attach: async ({ name, host, attempt }, { caller }) => {
      checkActsFor(caller, host);
      return { use: (await volumes.attach(name, host, attempt)) ?? 0 };
    },
    detach: async ({ name, host, use }, { caller }) => {
      checkActsFor(caller, host);
      return { volume: await volumes.detach(name, host, use) };
    },
    release: async ({ name, host, force, since }) => ({
      volume: await volumes.release(name, host, force, { since }),
    }),
    noteDatabase: async ({ name, database, runsOn }, { caller }) => {
      if (caller.rights?.allows('write', name) === false) {
        const { volume } = await registry.viewHere({ view: 'volume', name });
        if (volume === undefined) throw noSuchVolume(name);
        return { volume };
      }
      if (runsOn !== undefined) checkActsFor(caller, runsOn);
      return { volume: await volumes.noteDatabase(name, database, runsOn) };
    },
    noteProjects: async (note) => {
      await registry.execute({ op: 'note-projects', ...note });
      return {};
    },
    claimPopulate: async (claim, { caller }) => {
      checkActsFor(caller, claim.host);
      const { volume } = await registry.execute({ op: 'claim-populate', ...claim });
      return { isGranted: volume?.populating?.token === claim.token };
    },
    releasePopulate: async (claim) => {
      await registry.execute({ op: 'release-populate', ...claim });
      return {};
    },
    pollImages: async (report, { caller }) => {
      checkActsFor(caller, report.host);
      const requests = await freezes.poll(report);
      const sizeOf = (number: VolumeNumber): number => {
        const volume = registry.applied().volume(number);
        return volume?.attachedTo.includes(report.host) ? volume.policy.quotaBytes : 0;
      };
      return { requests, sizes: report.volumes.map(sizeOf) };
    },
  };
}
