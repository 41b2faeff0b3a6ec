/** Becoming a mirror's standby, and drilling there. */
import { Link2 } from 'lucide-react';
import { useState } from 'react';
import { api, ask, type Shapes } from '../api/client.ts';
import { useLive } from '../api/live.ts';
import { volumesNow } from '../api/looks.ts';
import { holdfast, momentText } from '../parts/texts.ts';
import { Action, ActionForm, Field } from './action.tsx';

type Mirror = Shapes['Mirror'];

/** `holdfast mirror join` */
export function JoinMirror() {
  return (
    <Action label="Join mirror" title="Join mirror" icon={Link2}>
      <JoinForm />
    </Action>
  );
}

function joinedText({ name, role }: Mirror): string {
  return `This cluster is the ${role} of ${name}.`;
}

function JoinForm() {
  const [token, setToken] = useState('');
  const [peers, setPeers] = useState('');
  // A token must never be taken for a host's name, which is sent to name servers.
  const orPasted = (set: (text: string) => void) => (text: string) => {
    const [found] = /HFTKN-\S+/.exec(text) ?? [];
    const [, named] = /--peer[\s=]+'?([^\s']+)/.exec(text) ?? [];
    if (found === undefined) set(text);
    else setToken(found);
    if (found !== undefined && named !== undefined) setPeers(named);
  };
  const addresses = peers.split(/[\s,]+/).filter((one) => one !== '');
  return (
    <ActionForm
      verb="Join"
      missing={
        (token === '' && 'Paste the token.') ||
        (addresses.length === 0 && 'Name a peer of the primary.')
      }
      effect="This cluster becomes the standby: it fetches the mirror's volumes, and keeps them read-only under the same names. Each cluster must reach the first two ports of the other's peers."
      command={holdfast('mirror', 'join', token, '--peer', addresses.join())}
      run={async ({ ifUnanswered }) => {
        const list = async () => (await ask(api.GET('/v1/mirrors'))).mirrors;
        const before = await list();
        // Nothing shows that a standby has joined a mirror again.
        if (before.every(({ role }) => role === 'primary'))
          ifUnanswered(async () => {
            const added = (await list()).find(
              ({ name, role }) => role === 'standby' && before.every((one) => one.name !== name),
            );
            return added && joinedText(added);
          });
        const { mirror } = await ask(api.POST('/ui/mirrors', { body: { token, addresses } }));
        return joinedText(mirror);
      }}
    >
      <Field
        label="Token"
        description="The primary shows it when the mirror is created. You can paste the whole command."
        value={token}
        set={orPasted(setToken)}
      />
      <Field
        label="Peers of the primary"
        placeholder="such as host1:7400, host2:7400"
        value={peers}
        set={orPasted(setPeers)}
      />
    </ActionForm>
  );
}

/** `holdfast mirror drill` */
export function DrillMirror({ mirror }: { mirror: Mirror }) {
  return (
    <Action label="Drill" title={`Drill ${mirror.name}`} look="row">
      <DrillForm mirror={mirror} />
    </Action>
  );
}

function DrillForm({ mirror: { name, volumes, lagMs } }: { mirror: Mirror }) {
  const [suffix, setSuffix] = useState('-drill');
  const clones = volumes.map(({ volume }) => `${volume}${suffix}`);
  const known = useLive('/v1/volumes').data?.volumes;
  // As it was at first: the drill's own clones appear while it runs.
  const [existing] = useState(known?.map((one) => one.name) ?? []);
  const taken = clones.find((clone) => existing.includes(clone));
  const at = volumes[0]?.syncedAt;
  const state = at === undefined ? '' : ` Just now that is the state of ${momentText(at)}.`;
  const done = `Ready for the drill: ${clones.join(', ')}. Remove them afterwards.`;
  return (
    <ActionForm
      verb="Make the clones"
      obstacle={lagMs === undefined && `mirror '${name}' has no whole copy yet`}
      missing={taken !== undefined && 'Choose another suffix, or remove that volume.'}
      effect={`You get clones of the last whole round: ${clones.join(', ')}.${state} Start your application on the clones. They can be written, and the mirror goes on.`}
      command={holdfast('mirror', 'drill', name, suffix !== '-drill' && `--suffix=${suffix}`)}
      run={async ({ ifUnanswered }) => {
        const before = new Set((await volumesNow()).map(({ number }) => number));
        ifUnanswered(async () => {
          const made = (await volumesNow()).filter(
            (one) => one.state === 'ready' && !before.has(one.number) && clones.includes(one.name),
          );
          return made.length === clones.length && done;
        });
        const request = { params: { path: { name } }, body: { suffix } };
        await ask(api.POST('/v1/mirrors/{name}/drill', request));
        return done;
      }}
    >
      <Field
        label="Suffix of the names"
        value={suffix}
        set={setSuffix}
        error={taken !== undefined && `There is a volume ${taken} already.`}
      />
    </ActionForm>
  );
}
