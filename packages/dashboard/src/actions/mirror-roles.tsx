/** Switching a mirror over, taking it over, and ending a split-brain. */
import { api, ask, type Shapes } from '../api/client.ts';
import { useLive } from '../api/live.ts';
import { mirrorNow } from '../api/looks.ts';
import { holdfast, momentText } from '../parts/texts.ts';
import { Action, ActionForm } from './action.tsx';

interface OfMirror {
  mirror: Shapes['Mirror'];
}

/** The change of role that is open to this cluster now, if any. */
export function RoleActions({ mirror }: OfMirror) {
  const { name, role, isSplitBrain } = mirror;
  if (isSplitBrain)
    return (
      <Action label="Resync" title={`Resync ${name}`} look="row">
        <ResyncForm mirror={mirror} />
      </Action>
    );
  if (role === 'primary')
    return (
      <Action label="Demote" title={`Demote ${name}`} look="row">
        <DemoteForm mirror={mirror} />
      </Action>
    );
  return (
    role !== 'promoting' && (
      <Action label="Promote" title={`Promote ${name}`} look="row">
        <PromoteForm mirror={mirror} />
      </Action>
    )
  );
}

/** Names the hosts whose containers would find their volumes read-only. */
function useUsersWarning({ volumes }: Shapes['Mirror']): string {
  const own = useLive('/v1/volumes').data?.volumes.filter(({ name }) =>
    volumes.some(({ volume }) => volume === name),
  );
  const hosts = [...new Set(own?.flatMap(({ attachedTo }) => attachedTo))];
  return hosts.length === 0
    ? ''
    : ` Containers on ${hosts.join(', ')} use the volumes; stop them first, or their writes fail.`;
}

function DemoteForm({ mirror }: OfMirror) {
  const { name, lagMs } = mirror;
  const done = `The volumes of ${name} are read-only here. The other cluster takes over when it has everything.`;
  return (
    <ActionForm
      verb="Demote"
      isHarmful
      obstacle={lagMs === undefined && 'no standby has a whole copy yet, so none could take over'}
      effect={`The volumes become read-only here. The standby fetches the rest and becomes the primary, and this cluster its standby. Nothing is lost.${useUsersWarning(mirror)}`}
      command={holdfast('mirror', 'demote', name)}
      run={async ({ ifUnanswered }) => {
        ifUnanswered(async () => {
          const role = (await mirrorNow(name))?.role;
          return (role === 'demoted' || role === 'standby') && done;
        });
        await ask(api.POST('/v1/mirrors/{name}/demote', { params: { path: { name } } }));
        return done;
      }}
    />
  );
}

function promotionEffect({ role, volumes }: Shapes['Mirror']): string {
  if (role === 'demoted')
    return 'This takes the demotion back, and the volumes can be written here again. If the other cluster has taken over meanwhile, both are primaries until you resync one.';
  const [at] = volumes.flatMap(({ syncedAt }) => syncedAt ?? []);
  const lacking = volumes.flatMap(({ volume, syncedAt }) => (at && !syncedAt ? volume : []));
  const state =
    at === undefined ? 'the last state that it has whole' : `the state of ${momentText(at)}`;
  const notWhole =
    lacking.length === 0
      ? ''
      : ` ${lacking.join(', ')}: no whole copy of that instant has arrived.`;
  return `Do this only when the primary is lost. This cluster goes on with ${state}, and what was written since is missing.${notWhole} If the primary runs, choose Demote there instead, which loses nothing.`;
}

function PromoteForm({ mirror }: OfMirror) {
  const { name } = mirror;
  const announced = ({ role }: Shapes['Mirror']): string | false =>
    role === 'primary'
      ? `This cluster is the primary of ${name}.`
      : role === 'promoting' && `This cluster is taking ${name} over.`;
  return (
    <ActionForm
      verb="Promote"
      isHarmful
      confirmWith={mirror.role === 'standby' ? name : undefined}
      effect={promotionEffect(mirror)}
      command={holdfast('mirror', 'promote', name, '--force')}
      run={async ({ ifUnanswered }) => {
        ifUnanswered(() => mirrorNow(name).then((now) => now && announced(now)));
        const request = { params: { path: { name } }, body: { force: true } };
        const answer = await ask(api.POST('/v1/mirrors/{name}/promote', request));
        return announced(answer.mirror) || `This cluster takes ${name} over after this round.`;
      }}
    />
  );
}

function ResyncForm({ mirror }: OfMirror) {
  const { name, isAlone } = mirror;
  const done = `This cluster is the standby of ${name}.`;
  return (
    <ActionForm
      verb="Give way"
      isHarmful
      obstacle={
        isAlone &&
        'the other cluster has not answered since this one was promoted. When it is back, resync the one that is to become the standby; if it is gone for good, remove the mirror'
      }
      effect={`This cluster becomes the standby: its volumes become read-only, and get what the other cluster has. Each keeps its present version as a snapshot.${useUsersWarning(mirror)}`}
      command={holdfast('mirror', 'resync', name)}
      run={async ({ ifUnanswered }) => {
        ifUnanswered(async () => (await mirrorNow(name))?.role === 'standby' && done);
        const params = { path: { name } };
        const { kept } = await ask(api.POST('/v1/mirrors/{name}/resync', { params }));
        return `${done} Snapshot ${kept} has its own version.`;
      }}
    />
  );
}
