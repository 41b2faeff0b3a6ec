/** Changes some options of a volume, and leaves the others alone. */
import { POLICY_KEYS, policyField } from '@holdfast/protocol/volume-policy';
import { api, ask, type Shapes, sinceRevisionOf } from '../api/client.ts';
import { volumeNow } from '../api/looks.ts';
import { holdfast } from '../parts/texts.ts';
import type { Run } from './run.ts';
import { sizeText } from './volume-shape.tsx';

type Options = Partial<Shapes['Volume']['policy']>;

/** The command and the request of a form. `done` announces the change. */
export function settingOptions(
  volume: Shapes['Volume'],
  policy: Options,
  done: string,
): { command: string; run: Run } {
  const { name } = volume;
  const keys = POLICY_KEYS.filter((key) => policy[key] !== undefined);
  const settings = keys.map((key) => {
    const { option, kind, none = 'none' } = policyField(key);
    const value = policy[key];
    return `${option}=${(kind === 'size' ? sizeText(Number(value)) : value) || none}`;
  });
  return {
    command: holdfast('volume', 'set', name, ...settings),
    run: async ({ ifUnanswered }) => {
      const params = { path: { name }, query: await sinceRevisionOf(volume) };
      ifUnanswered(async () => {
        const now = (await volumeNow(name))?.policy;
        return now && keys.every((key) => (now[key] || '') === (policy[key] || '')) && done;
      });
      await ask(api.PATCH('/v1/volumes/{name}', { params, body: { policy } }));
      return done;
    },
  };
}
