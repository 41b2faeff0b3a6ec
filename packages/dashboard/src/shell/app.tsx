/** Chooses between the sign-in and the pages. */
import { Center, Group, Stack, Text, Title } from '@mantine/core';
import { Compass } from 'lucide-react';
import { Component, type ReactNode, useEffect } from 'react';
import { Route, Switch, useLocation } from 'wouter';
import { Dialog } from '../actions/dialog.tsx';
import { queries } from '../api/client.ts';
import { followLive } from '../api/live.ts';
import { session } from '../api/session.ts';
import { useWatched } from '../api/watched.ts';
import { FilesPage } from '../pages/files.tsx';
import { GroupPage } from '../pages/group.tsx';
import { VolumePage } from '../pages/volume.tsx';
import { Empty, Page, Problem } from '../parts/layout.tsx';
import { CommandLine } from '../parts/marks.tsx';
import { Frame } from './frame.tsx';
import logo from './logo.svg';
import { SECTIONS } from './sections.ts';

/** The whole dashboard. */
export function App() {
  const { signedIn, problem } = useWatched(session, (state) => state);
  return signedIn === undefined ? <SignIn problem={problem} /> : <Pages key={signedIn.key} />;
}

function Pages() {
  const [location] = useLocation();
  useEffect(followLive, []);
  // The next user of this browser may have fewer rights.
  useEffect(() => () => queries.clear(), []);
  return (
    <Frame>
      <Guard key={location}>
        <Switch>
          {SECTIONS.map(({ path, page }) => (
            <Route key={path} path={path} component={page} />
          ))}
          <Route path="/volumes/:name">{({ name }) => <VolumePage name={name} />}</Route>
          <Route path="/volumes/groups/:name">
            {({ name }) => <GroupPage name={decodeURIComponent(name)} />}
          </Route>
          <Route path="/volumes/:name/snapshots/:snapshot">
            {(place) => (
              <FilesPage name={place.name} snapshot={decodeURIComponent(place.snapshot)} />
            )}
          </Route>
          <Route>
            <Page title="Not found">
              <Empty icon={Compass} title="There is no such page" />
            </Page>
          </Route>
        </Switch>
      </Guard>
      <Dialog />
    </Frame>
  );
}

/** Keeps a page that throws from taking the others with it. React has no hook for this. */
class Guard extends Component<{ children: ReactNode }, { error?: Error }> {
  override state: { error?: Error } = {};

  static getDerivedStateFromError(error: Error) {
    return { error };
  }

  override render() {
    const { error } = this.state;
    if (error === undefined) return this.props.children;
    return <Problem>{`this page cannot be shown (${error.message}); load it again`}</Problem>;
  }
}

function SignIn({ problem }: { problem: string | undefined }) {
  return (
    <Center component="main" mih="100dvh" p="md">
      <Stack className="panel" p="xl" w={460}>
        <Group gap="sm">
          <img src={logo} alt="" width={36} height={36} />
          <Title order={1} fz={22}>
            Sign in to Holdfast
          </Title>
        </Group>
        {problem !== undefined && <Problem>{problem}</Problem>}
        <Text size="sm">Run this as root on the host, and open the link that it prints.</Text>
        <CommandLine>holdfast ui</CommandLine>
        <Text size="sm" c="dimmed">
          For somebody who should only look:
        </Text>
        <CommandLine>holdfast ui --role viewer</CommandLine>
      </Stack>
    </Center>
  );
}
