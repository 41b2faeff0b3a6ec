/** Every change goes through one dialog, which first shows its effect and the command that does the same. */
import {
  Button,
  Checkbox,
  Group,
  Modal,
  NativeSelect,
  Stack,
  Text,
  TextInput,
} from '@mantine/core';
import type { LucideIcon } from 'lucide-react';
import { createContext, type ReactNode, use, useEffect, useRef, useState } from 'react';
import { queries } from '../api/client.ts';
import { useIsStale } from '../api/live.ts';
import { useIsAdmin } from '../api/session.ts';
import { Watched } from '../api/watched.ts';
import { Problem } from '../parts/layout.tsx';
import { CommandLine } from '../parts/marks.tsx';
import { useOpenDialog } from '../parts/under-dialog.ts';

/** What the last action has done, or why it has failed after its dialog had gone. The shell shows it. */
export const notice = new Watched<
  { readonly text: string; readonly isFailure?: boolean } | undefined
>(undefined);

/** `lock` keeps the dialog open, since closing it would look as if it stopped the action. */
const Dialog = createContext({ title: '', close: () => {}, lock: (_isLocked: boolean) => {} });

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
  const [isLocked, lock] = useState(false);
  const isStale = useIsStale();
  useOpenDialog(isOpen);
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
      <Modal
        opened={isOpen}
        onClose={() => isLocked || close()}
        closeButtonProps={{ disabled: isLocked, 'aria-label': 'Close' }}
        size="lg"
        title={<b className="file-name">{title}</b>}
      >
        <Dialog value={{ title, close, lock }}>{children}</Dialog>
      </Modal>
    </>
  );
}

interface ActionFormProps {
  /** What will happen, in whole sentences. */
  effect: ReactNode;
  /** Shown once the form is ready, so it needs no placeholders. */
  command: string;
  /** What to know when running the command. */
  commandNote?: string;
  /** The text of the button that does it. */
  verb: string;
  /** Does it. A text is announced when the dialog closes, and anything else is shown in the dialog. */
  run: (signal: AbortSignal) => Promise<ReactNode>;
  /** The signal stops the work, so the user is offered that. */
  canStop?: boolean;
  isReady?: boolean;
  /** Why it cannot be done now, and what to do first. */
  obstacle?: string | false | undefined;
  isHarmful?: boolean;
  /** What the user has to type first, when it cannot be undone. */
  confirmWith?: string;
  /** The fields. */
  children?: ReactNode;
}

/** Runs an action once at a time. A failure is never lost: without the dialog, it becomes a notice. */
function useRun(run: ActionFormProps['run']) {
  const { title, close, lock } = use(Dialog);
  const [state, setState] = useState<{ isRunning?: boolean; failure?: string; shown?: ReactNode }>(
    {},
  );
  // Not in the state, since the second click of a double click can come before that has changed.
  const running = useRef<AbortController>(undefined);
  const isShown = useRef(true);
  useEffect(() => {
    isShown.current = true;
    return () => {
      isShown.current = false;
    };
  }, []);
  const start = async (): Promise<void> => {
    if (running.current !== undefined) return;
    running.current = new AbortController();
    const { signal } = running.current;
    setState({ isRunning: true });
    lock(true);
    try {
      const result = await run(signal);
      if (typeof result !== 'string') return setState({ shown: result });
      notice.set({ text: result });
      close();
    } catch (error) {
      const failure = signal.aborted
        ? 'Stopped. Nothing has changed, unless it was just ending.'
        : (error as Error).message;
      running.current = undefined;
      setState({ failure });
      if (!isShown.current) notice.set({ text: `${title}: ${failure}`, isFailure: true });
    } finally {
      lock(false);
      void queries.invalidateQueries(); // Each query shows its own error.
    }
  };
  return { ...state, start, stop: () => running.current?.abort(), close };
}

function Caption({ children }: { children: string }) {
  return (
    <Text size="xs" c="dimmed" fw={550} mb={4}>
      {children}
    </Text>
  );
}

/** The content of an {@link Action}'s dialog. */
export function ActionForm(props: ActionFormProps) {
  const { effect, command, commandNote, verb, canStop, obstacle, isHarmful, confirmWith } = props;
  const [typed, setTyped] = useState('');
  const { isRunning = false, failure, shown, start, stop, close } = useRun(props.run);
  if (shown !== undefined) return <Stack>{shown}</Stack>;
  const isReady = (props.isReady ?? true) && !obstacle;
  const mayRun = isReady && (confirmWith === undefined || typed === confirmWith);
  const problem = failure ?? obstacle;
  return (
    <form
      onSubmit={(event) => {
        event.preventDefault();
        if (mayRun) void start(); // It never rejects.
      }}
    >
      <Stack>
        {props.children}
        <div>
          <Caption>What will happen</Caption>
          <Text size="sm" className="text">
            {effect}
          </Text>
        </div>
        {isReady && (
          <div>
            <Caption>The same as a command</Caption>
            <CommandLine>{command}</CommandLine>
            <Text size="xs" c="dimmed" mt={4}>
              {commandNote}
            </Text>
          </div>
        )}
        {isReady && confirmWith !== undefined && (
          <Field
            label={`This cannot be undone. Type ${confirmWith} to confirm`}
            value={typed}
            set={setTyped}
          />
        )}
        {problem && <Problem>{problem}</Problem>}
        <Group justify="flex-end" gap="xs">
          <Button
            variant="default"
            disabled={isRunning && !canStop}
            onClick={isRunning ? stop : close}
          >
            {isRunning && canStop ? 'Stop' : 'Cancel'}
          </Button>
          <Button
            type="submit"
            color={isHarmful ? 'red' : undefined}
            disabled={!mayRun}
            loading={isRunning}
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
  description?: string;
  type?: 'password';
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

interface ChoiceProps<Value> {
  label: string;
  data: readonly (Value | { value: Value; label: string })[];
  value: Value;
  set: (value: Value) => void;
}

/** One of several values in a form. */
export function Choice<Value extends string>({ set, data, ...rest }: ChoiceProps<Value>) {
  return (
    <NativeSelect
      {...rest}
      data={[...data]}
      onChange={(event) => set(event.currentTarget.value as Value)}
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
