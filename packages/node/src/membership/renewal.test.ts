import { createPublicKey, X509Certificate } from 'node:crypto';
import { describeCertificate, isSerial, verifyCertificate } from '@holdfast/rpc/certificates';
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import { TestCluster } from '../testing/peers.ts';
import { readIdentity } from './identity.ts';
import { renewClient, renewPeer } from './renewal.ts';

const DAY_MS = 86_400_000;

describe('the certificate of a host', () => {
  let cluster: TestCluster;
  let addresses: readonly string[];
  beforeAll(async () => {
    cluster = await TestCluster.begin();
    await cluster.join('web', { role: 'client', token: cluster.made.tokens.client });
    addresses = ['127.0.0.1:1', cluster.made.grpcAddress];
  });
  afterAll(() => cluster?.close());

  it('that is a client is renewed by any peer that answers, when it is due', async () => {
    const before = (await readIdentity(cluster.data('web')))?.tls;
    expect(await renewClient(cluster.data('web'), addresses, Date.now() + 240 * DAY_MS)).toBe(
      false,
    );
    expect(await renewClient(cluster.data('web'), addresses, Date.now() + 250 * DAY_MS)).toBe(true);
    const after = (await readIdentity(cluster.data('web')))?.tls;
    const cert = after?.cert ?? '';
    expect([after?.key, after?.ca]).toEqual([before?.key, before?.ca]);
    const old = describeCertificate(before?.cert ?? '').identity;
    const renewed = verifyCertificate(after?.ca ?? '', cert, Date.now() + 364 * DAY_MS);
    expect(cert).not.toBe(before?.cert);
    // With the same serial: else a thief could renew it, and be safe from its revocation.
    expect(renewed).toEqual(old);
    expect(new X509Certificate(cert).publicKey.equals(createPublicKey(after?.key ?? ''))).toBe(
      true,
    );
  });

  it('stays as it is when no peer answers', async () => {
    const before = await readIdentity(cluster.data('web'));
    const asked = renewClient(cluster.data('web'), ['127.0.0.1:1'], Date.now() + 300 * DAY_MS);
    await expect(asked).rejects.toMatchObject({ kind: 'outage' });
    expect(await readIdentity(cluster.data('web'))).toEqual(before);
  });

  it('that is a peer takes one place on record, however often its renewal cannot be written', async () => {
    const { registry, identity } = cluster.peer('n1').core;
    const execute = vi.spyOn(registry, 'execute');
    onTestFinished(() => execute.mockRestore());
    const renew = () =>
      renewPeer(cluster.data('no-disk'), identity, registry, Date.now() + 300 * DAY_MS);
    await expect(renew()).rejects.toThrow('ENOENT');
    await expect(renew()).rejects.toThrow('ENOENT');
    // More would push out the serial in use, which `node rm` then does not revoke.
    const noted = execute.mock.calls.flatMap(([change]) =>
      change.op === 'note-certificate' ? [change.serial] : [],
    );
    expect(noted).toEqual([noted[0], noted[0]]);
    expect(noted[0]).toSatisfy(isSerial);
    expect(noted[0]).not.toBe(describeCertificate(identity.tls.cert).identity.serial);
  });

  it('that has ended is extended when a peer starts, and stays good if the clock was wrong', async () => {
    const { ca, cert } = cluster.peer('n1').core.identity.tls;
    await cluster.stop('n1');
    const times = [Date.now(), Date.now() + 400 * DAY_MS] as const;
    vi.useFakeTimers({ toFake: ['Date'], now: times[1], shouldAdvanceTime: true });
    onTestFinished(() => void vi.useRealTimers());
    await cluster.start('n1');
    const extended = (await readIdentity(cluster.data('n1')))?.tls.cert ?? '';
    for (const time of times)
      expect(verifyCertificate(ca, extended, time)).toEqual(describeCertificate(cert).identity);
    await expect(
      cluster.join('web', { role: 'client', token: cluster.made.tokens.client }),
    ).rejects.toThrow('empty that directory');
  });
});
