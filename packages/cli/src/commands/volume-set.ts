import { POLICY_KEYS, type PolicyKey, policyField, valueText } from '@holdfast/protocol';
import type { Command } from 'commander';
import { contextOf } from '../context.ts';
import { tellOfErasure } from '../erasure-lines.ts';
import { parseSettings } from '../policy-options.ts';
import { tellOfTooFewPeers } from '../too-few-peers.ts';
import { changePolicy } from '../volume-schedules.ts';

/** `holdfast volume set` */
export function addVolumeSet(volume: Command): void {
  volume
    .command('set <name> <setting...>')
    .description(
      'change how a volume is kept, while it is in use: one or several of OPTION=VALUE, such as size=20G access=single',
    )
    .allowUnknownOption() // --size is then refused as a setting, with the way to write one
    .addHelpText('after', settingsHelp)
    .action(async (name: string, settings: string[], _options: unknown, command: Command) => {
      const { admin, output } = contextOf(command);
      const asked = parseSettings(settings);
      const changed = await changePolicy(admin, name, asked);
      output.result(changed, () =>
        (Object.keys(asked) as PolicyKey[]).map(
          (key) =>
            `${name}: ${policyField(key).option} is ${valueText(key, changed.policy[key])} now`,
        ),
      );
      if (changed.policy.type === 'block' && asked.quotaBytes !== undefined)
        output.progress(
          "its file system grows within seconds where it is attached, or else at the next attach; 'holdfast events' tells",
        );
      await tellOfTooFewPeers({ admin, output }, asked);
      await tellOfErasure({ admin, output }, asked, changed.policy);
    });
}

function settingsHelp(): string {
  const lines = POLICY_KEYS.map(policyField)
    .filter(({ fixed }) => fixed === undefined)
    .map(({ option, help, none }) => {
      const off = none === undefined ? '' : `; or ${none}`;
      return `  ${option.padEnd(20)}${help}${off}`;
    });
  return ['', 'Settings:', ...lines].join('\n');
}
