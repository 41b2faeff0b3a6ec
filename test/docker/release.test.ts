import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { BASE, baseImage, ROOT } from '../guides/prepare.ts';
import { Lab } from '../lab/lab.ts';
import { run } from '../lab/processes.ts';

it('one command makes a release whose archive and image tell its version', {
  tags: 'long',
  timeout: 900_000,
}, async () => {
  const lab = await Lab.up({ hosts: 1 });
  onTestFinished(() => lab.down());
  await baseImage(lab);
  const [host, out] = [lab.host(1), join(lab.root, 'dist')];
  const shell = async (line: string): Promise<string> =>
    (await host.exec(['sh', '-ec', line], { timeoutMs: 800_000 })).stdout;
  const { stdout: build } = await run([join(ROOT, 'bin/holdfast'), '--version']);
  const [version = ''] = /\d+\.\d+\.\d+\S*/.exec(build) ?? [];

  await shell(`cd ${ROOT}; ${process.execPath} scripts/release.ts --base ${BASE} --out ${out}`);

  const archive = `holdfast-${version}-linux-${process.arch}.tar.gz`;
  const image = `holdfast-${version}-image-linux-${process.arch}.tar.gz`;
  expect(readdirSync(out).sort()).toEqual(['NOTES.md', 'SHA256SUMS', image, archive]);
  expect(await shell(`cd ${out}; sha256sum -c SHA256SUMS`)).toBe(`${archive}: OK\n${image}: OK\n`);
  expect(readFileSync(join(out, 'NOTES.md'), 'utf8')).toMatch(/^- \w/m);
  expect(
    await shell(`tar -C /opt -xf ${out}/${archive}; /opt/holdfast/bin/holdfast --version`),
  ).toBe(build);
  await shell(`docker rmi holdfast:${version}; docker load -i ${out}/${image}`);
  expect(await shell(`docker run --rm holdfast:${version} --version`)).toBe(build);
});
