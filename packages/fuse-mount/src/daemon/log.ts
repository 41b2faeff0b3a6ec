/** The log of the mount daemon's process. */
import { logFormat, logOutput } from '@holdfast/runtime';
import pino, { type Logger } from 'pino';

/** Writes to standard error, which the keeper passes on. */
export const log: Logger = pino(logFormat('mount', 'info'), logOutput(process.stderr));
