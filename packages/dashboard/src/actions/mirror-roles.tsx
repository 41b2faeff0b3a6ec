/** Switching a mirror over, taking it over, and ending a split-brain. */
import { durationText } from '@holdfast/protocol/texts';
import { api, ask, type Shapes } from '../api/client.ts';
import { useVolumesOf } from '../api/live.ts';
import { mirrorNow } from '../api/looks.ts';
import { Problem } from '../parts/layout.tsx';
import { holdfast, momentText } from '../parts/texts.ts';
import { Action, ActionForm } from './action.tsx';
import { useInUse } from './in-use.ts';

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
  if (role === 'demoted')
    return (
      <Action label="Take back" title={`Take back the demotion of ${name}`} look="row">
        <TakeBackForm name={name} />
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

function DemoteForm({ mirror }: OfMirror) {
  const { name, lagMs, problem } = mirror;
  const behind = lagMs === undefined ? '' : `, which is ${durationText(lagMs)} behind,`;
  const inUse = useInUse(useVolumesOf(mirror));
  const done = `The volumes of ${name} are read-only here. The other cluster takes over when it has everything.`;
  return (
    <ActionForm
      verb="Demote"
      isHarmful
      obstacle={
        lagMs === undefined ? 'no standby has a whole copy yet, so none could take over' : inUse
      }
      effect={`The volumes become read-only here. The standby${behind} fetches the rest and becomes the primary, and this cluster its standby. Nothing is lost. This goes on if you close the page.`}
      command={holdfast('mirror', 'demote', name)}
      run={async ({ ifUnanswered }) => {
        ifUnanswered(async () => {
          const role = (await mirrorNow(name))?.role;
          return (role === 'demoted' || role === 'standby') && done;
        });
        await ask(api.POST('/v1/mirrors/{name}/demote', { params: { path: { name } } }));
        return done;
      }}
    >
      {problem && (
        <Problem tone="warning">
          {`${problem}. Until that is mended, a demotion leaves the volumes read-only on both clusters`}
        </Problem>
      )}
    </ActionForm>
  );
}

function TakeBackForm({ name }: { name: string }) {
  const done = `This cluster is the primary of ${name} again.`;
  const roleNow = async () => (await mirrorNow(name))?.role;
  return (
    <ActionForm
      verb="Take back"
      isHarmful
      effect="The volumes can be written here again. If the other cluster has taken over meanwhile, both are primaries until you resync one."
      command={holdfast('mirror', 'promote', name, '--force')}
      run={async ({ ifUnanswered }) => {
        // The dialog outlasts the switch, after which the same call would promote a standby by force.
        if ((await roleNow()) === 'standby')
          throw new Error('the other cluster has taken over meanwhile, so nothing was changed');
        ifUnanswered(async () => (await roleNow()) === 'primary' && done);
        await promote(name);
        return done;
      }}
    />
  );
}

function promote(name: string) {
  const request = { params: { path: { name } }, body: { force: true } };
  return ask(api.POST('/v1/mirrors/{name}/promote', request));
}

function promotionEffect({ partner, volumes }: Shapes['Mirror']): string {
  const [at] = volumes.flatMap(({ syncedAt }) => syncedAt ?? []);
  const lacking = volumes.flatMap(({ volume, syncedAt }) => (at && !syncedAt ? volume : []));
  const state =
    at === undefined ? 'the last state that it has whole' : `the state of ${momentText(at)}`;
  const notWhole =
    lacking.length === 0
      ? ''
      : ` ${lacking.join(', ')}: no whole copy of that instant has arrived.`;
  const instead =
    partner?.role === 'demoted'
      ? 'The primary is handing over: if it runs, wait, and nothing is lost.'
      : 'If the primary runs, choose Demote there instead, which loses nothing.';
  return `Do this only when the primary is lost. This cluster goes on with ${state}, and what was written since is missing.${notWhole} ${instead}`;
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
      confirmWith={name}
      effect={promotionEffect(mirror)}
      command={holdfast('mirror', 'promote', name, '--force')}
      run={async ({ ifUnanswered }) => {
        ifUnanswered(() => mirrorNow(name).then((now) => now && announced(now)));
        const answer = await promote(name);
        return announced(answer.mirror) || `This cluster takes ${name} over after this round.`;
      }}
    />
  );
}

function ResyncForm({ mirror }: OfMirror) {
  const { name, isAlone } = mirror;
  const inUse = useInUse(useVolumesOf(mirror));
  const done = `This cluster is the standby of ${name}.`;
  return (
    <ActionForm
      verb="Give way"
      isHarmful
      obstacle={
        isAlone
          ? 'the other cluster has not answered since this one was promoted. When it is back, resync the one that is to become the standby; if it is gone for good, remove the mirror'
          : inUse
      }
      effect="This cluster becomes the standby: its volumes become read-only, and get what the other cluster has. Each keeps its present version as a snapshot."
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
