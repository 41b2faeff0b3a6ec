import { INTERNAL_SESSION, type ViewAnswers } from '@holdfast/protocol';
import { expect, it } from 'vitest';
import { chunkExtent, chunkId, TestShard } from '../test-shard.ts';

const MIB = 2 ** 20;

it('lists, page by page, the chunks of current files, of snapshots, and from before a rollback', async () => {
  const shard = new TestShard();
  const [small, large] = [shard.create('small').ino, shard.create('large').ino];
  const expected = [`${small} 0 ${chunkId(1)}`, `${small} 0 ${chunkId(2)}`];
  shard.write(small, chunkExtent(0, 100, 1));
  shard.do({ op: 'create-snapshot', name: 's' });
  shard.write(small, chunkExtent(0, 100, 2));
  shard.internal({ op: 'rollback-volume', snapshot: 's', keep: 'k' });
  shard.do({ op: 'acknowledge-rollback' });
  for (let region = 0; region < 1_500; region++) {
    shard.write(large, chunkExtent(region * MIB, 100, 10 + region));
    expected.push(`${large} ${region * MIB} ${chunkId(10 + region)}`);
  }
  const found: string[] = [];
  let pages = 0;
  for (let after: string | undefined = ''; after !== undefined; pages++) {
    const wanted = { view: 'chunk-users', after } as const;
    const page: ViewAnswers['chunk-users'] = await shard.view(wanted, INTERNAL_SESSION);
    found.push(...page.users.map(({ ino, offset, chunks }) => `${ino} ${offset} ${chunks.join()}`));
    after = page.next;
  }
  expect(found.sort()).toEqual(expected.sort());
  expect(pages).toBe(2);
  expect(await shard.viewCode({ view: 'chunk-users', after: '' })).toBe('FORBIDDEN');
});
