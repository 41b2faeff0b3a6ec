/** What the status says of the processes that run beside a peer: its host's mount and volume driver. */
import { hostNamed } from './subject.ts';
import type { StatusReason } from './volume-reasons.ts';

/**
 * starting: it has not worked yet since `holdfast run` began. up: it works, or is in the middle of a quick restart.
 * restarting: it works at times, but keeps ending. down: it does not work.
 */
export const PART_STATES = ['starting', 'up', 'restarting', 'down'] as const;

/** One part of a host, as `holdfast run` reports it to the host's peer. Parts that it was told to leave out are not reported. */
export interface HostPart {
  /** As in the log: 'mount' or 'volume-driver'; 'supervisor' when `holdfast run` itself is gone. */
  readonly name: string;
  readonly state: (typeof PART_STATES)[number];
  /** While it is restarting or down: what is wrong, and its last error. One line. */
  readonly error?: string;
}

/** One reason for each part of a host that is not up. */
export function failingParts(host: {
  readonly name: string;
  readonly parts?: readonly HostPart[];
}): StatusReason[] {
  return (host.parts ?? [])
    .filter(({ state }) => state !== 'up')
    .map((part) => ({
      code: `part.${part.state}`,
      message: `the ${part.name} of host '${host.name}' is ${part.state}${part.error ? `: ${part.error}` : ''}`,
      subject: hostNamed(host.name),
      ...(part.state !== 'starting' && { command: 'holdfast doctor' }),
      fix: remedy(part, host.name),
    }));
}

function remedy({ name, state }: HostPart, host: string): string {
  if (state === 'starting') return 'nothing: it takes a few seconds';
  if (name === 'supervisor')
    return `stop the containers on ${host}, end the processes of Holdfast there, and start 'holdfast run' again`;
  return `run 'holdfast doctor' on ${host}, and read the log there ('docker logs holdfast' or 'journalctl -u holdfast'); a part that ends is tried again by itself, so remove the cause, or restart Holdfast there`;
}
