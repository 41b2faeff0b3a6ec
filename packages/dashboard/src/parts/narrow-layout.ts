/** Tables change their layout with the window's width, but not under an open dialog: a cell that moves is mounted anew, and would lose it. */
import { useMediaQuery } from '@mantine/hooks';
import { useEffect, useState } from 'react';
import { useWatched, Watched } from '../api/watched.ts';

const openDialogs = new Watched(0);

/** Keeps the layout of all tables as it is while `isOpen`. */
export function useFixedLayout(isOpen: boolean): void {
  useEffect(() => {
    if (!isOpen) return undefined;
    openDialogs.set(openDialogs.value + 1);
    return () => openDialogs.set(openDialogs.value - 1);
  }, [isOpen]);
}

/** Whether wide columns get a line of their own. */
export function useNarrowLayout(): boolean {
  const isNarrow = useMediaQuery('(width < 62em)', false, { getInitialValueInEffect: false });
  const isFixed = useWatched(openDialogs, (count) => count > 0);
  const [layout, setLayout] = useState(isNarrow);
  if (layout !== isNarrow && !isFixed) setLayout(isNarrow);
  return layout;
}
