import { expect, it } from 'vitest';
import { INIT_FLAG } from '../kernel/flags.ts';
import { brokenFlagsOf } from './broken-flags.ts';

it.each([
  ['6.6.20+rpt-rpi-2712', true],
  ['6.6.24', false],
  ['6.7.11-200.fc39.x86_64', true],
  ['6.8.12-4-pve', false],
  ['6.12.1-amd64', false],
  ['Ubuntu 6.8.0-31.31-generic 6.8.1\n', true],
  ['Ubuntu 6.8.0-45.45-generic 6.8.12\n', false],
])('knows whether %j loses stores to mappings of direct files: %s', (version, loses) => {
  expect(brokenFlagsOf(version)).toBe(loses ? INIT_FLAG.directIoAllowMmap : 0n);
});
