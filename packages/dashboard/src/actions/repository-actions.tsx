/** Adding and removing the repositories of backups, and scheduling their upkeep. */
import { SimpleGrid } from '@mantine/core';
import { Plus } from 'lucide-react';
import { useState } from 'react';
import { useDefaultSchedules } from '../api/backups.ts';
import { api, ask, type Shapes } from '../api/client.ts';
import { useLive, useThisHost } from '../api/live.ts';
import { holdfast } from '../parts/texts.ts';
import { Action, ActionForm, Choice, Field, Tick } from './action.tsx';
import { unless, useEdits } from './edits.ts';
import { CRON_HINT } from './schedule-fields.tsx';

/** For each kind of store: how its place begins, the labels of its credentials, and its one option. */
const STORES = {
  S3: {
    prefix: 's3:',
    example: 's3:https://s3.example.com/bucket/holdfast',
    credentials: { AWS_ACCESS_KEY_ID: 'Access key id', AWS_SECRET_ACCESS_KEY: 'Secret access key' },
    option: { field: 'region', flag: '--s3-region', label: 'Region' },
  },
  Azure: {
    prefix: 'azure:',
    example: 'azure:container:/holdfast',
    credentials: { AZURE_ACCOUNT_NAME: 'Account name', AZURE_ACCOUNT_KEY: 'Account key' },
    option: { field: 'endpoint', flag: '--azure-endpoint', label: 'Endpoint' },
  },
  Directory: { prefix: '/', example: '/mnt/nas/holdfast', credentials: {}, option: undefined },
} as const;

type StoreKind = keyof typeof STORES;

/** `holdfast backup repo add` */
export function AddRepository() {
  return (
    <Action label="Add repository" title="Add repository" icon={Plus} look="primary">
      <AddForm />
    </Action>
  );
}

/** The fields that say where a repository is, with their part of the request and of the command. */
function useStore(host: string) {
  const [kind, setKind] = useState<StoreKind>('S3');
  const [texts, setTexts] = useState<Readonly<Record<string, string>>>({});
  const [isShared, setShared] = useState(false);
  const { prefix, example, credentials, option } = STORES[kind];
  const textOf = (key: string): string => texts[key]?.trim() ?? '';
  const field = (key: string) => ({
    value: texts[key] ?? '',
    set: (text: string) => setTexts({ ...texts, [key]: text }),
  });
  const labels = Object.entries<string>(credentials);
  const given = labels
    .map(([key]) => [key, textOf(key)] as const)
    .filter(([, text]) => text !== '');
  const place = textOf('place');
  const hosts = kind === 'Directory' && !isShared ? [host] : [];
  const value = option === undefined ? '' : textOf(option.field);
  const fields = (
    <>
      <Choice label="Store" data={Object.keys(STORES) as StoreKind[]} value={kind} set={setKind} />
      <Field
        label="Place"
        placeholder={example}
        {...field('place')}
        error={!prefix.startsWith(place.slice(0, prefix.length)) && `Write it like ${example}`}
      />
      {option === undefined ? (
        <Tick
          label={`All hosts see this directory, not only ${host}`}
          value={isShared}
          set={setShared}
        />
      ) : (
        <SimpleGrid cols={{ base: 1, xs: 3 }}>
          {labels.map(([key, label], index) => (
            <Field
              key={key}
              label={label}
              placeholder="each host's own"
              type={index === 0 ? undefined : 'password'}
              {...field(key)}
              error={given.length === 1 && textOf(key) === '' && 'Give both or neither.'}
            />
          ))}
          <Field label={option.label} placeholder="optional" {...field(option.field)} />
        </SimpleGrid>
      )}
    </>
  );
  return {
    fields,
    missing: (!place.startsWith(prefix) || given.length === 1) && 'Say how to reach the store.',
    body: {
      place,
      hosts,
      credentials: Object.fromEntries(given),
      ...(option && value !== '' && { [option.field]: value }),
    },
    flags: [
      `--repo=${place}`,
      `--on=${hosts[0] ?? 'all'}`,
      value !== '' && `${option?.flag}=${value}`,
      given.length > 0 && '--credentials-file=/dev/stdin',
    ],
    reads:
      given.length > 0
        ? `the lines ${given.map(([key]) => `${key}=…`).join(' and ')}, and then the password`
        : 'the password',
  };
}

