/** What an event is. */
import { z } from 'zod';
import { HISTORY_LIMITS } from '../limits.ts';

/** Control characters could drive the terminal that shows a text, and others turn its direction around. */
const UNPRINTABLE = /[\p{Cc}\p{Bidi_Control}]+/gu;

/** A line of at most so many characters, without anything that a terminal would obey. */
export function printable(text: string, lengthMax: number = HISTORY_LIMITS.textMax): string {
  const line = text.replaceAll(UNPRINTABLE, ' ');
  return line.length > lengthMax ? `${line.slice(0, lengthMax - 1)}…` : line;
}

/** A schema of foreign text, which it makes {@link printable}. */
export function printableText(lengthMax: number): z.ZodString {
  return z
    .string()
    .max(lengthMax)
    .overwrite((text) => printable(text, lengthMax));
}

/** Characters of a name in an event. */
export const NAME_MAX = 600;

/** An event as its host reports it. */
export const REPORTED_EVENT = z.object({
  id: printableText(400).describe('stays the same when the event repeats'),
  at: z.iso.datetime({ precision: 3 }).describe('when it happened last, ISO 8601'),
  firstAt: z.iso.datetime({ precision: 3 }).optional().describe('of one that has repeated'),
  count: z.int().min(1).describe('times that it happened within ten minutes'),
  kind: z
    .string()
    .regex(/^[a-z.-]{1,64}$/)
    .describe('for programs, such as volume.created, host.down or backup.failed'),
  level: z.enum(['info', 'warning', 'error']),
  text: printableText(HISTORY_LIMITS.textMax).describe('a sentence for people; may change'),
  fix: printableText(HISTORY_LIMITS.textMax).optional().describe('what to do next'),
  host: printableText(NAME_MAX).optional().describe('the host that it is about'),
  volume: printableText(NAME_MAX).optional().describe('the volume that it is about'),
  by: printableText(NAME_MAX).optional().describe('who did it'),
  topic: printableText(NAME_MAX)
    .optional()
    .describe('shared by the events that begin and end one state'),
});

/** An event as it is kept and answered. */
export const CLUSTER_EVENT = REPORTED_EVENT.extend({
  reportedBy: printableText(NAME_MAX).describe('the host that has reported it'),
});

/** See {@link REPORTED_EVENT}. */
export type ReportedEvent = z.infer<typeof REPORTED_EVENT>;

/** See {@link CLUSTER_EVENT}. */
export type ClusterEvent = z.infer<typeof CLUSTER_EVENT>;

/** Something that has just happened. */
export type NewEvent = Omit<ReportedEvent, 'id' | 'at' | 'firstAt' | 'count'>;

/** Begins a text with a capital letter, and ends it with a full stop. */
export function sentence(text: string): string {
  return `${text.charAt(0).toUpperCase()}${text.slice(1)}${/[.!?]$/.test(text) ? '' : '.'}`;
}
