/** Answers the calls about the hooks of containers. */
import type { HookRequests } from '../jobs/hook-requests.ts';
import { checkActsFor, type HandlersOf } from './handlers.ts';

/** See HOOK_CALLS. */
export function hookHandlers(hooks: Pick<HookRequests, 'ask' | 'poll'>): HandlersOf<'hooks'> {
  return {
    ask: (wish) => hooks.ask(wish),
    poll: async (report, { caller }) => {
      checkActsFor(caller, report.host);
      const mayWrite = (volume: string): boolean => caller.rights?.allows('write', volume) ?? true;
      return { orders: await hooks.poll(report, mayWrite) };
    },
  };
}
