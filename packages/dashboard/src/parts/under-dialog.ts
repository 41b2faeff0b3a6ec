/** A dialog belongs to the row that has its button, and would vanish with it. So what moves or removes rows waits while one is open. */
import { useEffect, useRef } from 'react';
import { useWatched, Watched } from '../api/watched.ts';

const openDialogs = new Watched(0);

/** Counts a dialog while `isOpen`. */
export function useOpenDialog(isOpen: boolean): void {
  useEffect(() => {
    if (!isOpen) return undefined;
    openDialogs.set(openDialogs.value + 1);
    return () => openDialogs.set(openDialogs.value - 1);
  }, [isOpen]);
}

/** The value, or under an open dialog the one from before it was opened. */
export function useHeldUnderDialog<Value>(value: Value): Value {
  const isHeld = useWatched(openDialogs, (count) => count > 0);
  const held = useRef(value);
  useEffect(() => {
    if (!isHeld) held.current = value;
  });
  return isHeld ? held.current : value;
}
