import { describe, expect, it } from 'vitest';
import { type RecordType, recordType } from '../format/record-type.ts';
import { DecodedRecords } from './decoded-records.ts';
import { MemoryState } from './memory-state.ts';
import type { StateReader } from './state.ts';
import { Transaction } from './transaction.ts';

interface Note {
  readonly text: string;
  readonly marks: readonly number[];
}

const NOTE = recordType<Note>('note', { text: { short: 't' }, marks: { short: 'm', absent: [] } });
const KEY = Uint8Array.of(1, 200);

/** The note type, with its calls counted. */
function counted(): { readonly type: RecordType<Note>; readonly calls: string[] } {
  const calls: string[] = [];
  const encode = (note: Note): Uint8Array => {
    calls.push('encode');
    return NOTE.encode(note);
  };
  const decode = (bytes: Uint8Array): Note => {
    calls.push('decode');
    return NOTE.decode(bytes);
  };
  return { type: { ...NOTE, encode, encodeBriefly: encode, decode }, calls };
}

function stateWithValues(): {
  readonly state: MemoryState & StateReader;
  readonly decoded: DecodedRecords;
} {
  const decoded = new DecodedRecords();
  return { state: Object.assign(new MemoryState(), { decoded }), decoded };
}

describe('records that stay values', () => {
  it('are decoded and encoded once for many commands', () => {
    const { state, decoded } = stateWithValues();
    state.put(KEY, NOTE.encode({ text: '', marks: [] }));
    const { type, calls } = counted();
    for (let mark = 0; mark < 10; mark++) {
      const transaction = new Transaction(state);
      const { marks } = transaction.read(type, KEY) as Note;
      transaction.write(type, KEY, { text: 'a', marks: [...marks, mark] });
      transaction.commit(state);
    }
    decoded.moveInto(state);
    expect(calls).toEqual(['decode', 'encode']);
    expect(NOTE.decode(state.get(KEY) as Uint8Array).marks).toHaveLength(10);
  });

  it('never reach the state when they are made and deleted in between', () => {
    const { state, decoded } = stateWithValues();
    const { type, calls } = counted();
    const making = new Transaction(state);
    making.write(type, KEY, { text: 'a', marks: [] });
    making.commit(state);
    const deleting = new Transaction(state);
    deleting.remove(type, KEY);
    deleting.commit(state);
    expect(new Transaction(state).read(type, KEY)).toBeUndefined();
    expect(decoded.bytesOf(Buffer.from(KEY).toString('latin1'))).toBeNull();
    decoded.moveInto(state);
    expect(state.entries()).toEqual([]);
    expect(calls).toEqual([]);
  });

  it('come back as from their bytes, whoever asks first', () => {
    const { state, decoded } = stateWithValues();
    const transaction = new Transaction(state);
    transaction.write(NOTE, KEY, { text: 'a', marks: [], more: 1 } as Note);
    transaction.commit(state);
    const kept = new Transaction(state).read(NOTE, KEY);
    decoded.moveInto(state);
    expect(kept).toStrictEqual(new Transaction(state).read(NOTE, KEY));
    expect(kept).toStrictEqual({ text: 'a', marks: [] });
  });

  it('are not spoilt by who reads their key as another type', () => {
    const { state } = stateWithValues();
    state.put(KEY, NOTE.encode({ text: 'a', marks: [] }));
    const other = recordType<{ size: number }>('other', { size: { short: 's', absent: 0 } });
    expect(new Transaction(state).read(other, KEY)).toEqual({ size: 0 });
    expect(new Transaction(state).read(NOTE, KEY)).toEqual({ text: 'a', marks: [] });
  });

  it('give way to other bytes for their key', () => {
    const { state, decoded } = stateWithValues();
    state.put(KEY, NOTE.encode({ text: 'old', marks: [] }));
    new Transaction(state).read(NOTE, KEY);
    state.put(KEY, NOTE.encode({ text: 'new', marks: [] }));
    decoded.outdated(Buffer.from(KEY).toString('latin1'));
    expect(new Transaction(state).read(NOTE, KEY)?.text).toBe('new');
  });
});
