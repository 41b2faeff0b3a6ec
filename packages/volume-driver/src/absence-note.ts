/** Keeps the engine from waiting for this driver when it boots first. */
import { existsSync, mkdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { replaceFile } from '@holdfast/durable/state-file';
import type { DriverLog } from './log.ts';

/**
 * An address that the engine gives up at once: sun_path of unix(7) has 108 bytes, and this is longer. The engine quotes it
 * to whoever wants a volume meanwhile.
 */
const ADDRESS =
  "unix:///Holdfast has not started on this host yet: try again in a few seconds, or see what 'holdfast status' says. This note";

/**
 * Leaves a note in the directory (/etc/docker/plugins) for the time when this driver has no socket. An engine that boots
 * looks up every volume that it knows, one after the other, and without a note it waits 15 s for the driver each time. The
 * engine prefers a socket to a note, so the note never hides a driver that runs. This matters where the engine boots first,
 * as it always does when Holdfast is a container.
 */
export function leaveAbsenceNote(directory: string, driverName: string, log: DriverLog): void {
  const path = join(directory, `${driverName}.spec`);
  const text = `${ADDRESS}\n`;
  try {
    if (existsSync(path) && readFileSync(path, 'utf8') === text) return;
    mkdirSync(directory, { recursive: true });
    replaceFile(path, text);
  } catch (error) {
    // Only the next boot is slower.
    log.warn({ event: 'absence-note.not-written', path, reason: String(error) });
  }
}
