import { spawn } from 'node:child_process';
import { LAUNCHER } from '../demo/launcher.ts';

/** How a command ended. */
export interface Ended {
  readonly status: number | null;
  readonly stdout: string;
  readonly stderr: string;
}

/** Runs any program to its end, whatever its status; killed after four minutes. */
export function runProgram(
  file: string,
  args: readonly string[],
  options: { env?: Record<string, string> } = {},
): Promise<Ended> {
  return new Promise((resolve, reject) => {
    const child = spawn(file, [...args], {
      stdio: ['ignore', 'pipe', 'pipe'],
      timeout: 240_000,
      killSignal: 'SIGKILL',
      env: { ...process.env, ...options.env },
    });
    let stdout = '';
    let stderr = '';
    child.stdout.setEncoding('utf8').on('data', (text: string) => {
      stdout += text;
    });
    child.stderr.setEncoding('utf8').on('data', (text: string) => {
      stderr += text;
    });
    child.on('error', reject);
    child.on('close', (status) => resolve({ status, stdout, stderr }));
  });
}

/** Runs a holdfast command to its end, whatever its status. */
export function holdfast(
  args: readonly string[],
  env: Record<string, string> = {},
): Promise<Ended> {
  return runProgram(LAUNCHER, args, { env });
}
