/** Points from what people expect of other tools to the way it is written here. */

/** Each pattern is for 'COMMAND: COMPLAINT'. */
const HINTS: readonly (readonly [RegExp, string])[] = [
  [
    /^holdfast (volume|snapshot): unknown command 'clone'/,
    "a clone is made from a snapshot: 'holdfast snapshot create VOLUME@NAME', then 'holdfast volume create NEW --from VOLUME@NAME'",
  ],
  [
    /^holdfast snapshot: unknown command '(restore|revert)'/,
    "'holdfast snapshot rollback VOLUME@NAME' puts the whole volume back, 'holdfast snapshot cp' copies files out",
  ],
  [
    /^holdfast volume create: unknown option '(-o|--opt)/,
    "write size=1G here for Docker's -o size=1G",
  ],
  [
    /^holdfast snapshot (create|rm|rollback): too many arguments/,
    'name one snapshot as VOLUME@NAME, such as photos@monday or db,uploads@monday',
  ],
];

/** Commander's complaint about a command such as 'holdfast volume', and the right way if one is known. */
export function withHint(command: string, complaint: string): string {
  const hint = HINTS.find(([pattern]) => pattern.test(`${command}: ${complaint}`))?.[1];
  return hint === undefined ? complaint : `${complaint}; ${hint}`;
}
