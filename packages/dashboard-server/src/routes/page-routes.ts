/** Serves the built page. It holds nothing of the cluster, so it needs no key. */
import { randomBytes } from 'node:crypto';
import { readdir, readFile } from 'node:fs/promises';
import { extname } from 'node:path';
import { promisify } from 'node:util';
import { gzip } from 'node:zlib';
import type { Api } from '@holdfast/node/http/api';
import { HoldfastError } from '@holdfast/protocol';
import { z } from 'zod';

const BUILT = new URL('dist/', import.meta.resolve('@holdfast/dashboard/package.json'));
/** Stands in index.html where the nonce of its styles belongs. */
const NONCE_PLACE = '{{nonce}}';
const TYPES: Readonly<Record<string, string>> = {
  '.js': 'text/javascript; charset=utf-8',
  '.css': 'text/css; charset=utf-8',
  '.svg': 'image/svg+xml',
};

/** The page may load nothing from elsewhere, and run only its own files (Content Security Policy, level 3). */
function policyOfPage(nonce: string): string {
  return `default-src 'none'; script-src 'self'; style-src 'self' 'nonce-${nonce}'; img-src 'self' data:; connect-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'`;
}

function notBuilt(cause: unknown): never {
  throw new HoldfastError('NOT_FOUND', "the dashboard is not built; run 'npm run setup'", {
    cause,
  });
}

/** Adds them. */
export function addPage(api: Api): void {
  const config = { access: 'public' } as const;
  api.get('/', { schema: { hide: true }, config }, async (_request, reply) => {
    const page = await readFile(new URL('index.html', BUILT), 'utf8').catch(notBuilt);
    const nonce = randomBytes(16).toString('base64');
    return reply
      .type('text/html; charset=utf-8')
      .header('content-security-policy', policyOfPage(nonce))
      .send(page.replace(NONCE_PLACE, nonce));
  });
  const assets = new URL('assets/', BUILT);
  // All answers share these buffers, since anybody may ask and then not read.
  const contents = new Map<string, Promise<{ plain: Buffer; compressed: Buffer }>>();
  const read = async (file: string) => {
    const plain = await readFile(new URL(file, assets));
    return { plain, compressed: await promisify(gzip)(plain) };
  };
  const schema = { hide: true, params: z.object({ file: z.string() }) };
  api.get('/assets/:file', { schema, config }, async ({ params: { file }, headers }, reply) => {
    const type = TYPES[extname(file)];
    if (type === undefined || !(await readdir(assets).catch(notBuilt)).includes(file))
      throw new HoldfastError('NOT_FOUND', 'the dashboard has no such file; load the page again');
    // The name of each has a hash of its content.
    reply.type(type).headers({ 'cache-control': 'max-age=31536000', vary: 'accept-encoding' });
    const content = contents.getOrInsertComputed(file, () => read(file));
    const { plain, compressed } = await content;
    if (!/\bgzip\b/.test(headers['accept-encoding'] ?? '')) return plain;
    return reply.header('content-encoding', 'gzip').send(compressed);
  });
}
