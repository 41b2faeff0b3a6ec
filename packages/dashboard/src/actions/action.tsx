/** Every change goes through one dialog, which first shows its effect and the command that does the same. */
import { Button, Checkbox, Group, Modal, Stack, Text, TextInput } from '@mantine/core';
import { useMutation } from '@tanstack/react-query';
import type { LucideIcon } from 'lucide-react';
import { createContext, type ReactNode, use, useState } from 'react';
import { queries } from '../api/client.ts';
import { useIsStale } from '../api/live.ts';
import { useIsAdmin } from '../api/session.ts';
import { Watched } from '../api/watched.ts';
import { Problem } from '../parts/layout.tsx';
import { CommandLine } from '../parts/marks.tsx';

/** What the last action has done. The shell shows it for a while. */
export const notice = new Watched<{ readonly text: string } | undefined>(undefined);

const CloseDialog = createContext(() => {});

interface ActionProps {
  label: string;
  /** Of the dialog. It also names the button for screen readers, so it begins with the label. */
  title: string;
  icon?: LucideIcon;
  look?: 'primary' | 'plain' | 'row';
  /** An {@link ActionForm}. It exists only while the dialog is open, so its fields begin anew each time. */
  children: ReactNode;
}

/** A button that opens a dialog. Viewers do not see it. */
export function Action({ label, title, icon: Icon, look = 'plain', children }: ActionProps) {
  const [isOpen, setOpen] = useState(false);
  const isStale = useIsStale();
  if (!useIsAdmin()) return null;
  const close = (): void => setOpen(false);
  return (
    <>
      <Button
        variant={look === 'primary' ? 'filled' : 'default'}
        size={look === 'row' ? 'compact-xs' : 'sm'}
        h={look === 'row' ? 26 : undefined}
        leftSection={Icon && <Icon size={16} />}
        aria-label={title}
        disabled={isStale}
        onClick={() => setOpen(true)}
      >
        {label}
      </Button>
      <Modal opened={isOpen} onClose={close} size="lg" title={<b className="file-name">{title}</b>}>
        <CloseDialog value={close}>{children}</CloseDialog>
      </Modal>
    </>
  );
}

interface ActionFormProps {
  /** What will happen, in whole sentences. */
  effect: ReactNode;
  command: string;
  /** The text of the button that does it. */
  verb: string;
  /** Does it. A text is announced when the dialog closes, and anything else is shown in the dialog. */
  run: () => Promise<ReactNode>;
  isReady?: boolean;
  isHarmful?: boolean;
  /** What the user has to type first, when it cannot be undone. */
  confirmWith?: string;
  /** The fields. */
  children?: ReactNode;
}

/** The content of an {@link Action}'s dialog. */
export function ActionForm(props: ActionFormProps) {
  const { effect, command, verb, run, isReady = true, isHarmful, confirmWith, children } = props;
  const close = use(CloseDialog);
  const [typed, setTyped] = useState('');
  const { mutate, isPending, error, data } = useMutation({
    mutationFn: run,
    onSuccess: (result) => {
      void queries.invalidateQueries(); // Each query shows its own error.
      if (typeof result !== 'string') return;
      notice.set({ text: result });
      close();
    },
  });
  if (data !== undefined && typeof data !== 'string') return <Stack>{data}</Stack>;
  const mayRun = isReady && (confirmWith === undefined || typed === confirmWith);
  return (
    <form
      onSubmit={(event) => {
        event.preventDefault();
        if (mayRun && !isPending) mutate();
      }}
    >
      <Stack>
        {children}
        <div>
          <Text size="xs" c="dimmed" fw={550} mb={4}>
            What will happen
          </Text>
          <Text size="sm" className="text">
            {effect}
          </Text>
        </div>
        <div>
          <Text size="xs" c="dimmed" fw={550} mb={4}>
            The same as a command
          </Text>
          <CommandLine>{command}</CommandLine>
        </div>
        {confirmWith !== undefined && (
          <Field
            label={`This cannot be undone. Type ${confirmWith} to confirm`}
            value={typed}
            set={setTyped}
          />
        )}
        {error && <Problem>{error.message}</Problem>}
        <Group justify="flex-end" gap="xs">
          <Button variant="default" onClick={close}>
            Cancel
          </Button>
          <Button
            type="submit"
            color={isHarmful ? 'red' : undefined}
            disabled={!mayRun}
            loading={isPending}
          >
            {verb}
          </Button>
        </Group>
      </Stack>
    </form>
  );
}

interface FieldProps {
  label: string;
  value: string;
  set: (value: string) => void;
  placeholder?: string;
  error?: string | false;
}

/** A line of text in a form. The first one of a dialog gets the focus. */
export function Field({ set, ...rest }: FieldProps) {
  return (
    <TextInput
      {...rest}
      data-autofocus
      autoComplete="off"
      autoCapitalize="none"
      spellCheck={false}
      onChange={(event) => set(event.currentTarget.value)}
    />
  );
}

/** A choice of yes or no in a form. */
export function Tick({
  label,
  value,
  set,
}: {
  label: ReactNode;
  value: boolean;
  set: (value: boolean) => void;
}) {
  return (
    <Checkbox
      label={label}
      checked={value}
      onChange={(event) => set(event.currentTarget.checked)}
    />
  );
}
