/** Keeps a process running when the garbage collector finds a file that nobody has closed. */

/** Whether Node.js threw this because it had to close a FileHandle itself (DEP0137). */
export function isUnclosedFile(error: unknown): error is Error {
  return (
    Error.isError(error) &&
    (error as NodeJS.ErrnoException).code === 'ERR_INVALID_STATE' &&
    error.message.includes('closed during garbage collection')
  );
}

/**
 * Turns that error into a warning; all others still end the process. The file is closed by then and nothing is lost, while a
 * crash would stop a peer at some later time, such as after it has given up a failed disk.
 */
export function warnOfUnclosedFiles(): void {
  process.addUncaughtExceptionCaptureCallback((error) => {
    if (!isUnclosedFile(error)) return false;
    process.emitWarning(error);
    return true;
  });
}
