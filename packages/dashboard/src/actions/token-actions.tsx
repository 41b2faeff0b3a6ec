/** Making and revoking join tokens, and ending sessions. */
import { NativeSelect, SimpleGrid, Text, TextInput } from '@mantine/core';
import { Plus } from 'lucide-react';
import { useState } from 'react';
import { api, ask, type Shapes } from '../api/client.ts';
import { useLive } from '../api/live.ts';
import { CommandLine } from '../parts/marks.tsx';
import { holdfast } from '../parts/texts.ts';
import { Action, ActionForm } from './action.tsx';

const ROLES = {
  node: 'store data. Such a host gets the key of the cluster, and may do everything',
  client: 'use all volumes, without storing data',
} as const;

/** What a new host runs to join with a token. */
export function JoinCommand({ token }: { token: string }) {
  const status = useLive('/v1/status').data;
  const peer = status?.nodes.find(({ number }) => number === status.answeredBy);
  return (
    <>
      <Text size="sm">Run this on the new host. The token is shown only this once.</Text>
      <CommandLine>
        {holdfast('join', token, '--peer', peer?.grpcAddress ?? 'HOST:PORT')}
      </CommandLine>
    </>
  );
}

/** `holdfast token create` */
export function CreateToken({ label }: { label: string }) {
  return (
    <Action label={label} title={label} icon={Plus} look="primary">
      <CreateForm />
    </Action>
  );
}

function CreateForm() {
  const [role, setRole] = useState<keyof typeof ROLES>('node');
  const [expires, setExpires] = useState('24h');
  const [rights, setRights] = useState('');
  const volumes = role === 'client' ? rights.split(/[\s,]+/).filter((grant) => grant !== '') : [];
  const isRestricted = volumes.length > 0;
  const restriction = isRestricted ? [`--volumes=${volumes.join()}`] : [];
  return (
    <ActionForm
      verb="Make the token"
      effect={`Whoever has the token can add hosts that ${isRestricted ? 'use these volumes, and see no others' : ROLES[role]}.`}
      command={holdfast(
        'token',
        'create',
        `--role=${role}`,
        `--expires=${expires}`,
        ...restriction,
      )}
      run={async () => {
        const body = { role, expires, ...(isRestricted && { volumes }) };
        const { token } = await ask(api.POST('/v1/tokens', { body }));
        return <JoinCommand token={token} />;
      }}
    >
      <SimpleGrid cols={2}>
        <NativeSelect
          label="Role"
          data={Object.keys(ROLES)}
          value={role}
          onChange={(event) => setRole(event.currentTarget.value as typeof role)}
        />
        <NativeSelect
          label="Expires after"
          data={['1h', '24h', '7d', 'never']}
          value={expires}
          onChange={(event) => setExpires(event.currentTarget.value)}
        />
      </SimpleGrid>
      {role === 'client' && (
        <TextInput
          label="Volumes"
          description="Names or patterns, each with read, write or manage. Leave it empty for all volumes."
          placeholder="shop-*:write, assets:read"
          value={rights}
          onChange={(event) => setRights(event.currentTarget.value)}
        />
      )}
    </ActionForm>
  );
}

/** `holdfast token revoke` */
export function RevokeToken({ token: { id, volumes } }: { token: Shapes['Token'] }) {
  return (
    <Action label="Revoke" title={`Revoke token ${id}`} look="row">
      <ActionForm
        verb="Revoke"
        isHarmful
        effect={`Nobody can join with this token any more. Hosts that have joined with it ${volumes === undefined ? 'stay' : 'are cut off within seconds, and lose what they have not synced'}.`}
        command={holdfast('token', 'revoke', id)}
        run={async () => {
          await ask(api.DELETE('/v1/tokens/{id}', { params: { path: { id } } }));
          return `Token ${id} is revoked.`;
        }}
      />
    </Action>
  );
}

/** `holdfast client rm` */
export function RemoveClient({ name }: { name: string }) {
  return (
    <Action label="Remove" title={`Remove client ${name}`} look="row">
      <ActionForm
        verb="Remove"
        isHarmful
        effect={`${name} is cut off within seconds, and loses what it has not synced. It can join again while its token is valid.`}
        command={holdfast('client', 'rm', name)}
        run={async () => {
          await ask(api.DELETE('/v1/clients/{name}', { params: { path: { name } } }));
          return `Client ${name} is removed.`;
        }}
      />
    </Action>
  );
}

/** `holdfast ui revoke` */
export function RevokeSession({ session: { name, serial } }: { session: Shapes['Session'] }) {
  return (
    <Action label="Revoke" title={`Revoke the session of ${name}`} look="row">
      <ActionForm
        verb="Revoke"
        isHarmful
        effect={`${name} is signed out on all hosts within seconds, and needs a new link to come back.`}
        command={holdfast('ui', 'revoke', serial)}
        run={async () => {
          await ask(api.DELETE('/v1/certificates/{serial}', { params: { path: { serial } } }));
          return `The session of ${name} is revoked.`;
        }}
      />
    </Action>
  );
}
