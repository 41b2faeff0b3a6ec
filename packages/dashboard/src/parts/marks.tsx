/** The small things that all pages use to show a state, a share or a time. */
import { durationText } from '@holdfast/protocol/texts';
import { ActionIcon, CopyButton, Group, Text } from '@mantine/core';
import { Check, Copy, type LucideIcon } from 'lucide-react';
import { Fragment, type ReactNode, useEffect, useState } from 'react';
import { Link } from 'wouter';
import { clusterNow } from '../api/clock.ts';
import { momentText } from './texts.ts';

/** What a colour means. A word or an icon always says the same. */
export type Tone = 'ok' | 'warning' | 'error' | 'neutral' | 'accent';

/** A state in a word or two. */
export function Pill({ tone, children }: { tone: Tone; children: ReactNode }) {
  return (
    <span className="pill" data-tone={tone}>
      {children}
    </span>
  );
}

/** An icon on a tinted disc. */
export function Halo({
  icon: Icon,
  tone,
  size = 32,
}: {
  icon: LucideIcon;
  tone: Tone;
  size?: number;
}) {
  return (
    <span className="halo" data-tone={tone} style={{ width: size, height: size }}>
      <Icon size={size / 2} />
    </span>
  );
}

/** A share from 0 to 1, beside a text that says it too. Without a tone, it warns as it fills. */
export function Bar({ share, tone }: { share: number; tone?: Tone }) {
  const byShare = share >= 0.95 ? 'error' : share >= 0.85 ? 'warning' : 'accent';
  return (
    <div className="bar" data-tone={tone ?? byShare} aria-hidden>
      {share > 0 && <div style={{ width: `${100 * Math.min(1, share)}%` }} />}
    </div>
  );
}

/** The present by the cluster's clock, in steps of so many milliseconds. */
export function useNow(stepMs: number): number {
  const [, setTicks] = useState(0);
  useEffect(() => {
    const timer = setInterval(() => setTicks((ticks) => ticks + 1), stepMs);
    return () => clearInterval(timer);
  }, [stepMs]);
  return clusterNow();
}

/** How long ago a moment was, or how soon it comes. */
export function Ago({ at }: { at: string | number }) {
  const agoMs = useNow(10_000) - new Date(at).getTime();
  const span = durationText(Math.abs(agoMs));
  const text = Math.abs(agoMs) < 10_000 ? 'just now' : agoMs < 0 ? `in ${span}` : `${span} ago`;
  return (
    <time
      dateTime={new Date(at).toISOString()}
      title={momentText(at)}
      style={{ whiteSpace: 'nowrap' }}
    >
      {text}
    </time>
  );
}

/** Text of less weight. */
export function Muted({ children }: { children: ReactNode }) {
  return (
    <Text span inherit c="dimmed" fw={400}>
      {children}
    </Text>
  );
}

/** A message of the cluster as a sentence, with the commands in it set off. */
export function Sentence({ children: text }: { children: string }) {
  // The name of a host or a volume keeps its case.
  const begun = /^[a-z]+[ :,]/.test(text) ? text.charAt(0).toUpperCase() + text.slice(1) : text;
  const parts = (/[.?]$/.test(begun) ? begun : `${begun}.`).split(
    /'((?:holdfast|docker|journalctl) [^']*)'/,
  );
  return (
    <span className="text">
      {parts.map((part, index) => (
        // biome-ignore lint/suspicious/noArrayIndexKey: the parts of a text have nothing but their place
        <Fragment key={index}>
          {index % 2 === 1 ? <code className="inline-command">{part}</code> : part}
        </Fragment>
      ))}
    </span>
  );
}

/** A line for the shell, with a button that copies it. */
export function CommandLine({ children: line }: { children: string }) {
  return (
    <Group wrap="nowrap" gap="xs" py={6} pl="sm" pr={6} bg="var(--sunken)" bdrs="md">
      <code className="command">{line}</code>
      <CopyButton value={line}>
        {({ copied, copy }) => (
          <ActionIcon
            variant="subtle"
            color="gray"
            onClick={copy}
            aria-label={copied ? 'Copied' : 'Copy'}
          >
            {copied ? <Check size={15} /> : <Copy size={15} />}
          </ActionIcon>
        )}
      </CopyButton>
    </Group>
  );
}

/** The address of a volume's page. */
export function volumePage(name: string): string {
  return `/volumes/${encodeURIComponent(name)}`;
}

/** A volume's name, which leads to its page. */
export function VolumeLink({ name }: { name: string }) {
  return (
    <Link className="link" href={volumePage(name)}>
      {name}
    </Link>
  );
}
