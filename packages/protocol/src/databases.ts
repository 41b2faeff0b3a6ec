/** Databases that the volume driver recognizes: two servers that open one on two hosts destroy it. */

/** Their names, for people. */
export const DATABASES = ['PostgreSQL', 'MySQL', 'MySQL or MariaDB', 'Redis or Valkey'] as const;

/** One of {@link DATABASES}. */
export type Database = (typeof DATABASES)[number];

/** What people are told of a volume that has a database, and that many hosts may use. */
export function databaseAdvice(volume: string, database: Database): string {
  return `${database} keeps its data here, and two hosts could open it at once: run 'holdfast volume set ${volume} access=single'`;
}
