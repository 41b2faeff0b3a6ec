import { awaitedPeers, type PeerNumber, peersLeftOut, type ShardId } from '@holdfast/protocol';
import { beforeEach, describe, expect, it } from 'vitest';
import type { ChangeOf } from './commands.ts';
import { begun, facts, type RegistryBench } from './testing/registry-bench.ts';

const [A, B, C] = [1, 2, 3] as [PeerNumber, PeerNumber, PeerNumber];
const PEERS = [A, B, C].map((number) => ({ number, key: `key ${number}`, sealedKey: 'sealed' }));
const BEGIN: ChangeOf<'begin-authority'> = {
  op: 'begin-authority',
  number: 2,
  cert: 'cert',
  waitMs: 1_000,
  peers: PEERS,
  clients: [],
};
const CONFLICT = { ok: false, code: 'CONFLICT' };

let bench: RegistryBench;
beforeEach(() => {
  bench = begun();
  bench.do({ op: 'note-peer-key', peer: A, key: 'key 1' });
  bench.do({ op: 'register-peer', peer: facts('b'), serial: 'b1', key: 'key 2' });
  bench.do({ op: 'register-peer', peer: facts('c'), serial: 'c1', key: 'key 3' });
  for (const { shard } of bench.map.shards)
    bench.do({ op: 'set-shard-members', shard: shard as ShardId, members: [A, B, C] });
});

it('a key on record is not replaced by another', () => {
  expect(bench.try({ op: 'note-peer-key', peer: B, key: 'other' })).toMatchObject(CONFLICT);
  expect(bench.state.peerKey(B)).toBe('key 2');
});

describe('a replacement of the authority', () => {
  it('does not begin with other peers or keys than those on record, or beside another', () => {
    const others = PEERS.slice(1);
    expect(bench.try({ ...BEGIN, peers: others })).toMatchObject(CONFLICT);
    const peers = [{ number: A, key: 'other', sealedKey: 'sealed' }, ...others];
    expect(bench.try({ ...BEGIN, peers })).toMatchObject(CONFLICT);
    bench.do(BEGIN);
    expect(bench.try({ ...BEGIN, number: 3 })).toMatchObject(CONFLICT);
  });

  it('ends a restricted token without cutting off its clients, and admits nobody meanwhile', () => {
    const token = {
      id: 't',
      role: 'client',
      volumes: ['v:read'],
      secretDigest: 'd',
      expiresAt: '',
    } as const;
    bench.do({ op: 'create-token', token });
    bench.do(BEGIN);
    expect(bench.state.token('t')).toMatchObject({ revoked: false, secretDigest: '0'.repeat(64) });
    expect(bench.map.revoked).toEqual([]);
    expect(bench.try({ op: 'register-client', name: 'x', token: 't', serial: 's' })).toMatchObject(
      CONFLICT,
    );
    expect(bench.try({ op: 'register-peer', peer: facts('d'), serial: 'd1' })).toMatchObject(
      CONFLICT,
    );
  });

  it('ends no step without a majority, and waits only once for a peer that has stopped', () => {
    bench.do(BEGIN);
    for (const step of ['keys', 'clients', 'certificates', 'closing'] as const) {
      expect(awaitedPeers(bench.map)).toEqual(step === 'keys' ? [A, B, C] : [A, B]);
      bench.do({ op: 'note-peer-authority', number: 2, peer: A, step });
      expect(bench.try({ op: 'advance-authority', number: 2, from: step })).toMatchObject(CONFLICT);
      bench.do({ op: 'note-peer-authority', number: 2, peer: B, step });
      bench.do({ op: 'advance-authority', number: 2, from: step });
      expect(bench.do({ op: 'advance-authority', number: 2, from: step }).changed).toBe(false);
    }
    expect(peersLeftOut(bench.map)).toEqual([C]);
    bench.do({ op: 'note-peer-authority', number: 2, peer: C, step: 'closing' });
    expect(peersLeftOut(bench.map)).toEqual([]);
  });
});
