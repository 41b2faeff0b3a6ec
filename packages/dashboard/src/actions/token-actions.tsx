/** Making and revoking join tokens, links and sessions. */
import { SimpleGrid, Text } from '@mantine/core';
import { Plus, UserPlus } from 'lucide-react';
import { useState } from 'react';
import { api, ask, type Shapes } from '../api/client.ts';
import { useThisHost } from '../api/live.ts';
import { CommandLine } from '../parts/marks.tsx';
import { holdfast } from '../parts/texts.ts';
import { Action, ActionForm, Choice, Field } from './action.tsx';

const ROLES = {
  node: 'store data. Such a host gets the key of the cluster, and may do everything',
  client: 'use all volumes, without storing data',
} as const;

/** What a new host runs to join with a token. */
export function JoinCommand({ token, role }: { token: string; role: string }) {
  const peer = useThisHost();
  return (
    <>
      <Text size="sm">Run this on the new host. The token is shown only this once.</Text>
      <CommandLine>
        {holdfast('join', token, '--peer', peer?.grpcAddress, role === 'client' && '--role=client')}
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
  const [label, setLabel] = useState('');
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
        label !== '' && `--label=${label}`,
      )}
      run={async () => {
        const body = {
          role,
          expires,
          ...(isRestricted && { volumes }),
          ...(label !== '' && { label }),
        };
        const { token } = await ask(api.POST('/v1/tokens', { body }));
        return <JoinCommand token={token} role={role} />;
      }}
    >
      <Field label="Label" placeholder="whom or what it is for" value={label} set={setLabel} />
      <SimpleGrid cols={2}>
        <Choice label="Role" data={['node', 'client']} value={role} set={setRole} />
        <Choice
          label="Expires after"
          data={['1h', '24h', '7d', 'never']}
          value={expires}
          set={setExpires}
        />
      </SimpleGrid>
      {role === 'client' && (
        <Field
          label="Volumes"
          description="Names or patterns, each with read, write or manage. Leave it empty for all volumes."
          placeholder="shop-*:write, assets:read"
          value={rights}
          set={setRights}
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

/** Hours of a viewer's session, by the text for `--expires`. */
const VIEWER_HOURS = { '1h': 1, '12h': 12, '7d': 7 * 24, '30d': 30 * 24 } as const;
type ViewerLife = keyof typeof VIEWER_HOURS;

/** `holdfast ui --role viewer` */
export function InviteViewer() {
  return (
    <Action label="Invite a viewer" title="Invite a viewer" icon={UserPlus}>
      <InviteForm />
    </Action>
  );
}

function InviteForm() {
  const [name, setName] = useState('');
  const [life, setLife] = useState<ViewerLife>('12h');
  return (
    <ActionForm
      verb="Make the link"
      missing={name === '' && 'Give the viewer a name.'}
      effect="Whoever opens the link first is signed in as a viewer, who can only look, and sees no files or tokens."
      command={holdfast('ui', '--role=viewer', `--name=${name}`, `--expires=${life}`)}
      run={async () => {
        const body = { name, lifeMs: VIEWER_HOURS[life] * 3_600_000 };
        const { code } = await ask(api.POST('/ui/links', { body }));
        // This address, since the server does not know that of a proxy.
        return (
          <>
            <Text size="sm">
              Send this link. It works once, within five minutes, and is not shown again.
            </Text>
            <CommandLine>{new URL(`#code=${code}`, location.href).href}</CommandLine>
          </>
        );
      }}
    >
      <SimpleGrid cols={2}>
        <Field label="Name" value={name} set={setName} />
        <Choice
          label="Signed in for"
          data={Object.keys(VIEWER_HOURS) as ViewerLife[]}
          value={life}
          set={setLife}
        />
      </SimpleGrid>
    </ActionForm>
  );
}

/** `holdfast ui revoke` */
export function RevokeSession({
  session: { name, serial, isUnused },
}: {
  session: Shapes['SignIn'];
}) {
  const what = `${isUnused ? 'link' : 'session'} of ${name}`;
  return (
    <Action label="Revoke" title={`Revoke the ${what}`} look="row">
      <ActionForm
        verb="Revoke"
        isHarmful
        effect={
          isUnused
            ? 'Nobody can sign in with this link any more.'
            : `${name} is signed out on all hosts within seconds, and needs a new link to come back.`
        }
        command={holdfast('ui', 'revoke', serial)}
        run={async () => {
          await ask(api.DELETE('/v1/certificates/{serial}', { params: { path: { serial } } }));
          return `The ${what} is revoked.`;
        }}
      />
    </Action>
  );
}
