import { navigate } from '../api/address.ts';
import { api, ask, type Shapes } from '../api/client.ts';
import { volumeNow } from '../api/looks.ts';
import { volumePage } from '../parts/marks.tsx';
import type { Run } from './run.ts';

/** Makes a volume or a clone, and goes to its page. */
export function making(
  body: { name: string; from?: string; policy?: Partial<Shapes['Volume']['policy']> },
  since: () => Promise<{ since: number }>,
): Run {
  const show = (): string => {
    navigate(volumePage(body.name));
    return `Volume ${body.name} is ready.`;
  };
  return async ({ ifUnanswered }) => {
    const params = { query: await since() };
    ifUnanswered(async () => (await volumeNow(body.name))?.state === 'ready' && show());
    await ask(api.POST('/v1/volumes', { params, body }));
    return show();
  };
}
