/** Runs an action, and finds out what became of one whose answer was lost. */
import { type ReactNode, use, useEffect, useRef, useState } from 'react';
import { queries, UnknownOutcome } from '../api/client.ts';
import { notice } from '../api/notice.ts';
import { DialogControls } from './dialog.tsx';

/** Milliseconds between two looks. */
const LOOK_MS = 2_000;

/** Asks the cluster whether a change has taken effect. Resolves with the text that announces it if so. */
type Look = () => Promise<string | false | undefined>;

/** Does it. A text is announced when the dialog closes, and anything else is shown in the dialog. */
export type Run = (means: {
  readonly signal: AbortSignal;
  /** Call it before the change is sent. */
  readonly ifUnanswered: (look: Look) => void;
}) => Promise<ReactNode>;

interface RunState {
  readonly isRunning?: boolean;
  readonly failure?: string;
  /** Why the outcome is not known. */
  readonly doubt?: string;
  /** Nobody has seen yet that it is not done, so a second try might do it twice. */
  readonly isLooking?: boolean;
  readonly shown?: ReactNode;
}

/** Looks until it is seen to be done, or `isWanted` is false; a change that was held up can take effect at any time. */
async function keepLooking(look: Look, isWanted: () => boolean, onNotYet: () => void) {
  for (;;) {
    const isLast = !isWanted();
    const text = await look().catch(() => null);
    if (text || isLast) return text || undefined;
    if (text !== null && isWanted()) onNotYet();
    await new Promise((resolve) => setTimeout(resolve, LOOK_MS));
  }
}

/** Runs an action once at a time. A failure is never lost: without the dialog, it becomes a notice. */
export function useRun(run: Run) {
  const { title, close, lock } = use(DialogControls);
  const [state, setState] = useState<RunState>({});
  // Not in the state, since the second click of a double click can come before that has changed.
  const running = useRef<AbortController>(undefined);
  const tries = useRef(0);
  const isShown = useRef(true);
  useEffect(() => {
    isShown.current = true;
    return () => {
      isShown.current = false;
    };
  }, []);
  const end = (result: ReactNode): void => {
    void queries.invalidateQueries(); // Each query shows its own error.
    if (typeof result === 'string') {
      notice.set({ text: result });
      close();
    } else setState({ shown: result });
  };
  const fail = (to: RunState): void => {
    void queries.invalidateQueries(); // As above.
    running.current = undefined;
    setState(to);
    if (!isShown.current)
      notice.set({ text: `${title}: ${to.failure ?? to.doubt}`, isFailure: true });
  };
  const findOut = async (why: string, look: Look | undefined): Promise<void> => {
    const unknown = `it is not known whether this was done: ${why}`;
    const doubt = `${unknown}. Check the page before you try again`;
    if (look === undefined) return fail({ doubt });
    const mine = tries.current;
    fail({ doubt: `${unknown}. The page is checking`, isLooking: true });
    const text = await keepLooking(
      look,
      () => isShown.current && tries.current === mine,
      () => setState({ doubt: `${why}. So far it is not done; the page keeps checking` }),
    );
    if (tries.current !== mine) return;
    if (text === undefined) fail({ doubt });
    else end(text);
  };
  const start = async (): Promise<void> => {
    if (running.current !== undefined) return;
    running.current = new AbortController();
    tries.current++;
    const { signal } = running.current;
    const looks: Look[] = [];
    setState({ isRunning: true });
    lock(true);
    try {
      end(
        await run({ signal, ifUnanswered: (look) => looks.push(look) }).finally(() => lock(false)),
      );
    } catch (error) {
      if (signal.aborted)
        fail({ failure: 'Stopped. Nothing has changed, unless it was just ending.' });
      else if (error instanceof UnknownOutcome) await findOut(error.message, looks.at(-1));
      else fail({ failure: (error as Error).message });
    }
  };
  return { ...state, start, stop: () => running.current?.abort(), close };
}
