import { spawnSync } from 'node:child_process';
import { expect, it } from 'vitest';

it("gives back what a cache had at the top of another thread's arena", () => {
  const linux = (name: string): string => import.meta.resolve(`../../linux/src/${name}.ts`);
  const program = `
    import { promisify } from 'node:util';
    import { libc } from '${linux('libc')}';
    import { emptyWhenIdle, giveMemoryBack } from '${import.meta.resolve('./idle.ts')}';
    const malloc = promisify(libc.func('void *malloc(size_t bytes)').async);
    const memset = libc.func('void *memset(void *at, int byte, size_t bytes)');
    const free = libc.func('void free(void *at)');
    const MIB = 2 ** 20;
    const alive = setInterval(() => {}, 1000);
    // From now on malloc takes smaller blocks from its arenas, and keeps twice as much of them when it is free.
    free(await malloc(30 * MIB));
    const block = await malloc(28 * MIB);
    memset(block, 1, 28 * MIB);
    await giveMemoryBack();
    const before = process.memoryUsage.rss();
    emptyWhenIdle(() => free(block));
    await giveMemoryBack();
    console.log((before - process.memoryUsage.rss()) / MIB);
    clearInterval(alive);`;
  const { stdout, stderr } = spawnSync(process.execPath, ['--input-type=module', '-e', program], {
    encoding: 'utf8',
  });
  expect(Number(stdout), stderr).toBeGreaterThan(20);
});
