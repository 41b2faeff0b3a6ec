/** The images that the tests on Kubernetes run, made of this machine's files. */
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Kubernetes } from '../lab/kubernetes.ts';
import { run } from '../lab/processes.ts';
import { packRootfs } from '../lab/rootfs.ts';

/** The image that the chart names by default. */
const HOLDFAST_IMAGE = 'docker.io/library/holdfast:latest';
export const POSTGRES_IMAGE = 'localhost/postgres:15';
export const POSTGRES = '/usr/lib/postgresql/15';
/** The user of the database server. */
export const POSTGRES_UID = 999;

const COPY_PRODUCT = join(import.meta.dirname, '../../docker/copy-product.ts');
const PACK_MS = 300_000;

/** What docker/Dockerfile makes, on busybox. */
export function holdfastImage(kubernetes: Kubernetes): Promise<void> {
  const programs = ['mkfs.ext4', 'e2fsck', 'resize2fs', 'tune2fs'].map(
    (name) => `/usr/sbin/${name}`,
  );
  return withRoot(kubernetes, async (root, tar) => {
    await packRootfs(tar, { node: 'libraries', programs });
    const copy = [process.execPath, COPY_PRODUCT, join(root, 'opt/holdfast'), '--own-node'];
    await run(copy, { timeoutMs: PACK_MS });
    mkdirSync(join(root, 'usr/local/bin'), { recursive: true });
    symlinkSync('/opt/holdfast/bin/holdfast', join(root, 'usr/local/bin/holdfast'));
    writeFileSync(join(root, '.holdfast-image'), '');
    await run(['tar', '-C', root, '-rf', tar, '.'], { timeoutMs: PACK_MS });
    await kubernetes.image(HOLDFAST_IMAGE, tar, {
      Entrypoint: ['/opt/holdfast/docker/entrypoint'],
    });
  });
}

/** The PostgreSQL that this machine has. */
export function postgresImage(kubernetes: Kubernetes): Promise<void> {
  return withRoot(kubernetes, async (root, tar) => {
    const programs = ['postgres', 'initdb', 'pg_isready'].map((name) => `${POSTGRES}/bin/${name}`);
    await packRootfs(tar, { programs });
    mkdirSync(join(root, 'etc'));
    writeFileSync(
      join(root, 'etc/passwd'),
      `postgres:x:${POSTGRES_UID}:${POSTGRES_UID}::/:/bin/sh\n`,
    );
    const more = [`${POSTGRES}/lib`, '/usr/share/postgresql/15', '/usr/share/zoneinfo/Etc'];
    const files = ['-C', root, 'etc', '-C', '/', ...more.map((path) => path.slice(1))];
    await run(['tar', '--exclude=*.bc', '--exclude=llvmjit*', '-rf', tar, ...files]);
    await kubernetes.image(POSTGRES_IMAGE, tar);
  });
}

async function withRoot(
  { lab }: Kubernetes,
  make: (root: string, tar: string) => Promise<void>,
): Promise<void> {
  const work = mkdtempSync(join(lab.root, 'files-'));
  mkdirSync(join(work, 'root'));
  await make(join(work, 'root'), join(work, 'rootfs.tar'));
  rmSync(work, { recursive: true });
}
