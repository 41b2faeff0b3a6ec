/** What stands around every page: the header, the navigation, and the notices. */
import {
  ActionIcon,
  Affix,
  AppShell,
  Box,
  Burger,
  Button,
  Group,
  Notification,
  Stack,
  Text,
  useComputedColorScheme,
  useMantineColorScheme,
} from '@mantine/core';
import { useMediaQuery } from '@mantine/hooks';
import { LogOut, Moon, Sun } from 'lucide-react';
import { type ReactNode, useEffect, useRef, useState } from 'react';
import { Link, useLocation } from 'wouter';
import { useIsStale, useLive, useThisHost } from '../api/live.ts';
import { notice } from '../api/notice.ts';
import { session } from '../api/session.ts';
import { signOut } from '../api/sign-in.ts';
import { useWatched } from '../api/watched.ts';
import { useHealth } from '../parts/health.ts';
import { Pill, Sentence } from '../parts/marks.tsx';
import { useOtherHosts } from '../parts/other-hosts.tsx';
import logo from './logo.svg';
import { SECTIONS } from './sections.ts';
import { StaleBanner } from './stale-banner.tsx';

/** Milliseconds for which a notice of success stays. */
const NOTICE_MS = 8_000;

/** Turns the page in it grey while its state is out of date. */
export function Frame({ children }: { children: ReactNode }) {
  const [location] = useLocation();
  const [isMenuOpen, setMenuOpen] = useState(false);
  const isWide = useMediaQuery('(min-width: 48em)', true, { getInitialValueInEffect: false });
  const isStale = useIsStale();
  useOtherHosts(); // They are noted while the peer still answers.
  const page = useRef<HTMLDivElement>(null);
  // biome-ignore lint/correctness/useExhaustiveDependencies: each new page begins at its top
  useEffect(() => {
    scrollTo(0, 0);
  }, [location]);
  return (
    <AppShell
      header={{ height: 56 }}
      navbar={{ width: 208, breakpoint: 'sm', collapsed: { mobile: !isMenuOpen } }}
      padding={{ base: 'sm', sm: 'lg' }}
      style={{ '--app-shell-border-color': 'var(--line)' }}
    >
      <AppShell.Header>
        <Group h="100%" px="md" gap="sm" wrap="nowrap">
          <Button className="skip-link" size="xs" onClick={() => page.current?.focus()}>
            Skip to the page
          </Button>
          <Burger
            opened={isMenuOpen}
            onClick={() => setMenuOpen(!isMenuOpen)}
            hiddenFrom="sm"
            size="sm"
            aria-label="Menu"
            aria-expanded={isMenuOpen}
          />
          <Header />
        </Group>
      </AppShell.Header>
      <AppShell.Navbar p="sm" inert={!isWide && !isMenuOpen}>
        <Stack gap={2} flex={1}>
          {SECTIONS.map(({ path, label, icon: Icon }) => (
            <Link
              key={path}
              href={path}
              className="nav-link"
              onClick={() => setMenuOpen(false)}
              aria-current={path === `/${location.split('/')[1]}` ? 'page' : undefined}
            >
              <Icon size={17} /> {label}
            </Link>
          ))}
        </Stack>
        <User />
      </AppShell.Navbar>
      <AppShell.Main>
        <div className="page" ref={page} tabIndex={-1}>
          {isStale && <StaleBanner />}
          <div data-stale={isStale}>{children}</div>
        </div>
        <Notice />
      </AppShell.Main>
    </AppShell>
  );
}

function Header() {
  const status = useLive('/v1/status').data;
  const host = useThisHost();
  const { word, tone } = useHealth();
  const { setColorScheme } = useMantineColorScheme();
  const other = useComputedColorScheme() === 'dark' ? 'light' : 'dark';
  return (
    <>
      <Group gap={10} w={{ sm: 188 }} wrap="nowrap">
        <img src={logo} alt="" width={28} height={28} />
        <Text fw={700} fz={17} lts={-0.2}>
          Holdfast
        </Text>
      </Group>
      <Text size="sm" c="dimmed" visibleFrom="sm" truncate>
        {host && `Cluster “${status?.clusterName}”, seen from ${host.name}`}
      </Text>
      <Box ml="auto" role="status">
        <Pill tone={tone}>{word}</Pill>
      </Box>
      <ActionIcon
        variant="default"
        size="lg"
        aria-label={`Use the ${other} theme`}
        onClick={() => setColorScheme(other)}
      >
        {other === 'dark' ? <Moon size={16} /> : <Sun size={16} />}
      </ActionIcon>
    </>
  );
}

function User() {
  const user = useWatched(session, ({ signedIn }) => signedIn);
  return (
    <Group wrap="nowrap" justify="space-between" pl="sm" gap="xs">
      <Box miw={0}>
        <Text size="sm" fw={570} truncate>
          {user?.name}
        </Text>
        <Text size="xs" c="dimmed">
          {user?.role === 'admin' ? 'Admin' : 'Viewer, can only look'}
        </Text>
      </Box>
      <ActionIcon variant="default" size="lg" aria-label="Sign out" onClick={() => void signOut()}>
        <LogOut size={16} />
      </ActionIcon>
    </Group>
  );
}

function Notice() {
  const shown = useWatched(notice, (value) => value);
  useEffect(() => {
    if (shown === undefined || shown.isFailure) return undefined;
    const timer = setTimeout(() => notice.set(undefined), NOTICE_MS);
    return () => clearTimeout(timer);
  }, [shown]);
  if (shown === undefined) return null;
  return (
    <Affix position={{ bottom: 16, right: 16 }} maw="min(28rem, 90vw)" withinPortal={false}>
      <Notification
        withBorder
        color={shown.isFailure ? 'red' : 'green'}
        onClose={() => notice.set(undefined)}
        closeButtonProps={{ 'aria-label': 'Dismiss' }}
      >
        <Text size="sm" c="var(--mantine-color-text)" className="text">
          {shown.isFailure ? <Sentence>{shown.text}</Sentence> : shown.text}
        </Text>
      </Notification>
    </Affix>
  );
}
