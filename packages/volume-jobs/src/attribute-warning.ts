import type { AttributeProblem } from '@holdfast/file-tree';

/** Tells of attributes that could not be set as warnings about their entries. */
export function attributeWarning(
  onWarning: (path: string, text: string) => void,
): AttributeProblem {
  return (entry, what, error) => {
    const why = error instanceof Error ? error.message : String(error);
    onWarning(entry, `${what} could not be set: ${why}`);
  };
}
