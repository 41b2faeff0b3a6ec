/** Makes another host a member, by ssh. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { HoldfastError } from '@holdfast/protocol';

/**
 * Joins and starts a host (`user@host`) on which Holdfast is installed. The token goes through standard input: other users
 * of both hosts can see command lines. `flags` are further options of `join`. Throws UNREACHABLE.
 */
export async function joinBySsh(
  target: string,
  token: string,
  peer: string,
  flags: readonly string[] = [],
): Promise<void> {
  const child = spawn('ssh', ['--', target, 'sh -s'], {
    stdio: ['pipe', process.stderr, 'inherit'],
  });
  child.stdin.on('error', () => {}); // its exit status says more
  child.stdin.end(`
    HOLDFAST_JOIN_TOKEN=${quoted(token)} holdfast join --peer ${[peer, ...flags].map(quoted).join(' ')} || exit
    if systemctl cat holdfast.service >/dev/null 2>&1; then systemctl enable --now holdfast; fi
  `);
  const [status] = (await once(child, 'close').catch((error: unknown) => {
    throw new HoldfastError('UNREACHABLE', `ssh cannot be run: ${String(error)}`);
  })) as [number | null];
  if (status === 0) return;
  throw new HoldfastError(
    'UNREACHABLE',
    `the new host could not join by ssh (exit status ${status}); correct what it says above and run this again, or leave out --ssh to get the command for the new host`,
  );
}

/** One word for a shell, whatever is in it. */
function quoted(text: string): string {
  return `'${text.replaceAll("'", "'\\''")}'`;
}
