/** The peer's end of the channel on which `holdfast run` reports the parts of the host (see supervisor.ts). */
import type { HostPart } from '@holdfast/api/shapes/peer';

const SUPERVISOR_GONE: HostPart = {
  name: 'supervisor',
  state: 'down',
  error: 'it has ended, so nothing watches the other parts or starts them again',
};

/** Returns a function that gives the latest report. It is empty for a peer that was started by itself. */
export function receivePartReports(): () => readonly HostPart[] {
  if (process.send === undefined) return () => [];
  let parts: readonly HostPart[] = [];
  process.on('message', (report) => {
    parts = report as HostPart[];
  });
  process.channel?.unref();
  return () => (process.connected ? parts : [SUPERVISOR_GONE]);
}
