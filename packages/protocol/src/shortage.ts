/** Recognizes errors that come from a passing lack of open files or memory. */

const CODES: ReadonlySet<unknown> = new Set(['EAGAIN', 'EINTR', 'EMFILE', 'ENFILE', 'ENOMEM']);
/** LevelDB passes on only the text of strerror(3), and V8 has no code either. */
const WORDS =
  /too many open files|cannot allocate memory|temporarily unavailable|allocation failed/i;

/**
 * Whether a failed call on a file, or one of its causes, lacked descriptors or memory. That says nothing about the file, which
 * must not be taken for damaged or missing.
 */
export function isShortage(error: unknown): boolean {
  for (let at = error; at instanceof Error; at = at.cause)
    if (('code' in at && CODES.has(at.code)) || WORDS.test(at.message)) return true;
  return false;
}
