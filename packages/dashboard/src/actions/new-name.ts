import { useState } from 'react';
import { useLive } from '../api/live.ts';

/**
 * The name of a volume that a form is to make, with the properties of its field. The cluster answers success when that volume
 * exists already, and the user would then take one that has data for a new one.
 */
export function useNewName(first: string) {
  const [name, set] = useState(first);
  const isTaken = useLive('/v1/volumes').data?.volumes.some((one) => one.name === name) === true;
  const field = { value: name, set, error: isTaken && 'There is a volume of this name.' };
  const missing = name === '' ? 'Give the volume a name.' : isTaken && 'Choose another name.';
  return { name, missing, field };
}
