/** The one dialog. It belongs to the shell, so it stays when the row with its button moves or goes. */
import { Modal } from '@mantine/core';
import { createContext, type ReactNode, useEffect, useId } from 'react';
import { useLocation } from 'wouter';
import { useWatched, Watched } from '../api/watched.ts';

interface DialogState {
  /** Grows with each opening. */
  readonly number: number;
  readonly opener: string;
  readonly title: string;
  readonly content: ReactNode;
  readonly isOpen: boolean;
  readonly isLocked: boolean;
}

const dialog = new Watched<DialogState>({
  number: 0,
  opener: '',
  title: '',
  content: null,
  isOpen: false,
  isLocked: false,
});

/** For the content. `lock` keeps the dialog open, since closing it would look as if it stopped the action. */
export const DialogControls = createContext({
  title: '',
  close: () => {},
  lock: (_isLocked: boolean) => {},
});

/** What opens the dialog with this content. The content follows its opener for as long as that is shown with this title. */
export function useDialog(title: string, content: ReactNode): () => void {
  const opener = `${useId()} ${title}`;
  useEffect(() => {
    const shown = dialog.value;
    if (shown.isOpen && shown.opener === opener) dialog.set({ ...shown, content });
  }, [opener, content]);
  return () => {
    const number = dialog.value.number + 1;
    dialog.set({ number, opener, title, content, isOpen: true, isLocked: false });
  };
}

/** Closes the dialog when the calling component goes, or `subject` becomes another. */
export function useDialogEndsWith(subject: string | number): void {
  // biome-ignore lint/correctness/useExhaustiveDependencies: the change of the subject is the event
  useEffect(() => () => dialog.set({ ...dialog.value, isOpen: false }), [subject]);
}

/** Shows it. */
export function Dialog() {
  const { number, title, content, isOpen, isLocked } = useWatched(dialog, (state) => state);
  useDialogEndsWith(useLocation()[0]);
  // An action may end long after its dialog, when another one is open.
  const change = (to: Partial<DialogState>): void => {
    if (dialog.value.number === number) dialog.set({ ...dialog.value, ...to });
  };
  const close = (): void => change({ isOpen: false });
  const lock = (is: boolean): void => change({ isLocked: is });
  return (
    <Modal
      opened={isOpen}
      onClose={() => isLocked || close()}
      closeButtonProps={{ disabled: isLocked, 'aria-label': 'Close' }}
      size="lg"
      title={<b className="file-name">{title}</b>}
    >
      <DialogControls key={number} value={{ title, close, lock }}>
        {content}
      </DialogControls>
    </Modal>
  );
}
