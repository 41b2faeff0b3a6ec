import { latency, operationsPerSecond } from '@holdfast/host/bench/figures';
import { describe, expect, it } from 'vitest';
import { markdownTable } from './table.ts';

const rate = (value: number) => operationsPerSecond(value, 1_000);

describe('the table of systems side by side', () => {
  it('has the median of the rounds, to three digits, with its unit', () => {
    const holdfast = {
      'stat files': [rate(12_345), rate(90_000), rate(5)],
      'git status': [latency(1.2345)],
    };
    const ext4 = { 'stat files': [rate(200_000)], 'git status': [latency(80)] };
    const table = markdownTable(
      [
        { title: 'Holdfast', figures: holdfast },
        { title: 'ext4', figures: ext4 },
      ],
      1,
    );
    expect(table.split('\n')).toEqual([
      '| workload | Holdfast | ext4 |',
      '|---|--:|--:|',
      '| stat files per second | 12,300 | 200,000 |',
      '| git status, ms | 1.23 | 80 |',
    ]);
  });

  it('leaves the column of a system empty that did not start', () => {
    const table = markdownTable(
      [
        { title: 'CephFS', figures: {} },
        { title: 'ext4', figures: { 'SQLite commits': [rate(100)] } },
      ],
      1,
    );
    expect(table).toContain('| SQLite commits per second |  | 100 |');
  });

  it('says of how many rounds a figure is, when they are fewer than asked for', () => {
    const figures = { mkdir: [rate(1), rate(2), rate(3)], rename: [rate(7)] };
    const table = markdownTable([{ title: 'CephFS', figures }], 3);
    expect(table).toContain('| mkdir per second | 2 |\n| rename per second | 7 [1] |');
  });
});
