// @isolated: the schemas that a process has loaded all go into its OpenAPI documents.
import { globSync, readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { describe, expect, it } from 'vitest';
import { REASON_CODES } from '../../packages/api/src/status/reason.ts';
import { API_TYPES, apiTypes } from './api-types.ts';
import { PAGES } from './pages.ts';

const ROOT = fileURLToPath(new URL('../../', import.meta.url));

describe('the reference', () => {
  it.each(Object.keys(PAGES))(
    'docs/reference/%s says what the code does; else run pnpm docs:reference',
    async (file) => {
      expect(readFileSync(`${ROOT}docs/reference/${file}`, 'utf8')).toBe(await PAGES[file]?.());
    },
  );

  it('of the API is what the dashboard calls; else run pnpm docs:reference', async () => {
    expect(readFileSync(API_TYPES, 'utf8')).toBe(await apiTypes());
  });

  it('has every metric that the sources name', async () => {
    const page = (await PAGES['metrics.md']?.()) ?? '';
    const sources = globSync('packages/*/src/**/*.ts', { cwd: ROOT }).filter(
      (path) => !path.endsWith('.test.ts'),
    );
    const names = sources.flatMap((path) =>
      [...readFileSync(ROOT + path, 'utf8').matchAll(/'(holdfast_[a-z_]+)'/g)].map(
        ([, name]) => name,
      ),
    );
    expect(names.length).toBeGreaterThan(20);
    expect(names.filter((name) => !page.includes(`\`${name}\``))).toEqual([]);
  });

  it('has every metric and every reason that the pages for operators name', async () => {
    const guide = ['how-to/monitor.md', 'troubleshooting.md']
      .map((file) => readFileSync(`${ROOT}docs/${file}`, 'utf8'))
      .join('');
    const metrics = [...guide.matchAll(/holdfast_[a-z_]+/g)].map(([name]) => name);
    expect(metrics).toContain('holdfast_health');
    const page = (await PAGES['metrics.md']?.()) ?? '';
    expect(metrics.filter((name) => !page.includes(`\`${name}\``))).toEqual([]);
    const explained = guide.slice(guide.indexOf('## Status reasons'));
    expect(REASON_CODES.filter((code) => !explained.includes(`\`${code}\``))).toEqual([]);
  });
});
