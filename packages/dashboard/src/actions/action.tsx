/** Every change goes through one dialog, which first shows its effect and the command that does the same. */
import { Button, Checkbox, Group, NativeSelect, Stack, Text, TextInput } from '@mantine/core';
import type { LucideIcon } from 'lucide-react';
import { type ReactNode, useId, useState } from 'react';
import { useIsStale } from '../api/live.ts';
import { useIsAdmin } from '../api/session.ts';
import { Problem } from '../parts/layout.tsx';
import { CommandLine } from '../parts/marks.tsx';
import { useDialog } from './dialog.tsx';
import { type Run, useRun } from './run.ts';

interface ActionProps {
  label: string;
  /** Of the dialog. It also names the button for screen readers, so it begins with the label. */
  title: string;
  icon?: LucideIcon;
  look?: 'primary' | 'plain' | 'row';
  /** An {@link ActionForm}. It exists only while the dialog is open, so its fields start over each time. */
  children: ReactNode;
}

/** A button that opens a dialog. Viewers do not see it. */
export function Action({ label, title, icon: Icon, look = 'plain', children }: ActionProps) {
  const open = useDialog(title, children);
  const isStale = useIsStale();
  if (!useIsAdmin()) return null;
  return (
    <Button
      variant={look === 'primary' ? 'filled' : 'default'}
      size={look === 'row' ? 'compact-xs' : 'sm'}
      h={look === 'row' ? 26 : undefined}
      leftSection={Icon && <Icon size={16} />}
      aria-label={title}
      title={isStale ? 'Nothing can be changed while this page is out of date.' : undefined}
      disabled={isStale}
      onClick={open}
    >
      {label}
    </Button>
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
  run: Run;
  /** The signal stops the work, so the user is offered that. */
  canStop?: boolean;
  /** What the user has to fill in or correct first, as a sentence. It stands beside the disabled button. */
  missing?: string | false | undefined;
  /** Why it cannot be done now, and what to do first. */
  obstacle?: string | false | undefined;
  isHarmful?: boolean;
  /** What the user has to type first, when it cannot be undone. */
  confirmWith?: string;
  /** The fields. */
  children?: ReactNode;
}

function Caption({ children }: { children: string }) {
  return (
    <Text size="xs" c="dimmed" fw={550} mb={4}>
      {children}
    </Text>
  );
}

function Effect({ children }: { children: ReactNode }) {
  return (
    <div>
      <Caption>What will happen</Caption>
      <Text size="sm" className="text">
        {children}
      </Text>
    </div>
  );
}

/** The content of an {@link Action}'s dialog. */
export function ActionForm(props: ActionFormProps) {
  const { effect, command, commandNote, verb, canStop, obstacle, isHarmful, confirmWith } = props;
  const [typed, setTyped] = useState('');
  const { isRunning = false, isLooking, failure, doubt, shown, ...run } = useRun(props.run);
  const reasonId = useId();
  if (shown !== undefined) return <Stack>{shown}</Stack>;
  const isReady = !props.missing && !obstacle;
  const isConfirmed = confirmWith === undefined || typed === confirmWith;
  const mayRun = isReady && isConfirmed && !isLooking;
  const missing = props.missing || (!isConfirmed && 'Type the name to confirm.');
  const problem = failure ?? obstacle;
  return (
    <form
      onSubmit={(event) => {
        event.preventDefault();
        if (mayRun) void run.start(); // It never rejects.
      }}
    >
      <Stack>
        {props.children}
        <Effect>{effect}</Effect>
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
        {doubt && <Problem tone="warning">{doubt}</Problem>}
        {problem && <Problem>{problem}</Problem>}
        <Group justify="flex-end" gap="xs">
          <Text id={reasonId} size="sm" c="dimmed" flex="1 1 10rem">
            {isRunning ? 'Waiting for the cluster…' : !obstacle && missing}
          </Text>
          <Group gap="xs" wrap="nowrap">
            <Button
              variant="default"
              disabled={isRunning && !canStop}
              onClick={isRunning ? run.stop : run.close}
            >
              {isRunning && canStop ? 'Stop' : doubt ? 'Leave' : 'Cancel'}
            </Button>
            <Button
              type="submit"
              color={isHarmful ? 'red' : undefined}
              disabled={!mayRun}
              aria-describedby={reasonId}
              loading={isRunning}
            >
              {verb}
            </Button>
          </Group>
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
  description?: string;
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
