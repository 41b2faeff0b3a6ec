/** Makes the types with which the dashboard calls its server, from the OpenAPI documents of the peer and of that server. */
import { execFileSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { dashboardDocument } from '../../packages/dashboard-server/src/routes/routes.ts';
import { adminDocument } from '../../packages/node/src/doors/http/server.ts';

const DASHBOARD = new URL('../../packages/dashboard/', import.meta.url);
/** Where they are kept. */
export const API_TYPES = new URL('src/generated/api.ts', DASHBOARD);

interface Document {
  readonly paths: Record<string, Record<string, unknown>>;
  readonly components: { readonly schemas: object };
}

/** All routes that a browser can reach, as one document. */
async function wholeDocument(): Promise<Document> {
  const [admin, own] = [await adminDocument(), await dashboardDocument()] as [Document, Document];
  const schemas = { ...admin.components.schemas, ...own.components.schemas };
  return { ...admin, paths: { ...admin.paths, ...own.paths }, components: { schemas } };
}

/** The text of {@link API_TYPES}. */
export async function apiTypes(): Promise<string> {
  // It needs the compiler API of TypeScript 5, which only that package has.
  const generator = new URL('node_modules/openapi-typescript/bin/cli.js', DASHBOARD);
  return execFileSync(
    process.execPath,
    [fileURLToPath(generator), '--default-non-nullable=false'],
    { input: JSON.stringify(await wholeDocument()), encoding: 'utf8' },
  );
}
