/** What the status says of the processes that run beside a peer: its host's mount and volume driver. */
import type { HostPart } from '@holdfast/api/shapes/peer';
import type { StatusReason } from '@holdfast/api/status/reason';
import { hostNamed } from '@holdfast/api/status/subject';
import { concerning, type KnownVolume } from './concerned-volumes.ts';

type TroubledPart = HostPart & { readonly state: 'starting' | 'restarting' | 'down' };

interface Host {
  readonly name: string;
  readonly parts?: readonly HostPart[];
}

function troubledParts({ parts = [] }: Host): TroubledPart[] {
  return parts.filter((part): part is TroubledPart => part.state !== 'up');
}

/** Without the supervisor the other parts go on. */
function isFatal({ name, state }: HostPart): boolean {
  return state === 'down' && name !== 'supervisor';
}

/** One reason for each part of a host without which programs fail or wait, with the volumes that are attached there. */
export function downParts(host: Host, volumes: readonly KnownVolume[]): StatusReason[] {
  const down = troubledParts(host).filter(isFatal);
  const used = volumes.filter(({ attachedTo }) => attachedTo.includes(host.name));
  return down.map((part) => concerning(reasonOf(part, host.name), used));
}

/** One reason for each other part of a host that is not up. */
export function shakyParts(host: Host): StatusReason[] {
  return troubledParts(host)
    .filter((part) => !isFatal(part))
    .map((part) => reasonOf(part, host.name));
}

function reasonOf(part: TroubledPart, host: string): StatusReason {
  return {
    code: `part.${part.state}`,
    message: `the ${part.name} of host '${host}' is ${part.state}${part.error ? `: ${part.error}` : ''}`,
    subject: hostNamed(host),
    ...(part.state !== 'starting' && { command: 'holdfast doctor' }),
    fix: remedy(part, host),
  };
}

function remedy({ name, state, path }: HostPart, host: string): string {
  if (path !== undefined)
    return `run 'holdfast doctor --mount-path ${path}' on ${host}; 'holdfast mount ${path}' replaces a dead mount, and the programs that used it then need a restart`;
  if (state === 'starting') return 'nothing: it takes a few seconds';
  if (name === 'supervisor')
    return `stop the containers on ${host}, end the processes of Holdfast there, and start Holdfast again`;
  return `run 'holdfast doctor' on ${host}, and read Holdfast's log there; a part that ends is tried again by itself, so remove the cause, or restart Holdfast there`;
}
