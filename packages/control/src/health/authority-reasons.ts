/** Explains a replacement of the certificate authority, and whom it has left out. */
import type { StatusReason } from '@holdfast/api/status/reason';
import { hostNamed } from '@holdfast/api/status/subject';
import { AUTHORITY_STEPS, awaitedPeers, type ClusterMap, peersLeftOut } from '@holdfast/protocol';

/** While one is under way, and afterwards for each peer that has not come along. */
export function replacedAuthority(map: ClusterMap): readonly StatusReason[] {
  const { authority, peers } = map;
  if (authority === undefined) return [];
  const namesOf = (numbers: readonly number[]): string[] =>
    peers.filter(({ number }) => numbers.includes(number)).map(({ name }) => name);
  if (authority.step === 'done')
    return namesOf(peersLeftOut(map)).map((name) => ({
      code: 'authority.missed',
      message: `peer '${name}' has missed the replacement of the certificate authority`,
      subject: hostNamed(name),
      fix: `start it; if it stays down, run 'holdfast join TOKEN --peer HOST' there with a new token, which keeps its data. If it was stolen, run 'holdfast node rm --force ${name}'`,
    }));
  const step = `step ${AUTHORITY_STEPS.indexOf(authority.step) + 1} of ${AUTHORITY_STEPS.length - 1}`;
  const awaited = namesOf(awaitedPeers(map));
  return [
    {
      code: 'authority.replacing',
      message: `the certificate authority is being replaced (${step}${awaited.length > 0 ? `, waiting for ${awaited.join(', ')}` : ''}); until that ends, no host can join`,
      fix: 'it goes on by itself while most members of each shard run',
      command: 'holdfast cluster replace-authority',
    },
  ];
}
