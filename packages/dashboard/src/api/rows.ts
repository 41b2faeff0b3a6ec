/** Puts a document together from the rows of the stream; the server's `changed-rows.ts` cuts it up. */

/** The rows by key: FIELD, or FIELD/NAME for an item of the list in that field. */
export type StreamRows = ReadonlyMap<string, unknown>;

/** The rows after a message. */
export function withChanges(
  before: StreamRows,
  { set, removed }: { readonly set: object; readonly removed: readonly string[] },
): StreamRows {
  const rows = new Map([...before, ...Object.entries(set)]);
  for (const key of removed) rows.delete(key);
  return rows;
}

/** The document. The items of its lists are in the order in which they first came. */
export function documentOf(rows: StreamRows): object {
  const fields = new Map([...rows].filter(([key]) => !key.includes('/')));
  const lists = new Map<string, unknown[]>();
  for (const [key, item] of rows) {
    const [field = '', name] = key.split('/', 2);
    if (name === undefined) continue;
    if (!lists.has(field)) lists.set(field, []);
    lists.get(field)?.push(item);
  }
  return Object.fromEntries([...fields, ...lists]);
}
