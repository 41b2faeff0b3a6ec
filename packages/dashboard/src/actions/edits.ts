import { useState } from 'react';

/**
 * The fields of a form that changes settings. One that the user has not touched follows `present`, and is not among `edited`.
 * A form sends only those, or it would undo what somebody else has set meanwhile.
 */
export function useEdits<Key extends string>(present: Readonly<Record<Key, string>>) {
  const [edited, setEdited] = useState<Partial<Record<Key, string>>>({});
  const values: Readonly<Record<Key, string>> = { ...present, ...edited };
  return {
    values,
    edited,
    missing: Object.keys(edited).length === 0 && 'Change a value first.',
    field: (key: Key) => ({
      value: values[key],
      set: (value: string) => setEdited({ ...edited, [key]: value }),
    }),
  };
}

/** A field's text, or '' for the word that commands have for an empty value. */
export function unless(word: 'none' | 'all', text: string): string {
  return text.trim().toLowerCase() === word ? '' : text.trim();
}
