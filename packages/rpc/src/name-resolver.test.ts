import dns from 'node:dns';
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { createAuthority } from './certificates.ts';
import { RpcClient, type RpcClientOptions } from './client.ts';
import { RpcServer } from './server.ts';
import { CLUSTER_ID, certificateFor } from './testing/certificate-for.ts';

const host = '127.0.0.1';

describe('a peer that is known by name', () => {
  let server: RpcServer;
  let options: RpcClientOptions;
  let tests = 0;
  /** What DNS says; undefined: nothing. */
  let answer: string | Error | undefined;

  beforeEach(async () => {
    const tls = await certificateFor(await createAuthority(CLUSTER_ID, Date.now()), 1);
    server = new RpcServer({ tls, clusterId: CLUSTER_ID, isRevoked: () => false, host, port: 0 });
    server.handle('/test/Ask', ['node'], String, async () => 'answered');
    const { port } = await server.listen();
    options = { address: `peer${++tests}.invalid:${port}`, clusterId: CLUSTER_ID, tls };
    vi.spyOn(dns, 'lookup').mockImplementation((...all) => {
      const done = all.at(-1) as (error: Error | null, found?: unknown) => void;
      if (answer instanceof Error) setImmediate(done, answer);
      else if (answer !== undefined) setImmediate(done, null, [{ address: answer, family: 4 }]);
    });
  });
  afterEach(async () => {
    vi.restoreAllMocks();
    await server.close();
  });

  function asker(more: Partial<RpcClientOptions> = {}): () => Promise<unknown> {
    const client = new RpcClient({ ...options, ...more });
    onTestFinished(() => client.close());
    return () => client.call('/test/Ask', '', { deadlineMs: 60_000 }).catch((error) => error);
  }

  it('is reached at its last address while DNS is silent, if it is still the one there', async () => {
    answer = host;
    expect(await asker()()).toBe('answered');
    answer = undefined;
    expect(await asker()()).toBe('answered');
    expect(await asker({ expectPeer: 2 as never })()).toMatchObject({ code: 'UNREACHABLE' });
    expect(dns.lookup).toHaveBeenCalledTimes(2);
  });

  it.each([new Error('ENOTFOUND'), '127.0.0.2'])(
    'is reached once DNS is right, after it said %s',
    async (wrong) => {
      answer = wrong;
      const ask = asker();
      expect(await ask()).toMatchObject({ code: 'UNREACHABLE' });
      answer = host;
      await expect.poll(ask, { timeout: 240_000 }).toBe('answered');
    },
  );
});
