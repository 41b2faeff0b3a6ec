/**
 * Health of a Holdfast container: the peer answers, all parts that `holdfast run` reports to it are up, and the volume
 * driver's socket and the mounts answer. Exit status 0 or 1; the caller limits the time, because a dead mount may hang.
 */
import { existsSync, readFileSync, statfsSync } from 'node:fs';
import { get } from 'node:http';
import { text } from 'node:stream/consumers';

const PLUGIN_SOCKET = '/run/docker/plugins/holdfast.sock';
const DEFAULT_PORT = 7400;
/** The port of /healthz is the fifth of a peer. */
const PROBE_OFFSET = 4;

/** Of the peer's answer to /healthz. */
interface PeerHealth {
  readonly parts?: readonly { name: string; state: string; error?: string }[];
}

/** The port of `init` or `join`, or the one that the peer was moved to since. */
function keptPort(): number | undefined {
  const path = `${process.env['HOLDFAST_DATA'] || '/var/lib/holdfast'}/identity/identity.json`;
  if (!existsSync(path)) return undefined;
  const { settings } = JSON.parse(readFileSync(path, 'utf8')) as { settings?: { port: number } };
  return settings?.port;
}

/** Resolves with the body when the address answers 200 to GET /healthz. */
function answers(
  what: string,
  address: { port: number } | { socketPath: string },
): Promise<string> {
  return new Promise((resolve, reject) => {
    // With NODE_USE_ENV_PROXY the global agent would ask the proxy.
    const options = { host: '127.0.0.1', path: '/healthz', agent: false, ...address };
    const asked = get(options, (response) => {
      if (response.statusCode === 200) return resolve(text(response));
      response.resume();
      reject(new Error(`${what}: status ${response.statusCode}`));
    });
    asked.once('error', (error) => reject(new Error(`${what}: ${error.message}`)));
  });
}

try {
  const port = Number(process.env['HOLDFAST_PORT'] || keptPort() || DEFAULT_PORT) + PROBE_OFFSET;
  const { parts = [] } = JSON.parse(await answers('peer', { port })) as PeerHealth;
  const failing = parts
    .filter(({ state }) => state !== 'up')
    .map(({ name, state, error }) => `the ${name} is ${state}${error ? `: ${error}` : ''}`);
  if (failing.length > 0) throw new Error(failing.join('\n'));
  if (existsSync(PLUGIN_SOCKET)) await answers('volume driver', { socketPath: PLUGIN_SOCKET });
  for (const line of readFileSync('/proc/self/mounts', 'utf8').split('\n')) {
    const [, path, type] = line.split(' ');
    if (type?.endsWith('.holdfast') === true && path !== undefined) statfsSync(path);
  }
} catch (error) {
  process.stderr.write(`unhealthy: ${String(error)}\n`);
  process.exitCode = 1;
}
