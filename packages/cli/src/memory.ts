/** `--memory`, and what the long-lived commands do to keep to it. */
import { MEMORY_VARIABLE, parseMemory } from '@holdfast/memory/budget';
import { Option } from 'commander';

/** The option of `holdfast run`. Its value is in bytes. */
export function memoryOption(): Option {
  return (
    new Option(
      '--memory <size>',
      'memory that all parts together aim to stay below, at least 512M; it sizes their caches (default: 1G, or half of a smaller host)',
    )
      .env(MEMORY_VARIABLE)
      // An empty variable counts as not set.
      .argParser((text) => (text === '' ? 0 : parseMemory(text)))
  );
}

/** Gives the option's value to all processes that this one starts. */
export function handOnMemory(bytes: number | undefined): void {
  if (bytes) process.env[MEMORY_VARIABLE] = String(bytes);
}

/** Throws BAD_REQUEST for a wrong variable, in commands that do not have the option. */
export function checkMemoryVariable(): void {
  const text = process.env[MEMORY_VARIABLE];
  if (text) parseMemory(text);
}

/** Has this process give memory back whenever it is idle. Short commands do not load the native code for that. */
export async function runsForLong(): Promise<void> {
  checkMemoryVariable();
  const { giveMemoryBackWhenIdle } = await import('@holdfast/memory/idle');
  giveMemoryBackWhenIdle();
}