function AddForm() {
  const store = useStore(useThisHost()?.name ?? '');
  const [name, setName] = useState('');
  const [password, setPassword] = useState('');
  const [again, setAgain] = useState('');
  const [init, setInit] = useState(true);
  const passwordMissing =
    password === '' ? 'Give a password.' : password !== again && 'Type the same password again.';
  return (
    <ActionForm
      verb="Add"
      missing={(name === '' && 'Give the repository a name.') || store.missing || passwordMissing}
      effect="The repository is opened to check the password, which the cluster then keeps. Keep the password somewhere else too: if the cluster is lost, nothing can be restored without it."
      command={holdfast(
        'backup',
        'repo',
        'add',
        name,
        ...store.flags,
        '--password-file=/dev/stdin',
        init && '--init',
      )}
      commandNote={`It reads ${store.reads} from the terminal. Ctrl-D ends an input.`}
      run={async () => {
        await ask(api.POST('/ui/repositories', { body: { ...store.body, name, password, init } }));
        return `Repository ${name} is added. Now give volumes a schedule.`;
      }}
    >
      <Field label="Name" placeholder="such as offsite" value={name} set={setName} />
      {store.fields}
      <SimpleGrid cols={{ base: 1, xs: 2 }}>
        <Field label="Password" type="password" value={password} set={setPassword} />
        <Field
          label="Password again"
          type="password"
          value={again}
          set={setAgain}
          error={!password.startsWith(again) && 'The two differ.'}
        />
      </SimpleGrid>
      <Tick label="Make the repository if there is none" value={init} set={setInit} />
    </ActionForm>
  );
}

/** `holdfast backup repo schedule` and `holdfast backup repo rm` */
export function RepositoryActions({ repository }: { repository: Shapes['Repository'] }) {
  const { name } = repository;
  const byDefault = useDefaultSchedules().data?.find((one) => one.repository === name);
  const volume = useLive('/v1/volumes').data?.volumes.find(
    ({ policy }) => policy.backupRepository === name,
  );
  const inUseBy = byDefault?.pattern ?? volume?.name;
  return (
    <>
      <Action label="Prune and verify" title={`Prune and verify ${name}`} look="row">
        <UpkeepForm repository={repository} />
      </Action>
      <Action label="Remove" title={`Remove repository ${name}`} look="row">
        <ActionForm
          verb="Remove"
          isHarmful
          confirmWith={name}
          obstacle={
            inUseBy !== undefined &&
            `the schedule of ${inUseBy} uses this repository; end it first, or give it another`
          }
          effect="The cluster forgets the repository and its password, and removes the snapshots that it kept for the next backups there. The backups stay, but only somebody who has the password can read them."
          command={holdfast('backup', 'repo', 'rm', name)}
          run={async () => {
            await ask(api.DELETE('/v1/repositories/{name}', { params: { path: { name } } }));
            return `Repository ${name} is removed.`;
          }}
        />
      </Action>
    </>
  );
}

function UpkeepForm({ repository }: { repository: Shapes['Repository'] }) {
  const { name } = repository;
  const { edited, missing, field } = useEdits({
    prune: repository.pruneSchedule ?? '',
    verify: repository.verifySchedule ?? '',
  });
  const [pruneSchedule, verifySchedule] = [edited.prune, edited.verify].map(
    (text) => text && unless('none', text),
  );
  return (
    <ActionForm
      verb="Schedule"
      missing={missing}
      effect="A prune frees the space of backups that are no longer kept. A verification looks for damage."
      command={holdfast(
        'backup',
        'repo',
        'schedule',
        name,
        pruneSchedule !== undefined && `--prune=${pruneSchedule || 'none'}`,
        verifySchedule !== undefined && `--verify=${verifySchedule || 'none'}`,
      )}
      run={async () => {
        const request = { params: { path: { name } }, body: { pruneSchedule, verifySchedule } };
        await ask(api.PATCH('/v1/repositories/{name}', request));
        return `The schedules of ${name} are set.`;
      }}
    >
      <Field label="When to prune" description={CRON_HINT} {...field('prune')} />
      <Field label="When to verify" {...field('verify')} />
    </ActionForm>
  );
}
