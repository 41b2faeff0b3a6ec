/** Writes what is made from the code, the pages of docs/reference/ and the dashboard's types of the API: `pnpm docs:reference`. */
import { writeFileSync } from 'node:fs';
import { API_TYPES, apiTypes } from './reference/api-types.ts';
import { PAGES } from './reference/pages.ts';

for (const [file, page] of Object.entries(PAGES)) {
  writeFileSync(new URL(`../docs/reference/${file}`, import.meta.url), await page());
  console.log(`docs/reference/${file}`);
}
writeFileSync(API_TYPES, await apiTypes());
console.log('packages/dashboard/src/generated/api.ts');
