/**
 * The first click of a double click may put something else under the pointer: the veil of a dialog, or the row of another
 * directory. Nobody has aimed at that, so it does not get the second click.
 */
export function dropStrayClicks(): void {
  let aimedAt: Element | undefined;
  let isStray = false;
  const check = (event: MouseEvent): void => {
    const { type, target, detail: count } = event;
    if (type === 'mousedown' && target instanceof Element) {
      const control = target.closest('a, button, label') ?? target;
      if (count === 1) aimedAt = control;
      isStray = control !== aimedAt;
    }
    if (count < 2 || !isStray) return;
    event.preventDefault();
    event.stopPropagation();
  };
  for (const type of ['mousedown', 'click'] as const) addEventListener(type, check, true);
}
