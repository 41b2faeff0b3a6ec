import { DEFAULT_POLICY, sumOfTiers } from '@holdfast/protocol';
import { expect, it } from 'vitest';
import { answering, runLine } from './testing/run-line.ts';

const volume = {
  name: 'v',
  number: 1,
  shard: 1,
  state: 'ready',
  attachedTo: [],
  policy: DEFAULT_POLICY,
};

async function inspect(line: string, completeness: object): Promise<string> {
  const others = [{ volume }, { snapshots: [], left: 0 }, { copyChanges: [], nodes: [] }];
  const tiers = { ...sumOfTiers([]), uncounted: [] };
  // Shared memory is asked for only if the shard answers, and the load after it.
  const last = [...('code' in completeness ? [] : [{ files: [] }]), { volumes: [] }];
  return (await runLine(await answering(...others, completeness, ...last, tiers), line)).out;
}

it.each([
  [{}, /^state: +ready\nused:/m],
  [{ incomplete: 'it was killed' }, /^state: +incomplete\nwhy: +it was killed$/m],
  [
    { code: 'DEADLINE', message: 'no answer' },
    /^state: +ready, unless it is incomplete.*no answer$/m,
  ],
])(
  "'volume inspect' tells the state of a volume of which the peer says %j",
  async (said, state) => {
    expect(await inspect('volume inspect v', said)).toMatch(state);
  },
);

it('programs are told, too', async () => {
  const out = await inspect('--json volume inspect v', { incomplete: 'it was killed' });
  expect(JSON.parse(out)).toMatchObject({ name: 'v', incomplete: 'it was killed' });
});

it.each([
  [{ leftVolumes: [{ volume: 'v', why: 'it was killed' }] }, /^v .* incomplete .*\nw .* ready /m],
  [{ code: 'DEADLINE', message: 'no answer' }, /^v .* ready .*\nw .* ready /m],
])("'volume ls' tells the states when the status says %j", async (said, states) => {
  const volumes = [volume, { ...volume, name: 'w' }];
  expect(
    (await runLine(await answering({ volumes, isCurrent: true }, said), 'volume ls')).out,
  ).toMatch(states);
});
