/** The options of commands that say how a volume is kept. */
import {
  HoldfastError,
  POLICY_KEYS,
  type PolicyKey,
  policyField,
  type VolumePolicy,
} from '@holdfast/protocol';
import { parseOption, parseOptions } from '@holdfast/volume-options';
import { type Command, Option } from 'commander';

/** Adds an option for each field of the policy. */
export function addPolicyOptions(command: Command): void {
  for (const key of POLICY_KEYS)
    command.addOption(policyOption(key, `${policyField(key).help}${defaultText(key)}`));
}

/** The option of one field; `help` is what it means for the command at hand. */
export function policyOption(key: PolicyKey, help: string): Option {
  const { option, value } = policyField(key);
  return new Option(`--${option} <${value}>`, help).argParser((text) =>
    parseOption(key, text, `--${option}`),
  );
}

/** What words of the form OPTION=VALUE ask for. BAD_REQUEST for any other word. */
export function parseSettings(settings: readonly string[]): Partial<VolumePolicy> {
  return parseOptions(settings.map(nameAndValue));
}

function nameAndValue(setting: string): [string, string] {
  const [, name, value] = /^(?!-)([^=]+)=(.*)$/s.exec(setting) ?? [];
  if (name !== undefined && value !== undefined) return [name, value];
  throw new HoldfastError('BAD_REQUEST', `'${setting}': give OPTION=VALUE, such as size=20G`);
}

/** What the options of a command ask for, and its `settings` of the form OPTION=VALUE. BAD_REQUEST for one that is in both. */
export function policyAsked(
  options: object,
  settings: readonly string[] = [],
): Partial<VolumePolicy> {
  const given = new Map(Object.entries(options));
  const fields = POLICY_KEYS.map((key) => [key, given.get(policyOption(key, '').attributeName())]);
  const flagged = Object.fromEntries(fields.filter(([, value]) => value !== undefined));
  const set = parseSettings(settings);
  const twice = POLICY_KEYS.find((key) => key in flagged && key in set);
  if (twice === undefined) return { ...flagged, ...set };
  const { option } = policyField(twice);
  throw new HoldfastError('BAD_REQUEST', `--${option} and ${option}= mean the same: give one`);
}

function defaultText(key: PolicyKey): string {
  const { absent, none, usually, withSchedule, default: value, kind } = policyField(key);
  const text = kind === 'mode' ? `0${value?.toString(8)}` : ((value || absent || none) ?? value);
  const shown = usually ?? withSchedule ?? text;
  if (shown === undefined) return '';
  const off = none === undefined || none === shown ? '' : `; or '${none}'`;
  return `${off} (default ${shown})`;
}
