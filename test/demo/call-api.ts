/** Calls the admin API by its URLs, as a user's program does. So tests notice when the table of calls moves a route. */
import { join } from 'node:path';
import { callJson } from '@holdfast/api/http-transport';
import { HoldfastError } from '@holdfast/protocol';

/** Throws UNREACHABLE, or what the peer of that data directory has answered. */
export async function callAdmin<T>(
  { dataDirectory }: { readonly dataDirectory: string },
  method: string,
  path: string,
  body?: unknown,
): Promise<T> {
  const at = { socketPath: join(dataDirectory, 'admin.sock') };
  const silent = (cause: Error) => new HoldfastError('UNREACHABLE', cause.message, { cause });
  return (await callJson({ at, silent }, { method, path, body })) as T;
}
