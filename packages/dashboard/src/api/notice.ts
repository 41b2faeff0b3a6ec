import { Watched } from './watched.ts';

/** What the last action has done, or a problem that no dialog shows. The shell shows it, and a problem until it is dismissed. */
export const notice = new Watched<
  { readonly text: string; readonly isFailure?: boolean } | undefined
>(undefined);
