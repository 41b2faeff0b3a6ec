/** Finds the proxy through which object stores are reached. */
import { isIPv4 } from 'node:net';
import { HoldfastError } from '@holdfast/protocol';
import type { Environment } from './credentials.ts';
import type { StoreProxies } from './http.ts';

/** A proxy would take these for itself. restic does not send them there either. */
const THIS_HOST = ['localhost', '127.0.0.0-127.255.255.255', '::1'];

/** HOLDFAST_BACKUP_PROXY comes before HTTPS_PROXY and HTTP_PROXY; NO_PROXY holds for all. */
export function proxyFromEnvironment(env: Environment = process.env): StoreProxies {
  const first = (...names: readonly string[]) => {
    const name = names.find((one) => env[one]);
    return name === undefined ? undefined : { name, url: proxyUrl(env[name] ?? '') };
  };
  const plain = first('HOLDFAST_BACKUP_PROXY', 'http_proxy', 'HTTP_PROXY');
  const secure = first('HOLDFAST_BACKUP_PROXY', 'https_proxy', 'HTTPS_PROXY');
  const given = (env['no_proxy'] || env['NO_PROXY'] || '').split(/[\s,]+/).filter(Boolean);
  const exceptions = [...THIS_HOST, ...given.flatMap(inNodesTerms)];
  return {
    env: { HTTP_PROXY: plain?.url, HTTPS_PROXY: secure?.url, NO_PROXY: exceptions.join(',') },
    check(url) {
      const proxy = url.protocol === 'https:' ? secure : plain;
      if (proxy === undefined || proxy.url !== undefined) return;
      if (exceptions.some((exception) => covers(exception.toLowerCase(), url))) return;
      // Without the value, which may have a password.
      const message = `${proxy.name} must be a URL such as http://proxy.example:3128`;
      throw new HoldfastError('BAD_CONFIG', message);
    },
  };
}

/** Undefined for all but an HTTP proxy. */
function proxyUrl(value: string): string | undefined {
  const url = URL.parse(value.includes('://') ? value : `http://${value}`);
  const isUsable = url !== null && /^https?:$/.test(url.protocol) && isDecodable(url.href);
  return isUsable ? url.href : undefined;
}

/** An entry of NO_PROXY as Node.js reads it. It offers no way to ask. */
function covers(exception: string, url: URL): boolean {
  const host = url.hostname.replace(/^\[(.*)\]$/, '$1');
  const port = url.port || (url.protocol === 'https:' ? 443 : 80);
  if (['*', host, `.${host}`, `${host}:${port}`].includes(exception)) return true;
  if (/^\*?\./.test(exception)) return host.endsWith(exception.replace(/^\*/, ''));
  const [lowest = '', highest = ''] = exception.split('-');
  if (![host, lowest, highest].every(isIPv4)) return false;
  const number = (ip: string) => ip.split('.').reduce((sum, byte) => 256 * sum + Number(byte), 0);
  return number(lowest) <= number(host) && number(host) <= number(highest);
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
