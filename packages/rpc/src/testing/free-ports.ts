import { createServer } from 'node:net';

/** Ports that a peer takes, one behind the other. */
export const PORTS_PER_PEER = 6;
const GROUPS = 500;
/** Below the ports of outgoing connections; files that run at the same time have ranges of their own. */
const FROM = 20_000 + (Number(process.env['VITEST_POOL_ID'] ?? 0) % 4) * GROUPS * PORTS_PER_PEER;
/** Which group of ports comes next: none is given twice, as its peer may be dead just now. */
let group = Math.floor(Math.random() * GROUPS);

/** First of PORTS_PER_PEER consecutive ports that nobody listens on now. */
export async function freePorts(): Promise<number> {
  for (let attempt = 0; attempt < GROUPS; attempt++) {
    const base = FROM + (group++ % GROUPS) * PORTS_PER_PEER;
    const ports = Array.from({ length: PORTS_PER_PEER }, (_, i) => isFree(base + i));
    if ((await Promise.all(ports)).every(Boolean)) return base;
  }
  throw new Error(`no free ports from ${FROM} to ${FROM + GROUPS * PORTS_PER_PEER - 1}`);
}

function isFree(port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const server = createServer();
    server.once('error', () => resolve(false));
    server.listen({ port, host: '127.0.0.1', exclusive: true }, () =>
      server.close(() => resolve(true)),
    );
  });
}
