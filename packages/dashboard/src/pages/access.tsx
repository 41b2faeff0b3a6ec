/** Who may join the cluster, and who is signed in. */
import { Box, Group } from '@mantine/core';
import { useQuery } from '@tanstack/react-query';
import { KeyRound, Laptop, Lock, UserRound } from 'lucide-react';
import {
  CreateToken,
  InviteViewer,
  RemoveClient,
  RevokeSession,
  RevokeToken,
} from '../actions/token-actions.tsx';
import { api, ask, type Shapes } from '../api/client.ts';
import { clusterNow } from '../api/clock.ts';
import { session, useIsAdmin } from '../api/session.ts';
import { DataTable, type TableColumn } from '../parts/data-table.tsx';
import { Empty, Loaded, Page, Panel } from '../parts/layout.tsx';
import { Ago, Muted, Pill, Sentence } from '../parts/marks.tsx';
import { OtherHosts } from '../parts/other-hosts.tsx';

/** People keep this page open while a host joins, or a colleague signs in. */
const REFRESH_MS = 5_000;

function stateOf({ revoked, expiresAt }: Shapes['Token']): string {
  if (revoked) return 'revoked';
  return expiresAt !== '' && Date.parse(expiresAt) <= clusterNow() ? 'expired' : 'valid';
}

function Rights({ volumes }: { volumes: readonly string[] | undefined }) {
  return volumes === undefined ? <Muted>all</Muted> : <code>{volumes.join(', ')}</code>;
}

const TOKENS: TableColumn<Shapes['Token']>[] = [
  {
    title: 'Token',
    cell: ({ id, label }) => (
      <>
        <code>{id}</code> <span className="text">{label}</span>
      </>
    ),
  },
  { title: 'Role', cell: ({ role }) => role },
  { title: 'Volumes', isWide: true, cell: ({ volumes }) => <Rights volumes={volumes} /> },
  {
    title: 'State',
    from: 'sm',
    cell: (token) => (
      <Pill tone={stateOf(token) === 'valid' ? 'ok' : 'neutral'}>{stateOf(token)}</Pill>
    ),
  },
  {
    title: 'Created',
    from: 'sm',
    sortBy: ({ createdAt }) => Date.parse(createdAt),
    cell: ({ createdAt }) => <Ago at={createdAt} />,
  },
  {
    title: 'Expires',
    from: 'sm',
    cell: ({ expiresAt }) => (expiresAt === '' ? 'never' : <Ago at={expiresAt} />),
  },
  {
    title: '',
    cell: (token) =>
      // Revoking a restricted token cuts off its hosts, also after it has expired.
      stateOf(token) === 'valid' || (token.volumes !== undefined && !token.revoked) ? (
        <RevokeToken token={token} />
      ) : (
        <Box hiddenFrom="sm">
          <Muted>{stateOf(token)}</Muted>
        </Box>
      ),
  },
];

const CLIENTS: TableColumn<Shapes['Client']>[] = [
  { title: 'Name', sortBy: ({ name }) => name, cell: ({ name }) => name },
  { title: 'Volumes', cell: ({ volumes }) => <Rights volumes={volumes} /> },
  { title: 'Token', from: 'sm', cell: ({ token }) => <code>{token}</code> },
  { title: 'Joined', from: 'sm', cell: ({ joinedAt }) => <Ago at={joinedAt} /> },
  { title: '', cell: ({ name }) => <RemoveClient name={name} /> },
];

function Clients() {
  const clients = useQuery({
    queryKey: ['clients'],
    queryFn: () => ask(api.GET('/v1/clients')),
    refetchInterval: REFRESH_MS,
  });
  return (
    <Panel title="Clients" isFlush>
      <Loaded of={clients} isFlush>
        {(answer) => (
          <DataTable
            label="Clients"
            rows={answer.clients}
            keyOf={({ name }) => name}
            columns={CLIENTS}
            sortedBy="Name"
            empty={<Empty icon={Laptop} title="No host has joined as a client" />}
          />
        )}
      </Loaded>
    </Panel>
  );
}

const SESSIONS: TableColumn<Shapes['SignIn']>[] = [
  {
    title: 'Name',
    cell: ({ name, serial, isUnused }) => (
      <>
        {name} {serial === session.value.signedIn?.serial && <Muted>(you)</Muted>}
        {isUnused && <Muted>(unused link)</Muted>}
      </>
    ),
  },
  { title: 'Role', cell: ({ role }) => role },
  {
    title: 'Since',
    from: 'sm',
    sortBy: ({ createdAt }) => Date.parse(createdAt),
    cell: ({ createdAt }) => <Ago at={createdAt} />,
  },
  { title: 'Expires', from: 'sm', cell: ({ expiresAt }) => <Ago at={expiresAt} /> },
  { title: '', cell: (one) => <RevokeSession session={one} /> },
];

function Sessions() {
  const sessions = useQuery({
    queryKey: ['sessions'],
    queryFn: () => ask(api.GET('/ui/sessions')),
    refetchInterval: REFRESH_MS,
  });
  return (
    <Panel
      title="Sessions that began on this host"
      isFlush
      aside={
        <Group gap="xs">
          <OtherHosts />
        </Group>
      }
    >
      <Loaded of={sessions} isFlush>
        {(answer) => (
          <DataTable
            label="Sessions"
            rows={answer.sessions}
            keyOf={({ serial }) => serial}
            columns={SESSIONS}
            sortedBy="Since"
            empty={<Empty icon={UserRound} title="Nobody has signed in here" />}
          />
        )}
      </Loaded>
    </Panel>
  );
}

/** The page of tokens and sessions. A viewer sees neither. */
export function AccessPage() {
  const enabled = useIsAdmin();
  const tokens = useQuery({
    queryKey: ['tokens'],
    queryFn: () => ask(api.GET('/v1/tokens')),
    refetchInterval: REFRESH_MS,
    enabled,
  });
  return (
    <Page
      title="Access"
      lead="Hosts join with a token, and people sign in with a link."
      actions={
        <>
          <InviteViewer />
          <CreateToken label="Create token" />
        </>
      }
    >
      {enabled ? (
        <>
          <Panel title="Join tokens" isFlush>
            <Loaded of={tokens} isFlush>
              {(answer) => (
                <DataTable
                  label="Join tokens"
                  rows={answer.tokens}
                  keyOf={({ id }) => id}
                  columns={TOKENS}
                  sortedBy="Created"
                  empty={<Empty icon={KeyRound} title="No tokens" />}
                />
              )}
            </Loaded>
          </Panel>
          <Clients />
          <Sessions />
        </>
      ) : (
        <div className="panel">
          <Empty icon={Lock} title="Only admins see tokens and sessions">
            <Sentence>{"run 'holdfast ui' on a host to sign in as one"}</Sentence>
          </Empty>
        </div>
      )}
    </Page>
  );
}
