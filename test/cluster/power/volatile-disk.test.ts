import { execFileSync } from 'node:child_process';
import fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { cutPower, VolatileDisk } from './volatile-disk.ts';
import { overlay, survivors } from './write-cache.ts';

it('a write cache keeps any version of each sector, but tears no superblock', () => {
  const writes = [1, 2].map((version) => ({ offset: 0, bytes: Buffer.alloc(5120, version) }));
  const outcomes = new Set<string>();
  for (let seed = 0; seed < 500; seed++) {
    const disk = Buffer.alloc(5120);
    overlay(disk, 0, survivors(writes, seed));
    expect(new Set(disk.subarray(0, 4096)).size).toBe(1);
    outcomes.add(`${disk[4096]}${disk[4608]}`);
  }
  expect([...outcomes].sort()).toEqual(['00', '01', '02', '10', '11', '12', '20', '21', '22']);
});

it('a volatile disk shows a direct write, and loses it in a power cut unless it was flushed', () => {
  const root = fs.mkdtempSync(join(tmpdir(), 'holdfast-volatile-'));
  const disk = new VolatileDisk(join(root, 'disk'), 32);
  onTestFinished(() => {
    disk.unmount();
    fs.rmSync(root, { recursive: true });
  });
  const paths = ['flushed', 'unflushed'].map((name) => join(disk.path, name));
  const firstBytes = () => paths.map((path) => fs.readFileSync(path)[0]);
  for (const path of paths) fs.writeFileSync(path, Buffer.alloc(4096, 1), { flush: true });
  for (const [at, flags] of ['direct,dsync', 'direct'].entries()) {
    const how = ['bs=4096', 'count=1', 'conv=notrunc', `oflag=${flags}`, 'status=none'];
    execFileSync('dd', ['if=/dev/zero', `of=${paths[at]}`, ...how]);
  }
  expect(firstBytes()).toEqual([0, 0]);
  cutPower([disk.path], 0);
  disk.remount();
  expect(firstBytes()).toEqual([0, 1]);
});
