import { describe, expect, it } from 'vitest';
import type { RegistryChange } from './commands.ts';
import { begun } from './testing/registry-bench.ts';
import { checkRegistryCommand } from './validate.ts';

const BUCKET = { place: 's3:https://host/cold', credentials: { AWS_SECRET_ACCESS_KEY: 'hidden' } };
const SET: RegistryChange = { op: 'set-bucket', bucket: BUCKET };
const CREATE: RegistryChange = {
  op: 'create-volume',
  name: 'v',
  policy: { archiveAfterMs: 60_000 },
};

describe('the bucket', () => {
  it('is needed by a volume that archives, and stays while there is one', () => {
    const registry = begun();
    expect(registry.try(CREATE)).toMatchObject({ ok: false, code: 'CONFLICT' });
    expect(JSON.stringify(registry.try(SET))).not.toContain('hidden');
    const { volume } = registry.do(CREATE);
    registry.do({ op: 'volume-ready', volume: volume!.number });
    expect(registry.try({ op: 'remove-bucket' })).toMatchObject({ ok: false, code: 'EBUSY' });
    const changed = registry.do({ op: 'set-policy', name: 'v', policy: { archiveAfterMs: 0 } });
    // Without that 0, nobody would bring its data back.
    expect(changed.volume?.policy.archiveAfterMs).toBe(0);
    registry.do({ op: 'remove-bucket' });
    expect(registry.state.cluster).not.toHaveProperty('bucket');
  });

  it.each([{ place: '/a/directory' }, { credentials: { LD_PRELOAD: 'x' } }])(
    'is refused with %j',
    (wrong) => {
      expect(begun().try({ op: 'set-bucket', bucket: { ...BUCKET, ...wrong } })).toMatchObject({
        ok: false,
        code: 'BAD_REQUEST',
      });
    },
  );

  it.each([SET, CREATE])('is not known at feature level 1: $op', (change) => {
    const command = { v: 1, id: 'c', time: '', change } as const;
    expect(() => checkRegistryCommand(command, () => 1)).toThrow('level');
  });
});
