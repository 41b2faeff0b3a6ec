/** What the status says of database servers that were refused beside another. */
import { type StatusReason, shortened } from '@holdfast/api/status/reason';
import { volumeNamed } from '@holdfast/api/status/subject';
import type { RefusedOnHost } from '@holdfast/history/reports/report';

/** One reason for each volume, however many peers have told of it. */
export function refusedServers(told: readonly RefusedOnHost[]): readonly StatusReason[] {
  const code = 'server.refused' as const;
  const byVolume = new Map(told.map((one) => [one.volume, one]));
  const reasons = Array.from(byVolume.values(), ({ volume, host, database, at, service }) => ({
    code,
    message: `a second ${database} server on ${host} was refused the files of volume '${volume}', last at ${at}; the first one runs on`,
    subject: volumeNamed(volume),
    fix: `run one replica, and stop the old server before the new one starts. Swarm has paused the update, if it was one: go on with 'docker service update --force --update-order stop-first ${service ?? 'SERVICE'}', and put that order into the stack's file. In Kubernetes, use a StatefulSet or the strategy Recreate`,
  }));
  return shortened(code, reasons);
}
