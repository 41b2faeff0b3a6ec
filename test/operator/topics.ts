/** All commands that the operator knows. */
import type { Command } from './command.ts';
import { AUDIT } from './commands/audit.ts';
import { BACKUP_BASICS, BACKUP_COMMANDS } from './commands/backups.ts';
import { ERASURE_COMMANDS } from './commands/erasure.ts';
import { FILE_COMMANDS } from './commands/files.ts';
import { FIRE_COMMANDS } from './commands/fire.ts';
import { HOST_COMMANDS, KILL_COMMANDS, TIER_COMMANDS } from './commands/hosts.ts';
import { MIRROR_COMMANDS } from './commands/mirrors.ts';
import { MOVE_COMMANDS } from './commands/move-in.ts';
import { OBJECT_LOCK_COMMANDS } from './commands/object-lock.ts';
import { SCHEDULE_COMMANDS } from './commands/schedules.ts';
import { SNAPSHOT_COMMANDS } from './commands/snapshots.ts';
import { TRASH_COMMANDS, VOLUME_COMMANDS } from './commands/volumes.ts';

/** Commands that a seed has all or none of. */
interface Topic {
  /** Of the seeds. */
  readonly share: number;
  readonly commands: readonly Command[];
}

/** With some topics left out, the others meet more often (Groce and others, "Swarm Testing", ISSTA 2012). */
export const TOPICS = {
  volumes: { share: 1, commands: [...VOLUME_COMMANDS, ...FILE_COMMANDS] },
  snapshots: { share: 0.6, commands: SNAPSHOT_COMMANDS },
  trash: { share: 0.5, commands: TRASH_COMMANDS },
  backups: { share: 0.6, commands: [...BACKUP_COMMANDS, ...OBJECT_LOCK_COMMANDS] },
  fires: { share: 0.5, commands: [...BACKUP_BASICS, ...SCHEDULE_COMMANDS, ...FIRE_COMMANDS] },
  mirrors: { share: 0.25, commands: MIRROR_COMMANDS },
  kills: { share: 0.5, commands: KILL_COMMANDS },
  hosts: { share: 0.25, commands: HOST_COMMANDS },
  tiers: { share: 0.2, commands: TIER_COMMANDS },
  moves: { share: 0.3, commands: MOVE_COMMANDS },
  erasure: { share: 0.12, commands: [...ERASURE_COMMANDS, ...HOST_COMMANDS] },
} satisfies Record<string, Topic>;

/** The longer templates come first, so the first that fits a line is the most exact one. */
export const COMMANDS: readonly Command[] = [
  AUDIT,
  ...new Set(Object.values(TOPICS).flatMap(({ commands }) => commands)),
].sort((one, other) => fixedLength(other) - fixedLength(one));

function fixedLength({ template }: Command): number {
  return template.replaceAll(/\{\w+\}/g, '').length;
}
