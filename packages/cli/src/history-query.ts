/** What the commands that look into the past have in common. */

/** Help on the times of --since and --until. */
export const TIMES_HELP =
  'A time is how long ago (30m, 12h, 7d) or a date (2027-03-01, 2027-03-01T08:00). All times are in UTC.';

/** '2027-03-01 08:00:00' for a time in ISO 8601 and UTC. */
export function clockText(iso: string): string {
  return iso.slice(0, 19).replace('T', ' ');
}
