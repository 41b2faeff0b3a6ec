/** The steps of an upgrade under running programs, whichever way Holdfast is installed. docs/decisions/0034-holder.md has the reasons. */
import { HoldfastError } from '@holdfast/protocol';
import { z } from 'zod';

/** The build that an upgrade brings, or the one that ran before it. */
export type UpgradeSide = 'new' | 'earlier';

/** What an upgrade needs of a way to install. */
export interface Installation {
  /** Starts `holdfast --json handover hold` where the stop does not end it. Resolves to what it prints first. */
  hold(): Promise<string>;
  /** Ends that holder. */
  release(): Promise<void>;
  /** Stops Holdfast, puts a build in its place, and starts it. */
  switchTo(side: UpgradeSide): Promise<void>;
  /** Runs the `holdfast` command of the build in place. Resolves to its exit status and to all that it printed. */
  command(words: readonly string[]): Promise<{ status: number; printed: string }>;
  /** The end of the log of the build in place, or where to find it. */
  log(): Promise<string>;
}

/** Milliseconds after which a holder ends by itself. Programs must not wait for ever for an upgrade that was abandoned. */
export const HOLD_MS_MAX = 900_000;

const HOLDING = z.object({ wasReady: z.boolean() });
const FAILURE = z.object({ error: z.object({ message: z.string() }) });

/**
 * Replaces the running build, and puts it back if the new one does not come up. Throws CONFLICT when nothing has changed in the
 * end, and UNREACHABLE when neither build runs. After a kill, it can be run again.
 */
export async function upgrade(
  installation: Installation,
  progress: (step: string) => void,
): Promise<void> {
  const wasReady = await hold(installation);
  progress('starting the new build; programs wait, and keep their open files');
  const problem = await tryBuild(installation, 'new', wasReady);
  if (problem === undefined) return installation.release();
  const log = await installation.log().catch(messageOf);
  progress(`the new build did not come up: ${problem}; going back`);
  // A cluster that went away meanwhile is not the fault of the earlier build.
  const again = await tryBuild(installation, 'earlier', false);
  if (again !== undefined)
    throw new HoldfastError(
      'UNREACHABLE',
      `the new build did not come up (${problem}), nor did the earlier one (${again}); run this command again with a build that works. Programs wait for ${HOLD_MS_MAX / 60_000} minutes at most, and their open files become stale after one. ${log}`,
    );
  await installation.release();
  throw new HoldfastError(
    'CONFLICT',
    `the new build did not come up (${problem}), so the earlier one runs again. ${log}`,
  );
}

/** Resolves to whether the peer reached its cluster before the upgrade. */
async function hold(installation: Installation): Promise<boolean> {
  const printed = await installation.hold();
  const holding = lineOf(HOLDING, printed);
  if (holding !== undefined) return holding.wasReady;
  await installation.release();
  throw new HoldfastError(
    'CONFLICT',
    `nothing was changed, since open files cannot be kept: ${failureIn(printed)}`,
  );
}

/** Resolves to why the build does not work, or to undefined. */
async function tryBuild(
  installation: Installation,
  side: UpgradeSide,
  needsCluster: boolean,
): Promise<string | undefined> {
  try {
    await installation.switchTo(side);
    const wait = ['--json', 'handover', 'wait', ...(needsCluster ? ['--ready'] : [])];
    const { status, printed } = await installation.command(wait);
    return status === 0 ? undefined : failureIn(printed);
  } catch (error) {
    return messageOf(error);
  }
}

function failureIn(printed: string): string {
  return lineOf(FAILURE, printed)?.error.message ?? (printed.trim() || 'it has ended');
}

/** The first line that is JSON of this shape. Node.js may print warnings before it. */
function lineOf<T>(shape: z.ZodType<T>, printed: string): T | undefined {
  for (const line of printed.split('\n')) {
    try {
      return shape.parse(JSON.parse(line));
    } catch {
      // Another line may be the one.
    }
  }
  return undefined;
}

function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}

/** Reads a holder's output until a line of JSON is complete, or the holder has ended. */
export async function firstReport(output: AsyncIterable<unknown>): Promise<string> {
  let printed = '';
  for await (const part of output) {
    printed += String(part);
    if (/^\{.*\}\r?\n/m.test(printed)) break;
  }
  return printed;
}
