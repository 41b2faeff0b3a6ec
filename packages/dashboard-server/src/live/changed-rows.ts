/** Cuts a JSON document into rows, and finds those that have changed. */

/** The rows of a document as JSON, by key: FIELD for a field, and FIELD/NAME for an item of a list whose items have names. */
export type DocumentRows = ReadonlyMap<string, string>;

/** What turns one version of a document into the next. */
export interface RowChanges {
  readonly set: Readonly<Record<string, unknown>>;
  readonly removed: readonly string[];
}

/** A list that is cut up leaves an empty one under its field, so that it is there when it has no items. */
export function rowsOf(document: object): DocumentRows {
  const rows = new Map<string, string>();
  for (const [field, value] of Object.entries(document)) {
    const names = Array.isArray(value) ? value.map(nameOf) : [undefined];
    const isNamed = !names.includes(undefined) && new Set(names).size === names.length;
    rows.set(field, JSON.stringify(isNamed ? [] : value));
    if (!isNamed) continue;
    for (const [index, name] of names.entries())
      rows.set(`${field}/${name}`, JSON.stringify((value as unknown[])[index]));
  }
  return rows;
}

function nameOf(item: unknown): string | undefined {
  const { name, volume } = (item ?? {}) as { name?: unknown; volume?: unknown };
  return [name, volume].find((value) => typeof value === 'string');
}

/** The rows that are new or different, and the keys of those that are gone. */
export function changedRows(before: DocumentRows, after: DocumentRows): RowChanges {
  const changed = [...after].filter(([key, json]) => before.get(key) !== json);
  return {
    set: Object.fromEntries(changed.map(([key, json]) => [key, JSON.parse(json)])),
    removed: [...before.keys()].filter((key) => !after.has(key)),
  };
}
