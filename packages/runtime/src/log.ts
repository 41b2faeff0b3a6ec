/** The interface through which the parts of a peer log. */

/** Fields of one event; `event` is its name. */
export type EventFields = { readonly event: string } & Readonly<Record<string, unknown>>;

/** What parts log with. error: a promise is endangered; warn: repaired by itself; info: an operator would ask; debug: the rest. */
export interface Log {
  debug(fields: EventFields): void;
  info(fields: EventFields): void;
  warn(fields: EventFields): void;
  error(fields: EventFields): void;
}
