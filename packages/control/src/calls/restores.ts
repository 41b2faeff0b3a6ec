/** Answers the calls of processes that fill volumes from backups. */
import { HoldfastError } from '@holdfast/protocol';
import type { Registry } from '@holdfast/shard/system/registry';
import { clearMark } from '../volumes/incomplete.ts';
import type { VolumeLifecycle } from '../volumes/volumes.ts';
import { checkActsFor, type HandlersOf, present } from './handlers.ts';

/** Milliseconds after the last heartbeat of who restores, after which another may go on. */
const CLAIM_MS = 15_000;

/** What {@link restoreHandlers} works with. */
export interface RestoreCallParts {
  readonly registry: Pick<Registry, 'view' | 'execute'>;
  readonly volumes: Pick<VolumeLifecycle, 'update'>;
}

/** See RESTORE_CALLS. */
export function restoreHandlers({ registry, volumes }: RestoreCallParts): HandlersOf<'restores'> {
  const until = (): string => new Date(Date.now() + CLAIM_MS).toISOString();
  return {
    claim: async (claim, { caller }) => {
      checkActsFor(caller, claim.host);
      const { volume } = await registry.execute({ op: 'claim-restore', ...claim, until: until() });
      if (volume !== undefined) return { volume };
      throw new HoldfastError('INTERNAL', 'the registry answered a claim without its volume');
    },
    note: async ({ progress, ...note }) => {
      const told = { ...present(note), ...(progress && { progress: present(progress) }) };
      await registry.execute({ op: 'note-restore', ...told, until: until() });
      return {};
    },
    setPolicy: async ({ volume, by, policy }) => {
      const all = (await registry.view({ view: 'volumes' })).volumes;
      const record = all.find(({ number }) => number === volume);
      if (record?.restore?.claim?.by !== by)
        throw new HoldfastError('CONFLICT', 'another process restores the volume');
      return { volume: await volumes.update(record, policy) };
    },
    noteRestored: async (note) => {
      await registry.execute({ op: 'note-restored', ...note });
      return {};
    },
    mark: async (mark) => {
      await registry.execute({ op: 'mark-incomplete', ...mark });
      return {};
    },
    unmark: async (unmark) => {
      await registry.execute({ op: 'unmark-incomplete', ...present(unmark) });
      return {};
    },
    accept: async ({ name }) => ({ wasIncomplete: await clearMark(registry, name) }),
    noteKubernetesClaim: async (note) => {
      await registry.execute({ op: 'note-kubernetes-claim', ...present(note) });
      return {};
    },
    end: async (end) => {
      // A claim ends once. A second try must get the first answer, and not hear that the claim is another's.
      const id = `restore-end-${end.volume}-${end.by}`;
      await registry.execute({ op: 'end-restore', ...present(end) }, id);
      return {};
    },
  };
}
