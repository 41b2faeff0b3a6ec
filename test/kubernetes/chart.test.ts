// @module-tag long
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { parse } from 'yaml';
import { lacksConda } from '../../scripts/conda-programs.ts';
import { HELM, KUBERNETES_FOLDER, manifests } from '../../scripts/manifests.ts';

const textOf = (path: string): string => readFileSync(join(KUBERNETES_FOLDER, path), 'utf8');

it('has the plain manifests that `pnpm manifests` makes of the chart', async (context) => {
  const reason = lacksConda(HELM);
  context.skip(reason !== undefined, reason);
  for (const [name, text] of Object.entries(await manifests())) expect(textOf(name)).toBe(text);
});

it("gives the chart Holdfast's version", () => {
  const { version } = JSON.parse(textOf('../../package.json')) as { version: string };
  expect(parse(textOf('chart/Chart.yaml'))).toMatchObject({ version, appVersion: version });
});
