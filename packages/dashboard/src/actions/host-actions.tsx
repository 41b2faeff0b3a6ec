/** Emptying, activating and replacing hosts. */
import { bytesText } from '@holdfast/protocol/texts';
import { api, ask, type Shapes } from '../api/client.ts';
import { holdfast } from '../parts/texts.ts';
import { Action, ActionForm } from './action.tsx';
import { JoinCommand } from './token-actions.tsx';

/** What can be done with a host in its present state. The peer refuses what would endanger data. */
export function HostActions({ host }: { host: Shapes['NodeStatus'] }) {
  const { name, number, state, isDrained, isWitness, space } = host;
  const params = { path: { number } };
  return (
    <>
      {isDrained ? (
        <Action label="Activate" title={`Activate ${name}`} look="row">
          <ActionForm
            verb="Activate"
            effect={
              isWitness
                ? `${name} is a witness again.`
                : `${name} gets its share of the data again, which is copied there in the background.`
            }
            command={holdfast('node', 'activate', name)}
            run={async () => {
              await ask(api.POST('/v1/nodes/{number}/activate', { params }));
              return `Host ${name} gets data again.`;
            }}
          />
        </Action>
      ) : (
        <Action label="Drain" title={`Drain ${name}`} look="row">
          <ActionForm
            verb="Drain"
            effect={
              isWitness
                ? `The votes of the witness ${name} go to other hosts. This is refused if too few voters would be left.`
                : `The data of ${name}${space ? ` (${bytesText(space.usedBytes)})` : ''} moves to the other hosts in the background, and its containers keep running. This is refused if too few copies or too little space would be left. For a reboot you need no drain.`
            }
            command={holdfast('node', 'drain', name, '--no-wait')}
            run={async () => {
              await ask(api.POST('/v1/nodes/{number}/drain', { params, body: {} }));
              return `Host ${name} is being drained.`;
            }}
          />
        </Action>
      )}
      {(state === 'down' || state === 'out') && (
        <Action label="Replace" title={`Replace ${name}`} look="row">
          <ActionForm
            verb="Make the token"
            effect={`You get a token with which one new host takes the place of ${name}. When that joins, ${name} is removed for good. This is refused if ${name} may have the only copy of some data.`}
            command={holdfast('node', 'replace', name)}
            run={async () => {
              const made = await ask(api.POST('/v1/nodes/{number}/replace', { params, body: {} }));
              return <JoinCommand token={made.token} role={made.role} />;
            }}
          />
        </Action>
      )}
    </>
  );
}
