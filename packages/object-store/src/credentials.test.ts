import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it, vi } from 'vitest';
import { credentialChain } from './credentials.ts';

const HOUR_MS = 3_600_000;
const DOCUMENT = { AccessKeyId: 'id', SecretAccessKey: 'secret', Token: 'token' };

describe('the credential chain', () => {
  let root: string;
  let server: Server;
  let base: string;
  let isAway: boolean;
  let asked: number;
  let expiresMs: number;
  beforeAll(async () => {
    root = await mkdtemp(join(tmpdir(), 'holdfast-credentials-'));
    server = createServer(({ method, url, headers }, response) => {
      const document = JSON.stringify({
        ...DOCUMENT,
        Expiration: new Date(expiresMs).toISOString(),
      });
      const isTrusted = headers['x-aws-ec2-metadata-token'] === 'session';
      if (isAway) response.writeHead(500).end();
      else if (method === 'PUT' && url === '/latest/api/token') response.end('session');
      else if (url === '/container' && headers.authorization === 'letmein') response.end(document);
      else if (url === '/latest/meta-data/iam/security-credentials/' && isTrusted)
        response.end('role\n');
      else if (url === '/latest/meta-data/iam/security-credentials/role' && isTrusted) {
        asked++;
        response.end(document);
      } else response.writeHead(401).end();
    });
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
    base = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
    await writeFile(
      join(root, 'credentials'),
      '[default]\naws_access_key_id = A\naws_secret_access_key = B=\n\n[backup]\r\naws_access_key_id=C\r\naws_secret_access_key=D\r\naws_session_token=E\r\n',
    );
  });
  afterAll(async () => {
    await new Promise((resolve) => server.close(resolve));
    await rm(root, { recursive: true, force: true });
  });

  beforeEach(() => {
    [isAway, asked, expiresMs] = [false, 0, Date.now() + HOUR_MS];
    for (const name of Object.keys(process.env))
      if (name.startsWith('AWS_')) vi.stubEnv(name, undefined);
    vi.stubEnv('AWS_SHARED_CREDENTIALS_FILE', join(root, 'none'));
    vi.stubEnv('AWS_CONFIG_FILE', join(root, 'none'));
    vi.stubEnv('AWS_EC2_METADATA_SERVICE_ENDPOINT', base);
  });
  afterEach(() => {
    vi.unstubAllEnvs();
    vi.useRealTimers();
  });

  function useContainerService(): void {
    vi.stubEnv('AWS_CONTAINER_CREDENTIALS_FULL_URI', `${base}/container`);
    vi.stubEnv('AWS_CONTAINER_AUTHORIZATION_TOKEN', 'letmein');
  }

  it('prefers keys in variables to the file, that to the container, and that to the machine', async () => {
    const role = { accessKeyId: 'id', secretAccessKey: 'secret', sessionToken: 'token' };
    expect([await credentialChain()(), asked]).toEqual([role, 1]);
    useContainerService();
    expect([await credentialChain()(), asked]).toEqual([role, 1]);
    vi.stubEnv('AWS_SHARED_CREDENTIALS_FILE', join(root, 'credentials'));
    expect(await credentialChain()()).toEqual({ accessKeyId: 'A', secretAccessKey: 'B=' });
    const profile = { AWS_PROFILE: 'backup' };
    expect(await credentialChain(profile)()).toEqual({
      accessKeyId: 'C',
      secretAccessKey: 'D',
      sessionToken: 'E',
    });
    const keys = { ...profile, AWS_ACCESS_KEY_ID: 'X', AWS_SECRET_ACCESS_KEY: 'Y' };
    expect(await credentialChain(keys)()).toEqual({ accessKeyId: 'X', secretAccessKey: 'Y' });
  });

  it('says what to set when there are none, and asks again the next time', async () => {
    isAway = true;
    const source = credentialChain();
    const message = expect.stringContaining('set AWS_ACCESS_KEY_ID');
    await expect(source()).rejects.toMatchObject({ code: 'BAD_CONFIG', message });
    isAway = false;
    expect(await source()).toMatchObject({ accessKeyId: 'id' });
  });

  it('reads no file that only the given variables name', async () => {
    vi.stubEnv('AWS_EC2_METADATA_DISABLED', 'true');
    const source = credentialChain({ AWS_SHARED_CREDENTIALS_FILE: join(root, 'credentials') });
    await expect(source()).rejects.toMatchObject({ code: 'BAD_CONFIG' });
  });

  it('sees changed keys in the file when a store is opened again', async () => {
    const path = join(root, 'rotated');
    vi.stubEnv('AWS_SHARED_CREDENTIALS_FILE', path);
    for (const id of ['old', 'new']) {
      await writeFile(path, `[default]\naws_access_key_id=${id}\naws_secret_access_key=s\n`);
      expect(await credentialChain()()).toMatchObject({ accessKeyId: id });
    }
  });

  it('keeps credentials while they are valid, and renews them', async () => {
    const source = credentialChain();
    await source();
    await source();
    expect(asked).toBe(1);
    vi.setSystemTime(expiresMs + 1);
    expiresMs += HOUR_MS;
    await source();
    expect(asked).toBe(2);
  });

  it.each(['machine', 'container'])(
    "goes on with what is still valid while the %s's service is away",
    async (service) => {
      if (service === 'container') useContainerService();
      const source = credentialChain();
      const first = await source();
      isAway = true;
      vi.setSystemTime(expiresMs - 4 * 60_000);
      expect(await source()).toEqual(first);
    },
  );
});
