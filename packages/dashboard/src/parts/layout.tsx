/** What pages are laid out with, and what stands in for content that is missing. */
import { Box, Group, Skeleton, Stack, Text, Title } from '@mantine/core';
import { useDocumentTitle } from '@mantine/hooks';
import { CircleAlert, type LucideIcon } from 'lucide-react';
import { type ReactNode, useId } from 'react';
import { useIsStale } from '../api/live.ts';
import { Halo, Sentence, type Tone } from './marks.tsx';

interface PageProps {
  title: string;
  lead?: ReactNode;
  actions?: ReactNode;
  children: ReactNode;
}

/** A page with its heading. */
export function Page({ title, lead, actions, children }: PageProps) {
  useDocumentTitle(`${title} · Holdfast`);
  return (
    <Stack gap="md">
      <Group justify="space-between" align="flex-end" gap="sm" mb={4}>
        <Box miw={0}>
          <Title order={1} fz={24} className="text">
            {title}
          </Title>
          <Text component="div" c="dimmed" size="sm" mt={2}>
            {lead}
          </Text>
        </Box>
        {actions && <Group gap="xs">{actions}</Group>}
      </Group>
      {children}
    </Stack>
  );
}

interface PanelProps {
  title: string;
  aside?: ReactNode;
  /** The content reaches the edges, as a table does. */
  isFlush?: boolean;
  children: ReactNode;
}

/** A card with a heading. */
export function Panel({ title, aside, isFlush = false, children }: PanelProps) {
  const id = useId();
  return (
    <section className="panel" aria-labelledby={id}>
      <Group justify="space-between" gap="xs" px="md" pt="sm" pb={isFlush ? 4 : 'xs'} mih={48}>
        <Title order={2} id={id} fz={15} className="text">
          {title}
        </Title>
        {aside}
      </Group>
      {isFlush ? (
        children
      ) : (
        <Box px="md" pb="md">
          {children}
        </Box>
      )}
    </section>
  );
}

/** One figure, with what it is above it and a remark below. */
export function Figure({
  label,
  value,
  children,
}: {
  label: string;
  value: ReactNode;
  children?: ReactNode;
}) {
  return (
    <Box className="panel" p="md">
      <Text size="xs" c="dimmed" fw={550}>
        {label}
      </Text>
      <Text component="div" fz={{ base: 19, sm: 24 }} fw={650} lh={1.45}>
        {value}
      </Text>
      <Text component="div" size="xs" c="dimmed">
        {children}
      </Text>
    </Box>
  );
}

/** Names and their values, a line each. */
export function Facts({ facts }: { facts: Readonly<Record<string, ReactNode>> }) {
  return (
    <Box component="dl" className="rows" m={0}>
      {Object.entries(facts).map(([name, value]) => (
        <Group key={name} justify="space-between" wrap="nowrap" align="baseline">
          <Text component="dt" size="sm" c="dimmed" style={{ flex: 'none' }}>
            {name}
          </Text>
          <Text component="dd" size="sm" ta="right" className="text">
            {value}
          </Text>
        </Group>
      ))}
    </Box>
  );
}

/** Says that there is nothing, and what would put something there. */
export function Empty({
  icon,
  title,
  children,
}: {
  icon: LucideIcon;
  title: string;
  children?: ReactNode;
}) {
  return (
    <Stack align="center" gap={6} py="lg" px="md" ta="center">
      <Halo icon={icon} tone="neutral" size={40} />
      <Text size="sm" fw={600}>
        {title}
      </Text>
      <Text component="div" size="sm" c="dimmed" maw={480}>
        {children}
      </Text>
    </Stack>
  );
}

/** Something that went wrong, or needs care. */
export function Problem({ tone = 'error', children }: { tone?: Tone; children: string }) {
  return (
    <Group role="alert" className="tile" data-tone={tone} wrap="nowrap" gap="xs" align="flex-start">
      <CircleAlert size={18} className="toned" />
      <Sentence>{children}</Sentence>
    </Group>
  );
}

interface LoadedProps<T> {
  of: { readonly data?: T; readonly error?: Error | null };
  /** The content reaches the edges of its panel. */
  isFlush?: boolean;
  children: (data: T) => ReactNode;
}

/** Shows an answer once it is there. If a later call fails, the old answer stays below the error. */
export function Loaded<T>({ of: { data, error }, isFlush = false, children }: LoadedProps<T>) {
  const margin = isFlush ? 'md' : 0;
  // Then the banner above the page says it already.
  const isSaid = useIsStale() && data !== undefined;
  return (
    <>
      {error && !isSaid && (
        <Box p={margin} pb={data === undefined ? margin : 'sm'}>
          <Problem>
            {data === undefined ? error.message : `this may be out of date: ${error.message}`}
          </Problem>
        </Box>
      )}
      {data !== undefined && children(data)}
      {data === undefined && !error && (
        <Stack gap="sm" p={margin} role="status" aria-label="Loading" aria-busy>
          {['90%', '70%', '80%'].map((width) => (
            <Skeleton key={width} height={16} width={width} />
          ))}
        </Stack>
      )}
    </>
  );
}
