/** Calls about the commands that containers run around a scheduled snapshot. Since feature level 3. */
import { printableText } from '@holdfast/history/events/event';
import { HOOK_FAILURE_MAX, type HookOrder, type HookProgress } from '@holdfast/protocol';
import { z } from 'zod';
import { ADMINS, call, MEMBERS, trusted } from '../call.ts';
import { open } from '../rights/right.ts';
import { VOLUME_NUMBER } from '../shapes/fields.ts';

const FAILURE = printableText(HOOK_FAILURE_MAX).optional();
const RUN = z.object({
  id: z.uuid(),
  volume: z.string(),
  state: z.enum(['pre', 'ready', 'post', 'done']),
  hasHooks: z.boolean().optional(),
  failure: FAILURE,
  refusal: FAILURE,
});

/** The leader stands between the taker of a snapshot and the drivers, and has the requests in its memory. */
export const HOOK_CALLS = {
  ask: call({
    summary: "Have the pre hooks of a volume's containers run, or their post hooks",
    request: { id: z.uuid(), volume: VOLUME_NUMBER, step: z.enum(['begin', 'hold', 'end']) },
    answer: trusted<HookProgress>(),
    roles: ADMINS,
    wire: { method: 'registry.hooks-ask', by: 'leader' },
  }),
  poll: call({
    summary: "Report how far a driver's hooks are, and wait for orders",
    request: { host: z.string(), driver: z.uuid(), runs: z.array(RUN).max(4_096).readonly() },
    answer: trusted<{ readonly orders: readonly HookOrder[] }>(),
    roles: MEMBERS,
    // The handler asks and believes a restricted client only about the volumes that it may write.
    right: open,
    wire: { method: 'registry.hooks-poll', by: 'leader' },
  }),
};
