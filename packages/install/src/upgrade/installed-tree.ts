/** Knows what belongs to an unpacked archive of Holdfast. An upgrade deletes that directory as a whole. */
import { readdirSync } from 'node:fs';
import { HoldfastError } from '@holdfast/protocol';

/** The names at the top of the archive that scripts/package.ts makes. */
const SHIPPED: ReadonlySet<string> = new Set([
  'COMMIT',
  'LICENSE',
  'bin',
  'docker',
  'docs',
  'lib',
  'node_modules',
  'package.json',
  'packages',
  'packaging',
]);

/** Names that a refusal lists. */
const NAMES_SHOWN = 5;

/** Throws BAD_REQUEST if the directory has anything else, such as a data directory or a backup repository. */
export function checkOnlyShipped(tree: string): void {
  const others = readdirSync(tree).filter((name) => !SHIPPED.has(name));
  if (others.length === 0) return;
  if (others.includes('.git'))
    throw new HoldfastError(
      'BAD_REQUEST',
      `${tree} is a clone, which the upgrade would delete; move the containers off this host, and update it with git`,
    );
  const shown =
    others.slice(0, NAMES_SHOWN).join(', ') + (others.length > NAMES_SHOWN ? ', …' : '');
  throw new HoldfastError(
    'BAD_REQUEST',
    `an upgrade replaces all of ${tree}, and would delete what is not part of Holdfast: ${shown}; move that elsewhere first, and stop the service before you move its data directory`,
  );
}
