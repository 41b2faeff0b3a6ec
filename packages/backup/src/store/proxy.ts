/** Finds the proxy through which object stores are reached. */
import type { ProxyEnv } from 'node:http';
import { HoldfastError } from '@holdfast/protocol';
import type { Environment } from './credentials.ts';

/** A proxy would take these for itself. restic does not send them there either. */
const THIS_HOST = ['localhost', '127.0.0.0-127.255.255.255', '::1'];

/**
 * The `proxyEnv` of Node's agents (nodejs.org/api/http.html, "Built-in Proxy Support"). HOLDFAST_BACKUP_PROXY comes
 * before HTTPS_PROXY and HTTP_PROXY; NO_PROXY holds for all. BAD_CONFIG when one of them names no HTTP proxy.
 */
export function proxyFromEnvironment(env: Environment = process.env): ProxyEnv {
  const first = (...names: readonly string[]): string | undefined => {
    const name = names.find((one) => env[one]);
    return name === undefined ? undefined : proxyUrl(name, env[name] ?? '');
  };
  const exceptions = (env['no_proxy'] || env['NO_PROXY'] || '').split(/[\s,]+/).filter(Boolean);
  return {
    HTTP_PROXY: first('HOLDFAST_BACKUP_PROXY', 'http_proxy', 'HTTP_PROXY'),
    HTTPS_PROXY: first('HOLDFAST_BACKUP_PROXY', 'https_proxy', 'HTTPS_PROXY'),
    NO_PROXY: [...THIS_HOST, ...exceptions.flatMap(inNodesTerms)].join(','),
  };
}

/** Node.js would pass over what it does not understand, and connect directly. */
function proxyUrl(name: string, value: string): string {
  const url = URL.parse(value.includes('://') ? value : `http://${value}`);
  if (url !== null && /^https?:$/.test(url.protocol) && isDecodable(url.href)) return url.href;
  // Without the value, which may have a password.
  throw new HoldfastError('BAD_CONFIG', `${name} must be a URL such as http://proxy.example:3128`);
}

/** A % in a password must be written as %25. */
function isDecodable(text: string): boolean {
  try {
    decodeURIComponent(text);
    return true;
  } catch {
    return false;
  }
}

/** For restic and curl a name includes those below it, and 10.0.0.0/8 is a network. Node.js spells both differently. */
function inNodesTerms(exception: string): string[] {
  const network = /^(\d+)\.(\d+)\.(\d+)\.(\d+)\/(\d+)$/.exec(exception)?.slice(1).map(Number);
  if (network === undefined) return [exception, `.${exception}`];
  const bits = network.pop() ?? 32;
  const free = (index: number): number => 0xff >> Math.min(8, Math.max(0, bits - 8 * index));
  const lowest = network.map((byte, index) => byte & ~free(index));
  const highest = network.map((byte, index) => byte | free(index));
  return [`${lowest.join('.')}-${highest.join('.')}`];
}
