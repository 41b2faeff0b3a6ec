/** Recognizes errors that come from the host, and say nothing about a file's content. */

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

/** Node.js uses the same wording in its messages. */
const DENIED = /permission denied|operation not permitted|read-only file system/i;

/** Whether a shortage or denied access prevented a read. The file itself may be intact. */
export function isWithheld(error: unknown): boolean {
  for (let at = error; at instanceof Error; at = at.cause) if (DENIED.test(at.message)) return true;
  return isShortage(error);
}
