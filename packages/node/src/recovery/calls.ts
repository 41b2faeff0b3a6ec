/** Answers the calls of `holdfast cluster recover`. */
import type { HandlersOf } from '@holdfast/control/calls/handlers';
import type { Recovery } from './recovery.ts';

/** See RECOVERY_CALLS. */
export function recoveryHandlers(recovery: Recovery): HandlersOf<'recovery'> {
  return {
    report: () => recovery.report(),
    begin: async ({ survivors }) => {
      await recovery.begin(survivors);
      return {};
    },
    resume: async () => ({ lostVolumes: await recovery.resume() }),
    finish: async ({ incarnation }) => {
      await recovery.finish(incarnation);
      return {};
    },
  };
}
