/** Calls of the processes that fill volumes from backups. */
import type { VolumeRecord } from '@holdfast/protocol';
import { z } from 'zod';
import { ADMINS, call, MEMBERS, trusted } from '../call.ts';
import { byWriter, closed } from '../rights/right.ts';
import { NOTHING, VOLUME_NUMBER } from '../shapes/fields.ts';
import { ASKED_POLICY } from '../shapes/policy.ts';

/** `by` is a random id of the process. */
const HELD = { volume: VOLUME_NUMBER, by: z.string().min(1).max(64) };
/** Tells one restore from another. */
const DIGEST = z.string().min(1).max(64);
const RECORD = trusted<{ readonly volume: VolumeRecord }>();

/** One process at a time has the claim to restore a volume. */
export const RESTORE_CALLS = {
  claim: call({
    summary: "Claim a volume's restore",
    request: { ...HELD, host: z.string() },
    answer: RECORD,
    roles: MEMBERS,
    right: byWriter,
    wire: { method: 'registry.restore-claim', by: 'confirmed-leader' },
  }),
  note: call({
    summary: 'Renew the claim, and report progress',
    request: {
      ...HELD,
      backupId: z.string().optional(),
      sourceStamp: z.string().optional(),
      progress: z
        .strictObject({
          files: z.number(),
          bytes: z.number(),
          filesExpected: z.number().optional(),
          bytesExpected: z.number().optional(),
        })
        .optional(),
      isComplete: z.boolean().optional(),
      trouble: z.string().optional(),
    },
    answer: NOTHING,
    roles: MEMBERS,
    right: async (guarded) => {
      // A worker would go on with that backup, whichever volume it is of. No client can open the cluster's repositories.
      if (guarded.request.backupId !== undefined) throw closed('choosing a backup');
      return byWriter(guarded);
    },
    wire: { method: 'registry.restore-note', by: 'confirmed-leader' },
  }),
  setPolicy: call({
    summary: 'Give the volume the policy that its backup has',
    request: { ...HELD, policy: ASKED_POLICY },
    answer: RECORD,
    roles: MEMBERS,
    right: byWriter,
    wire: { method: 'registry.restore-policy', by: 'confirmed-leader' },
  }),
  noteRestored: call({
    summary: 'Note which backup a command has restored into all of a volume; needs no claim',
    request: { volume: VOLUME_NUMBER, backupId: z.string() },
    answer: NOTHING,
    roles: MEMBERS,
    right: byWriter,
    wire: { method: 'registry.restore-done', by: 'confirmed-leader' },
  }),
  mark: call({
    summary: 'Mark a volume as incomplete, before a restore overwrites its files; needs no claim',
    request: { volume: VOLUME_NUMBER, restore: DIGEST, kept: z.string().max(255) },
    answer: NOTHING,
    roles: MEMBERS,
    right: byWriter,
    wire: { method: 'registry.restore-mark', by: 'confirmed-leader' },
  }),
  unmark: call({
    summary: "Take a finished restore out of the volume's mark, or clear all of the mark",
    request: { volume: VOLUME_NUMBER, restore: DIGEST.optional() },
    answer: NOTHING,
    roles: MEMBERS,
    right: byWriter,
    wire: { method: 'registry.restore-unmark', by: 'confirmed-leader' },
  }),
  accept: call({
    summary:
      'Let containers use a volume as it is, although a restore has not finished or a rebuild had no backup of it',
    request: { name: z.string().max(255) },
    answer: z.object({ wasIncomplete: z.boolean() }),
    roles: ADMINS,
    event: ({ request: { name }, answer }) =>
      answer.wasIncomplete
        ? { kind: 'volume.accepted', did: `accepted incomplete volume '${name}'`, volume: name }
        : undefined,
    http: { route: 'POST /v1/volumes/{name}/accept' },
  }),
  noteKubernetesClaim: call({
    summary: 'Note which claim of Kubernetes a volume is bound to, or waits for after a rebuild',
    request: {
      volume: VOLUME_NUMBER,
      name: z.string().max(320),
      boundAs: z.string().max(256).optional(),
    },
    answer: NOTHING,
    roles: ADMINS,
    wire: { method: 'registry.kubernetes-claim', by: 'confirmed-leader' },
  }),
  end: call({
    summary: 'End the claim: the volume is usable, never will be, or is left to another process',
    request: {
      ...HELD,
      outcome: z.enum(['done', 'failed', 'left']),
      trouble: z.string().optional(),
    },
    answer: NOTHING,
    roles: MEMBERS,
    right: byWriter,
    event: ({ request, volumeName }) => {
      const volume = volumeName(request.volume);
      if (request.outcome !== 'done') return undefined;
      return { kind: 'volume.filled', did: `finished filling volume '${volume}'`, volume };
    },
    wire: { method: 'registry.restore-end', by: 'confirmed-leader' },
  }),
};
