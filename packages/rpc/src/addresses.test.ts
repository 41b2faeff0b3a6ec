import type { NetworkInterfaceInfo } from 'node:os';
import { describe, expect, it } from 'vitest';
import { checkOwnAddress, firstAddress } from './addresses.ts';

describe("a host's own address", () => {
  it.each([
    '10.0.0.1',
    '127.0.0.1',
    '::1',
    'fd00::7',
    'db-1.example.org',
    'host1',
    'h_1',
    '1and1.de',
  ])('may be %s', (address) => {
    expect(() => checkOwnAddress(address)).not.toThrow();
  });

  it.each([
    ['0.0.0.0', /not the address of one host/],
    ['::', /not the address of one host/],
    ['0:0::0', /not the address of one host/],
    ['224.0.0.1', /not the address of one host/],
    ['255.255.255.255', /not the address of one host/],
    ['ff02::1', /not the address of one host/],
    ['fe80::1', /link-local/],
    ['FE80::1%eth0', /link-local/],
    ['[fd00::7]', /without brackets/],
    ['999.1.1.1', /not a complete IPv4/],
    ['1.2.3', /not a complete IPv4/],
    ['', /is not an address/],
    ['a b', /is not an address/],
    ['-x', /is not an address/],
    ['host:7400', /is not an address/],
    ['http://host', /is not an address/],
  ])('is not %j', (address, message) => {
    expect(() => checkOwnAddress(address)).toThrow(message);
  });
});

it.each([
  [{ eth0: ['fe80::2', 'fd00::2'], docker0: ['172.17.0.1'] }, 'fd00::2'],
  [
    { docker_gwbridge: ['172.18.0.1'], 'br-0123456789ab': ['172.19.0.1'], eth0: ['fd00::2'] },
    'fd00::2',
  ],
  [{ docker0: ['172.17.0.1'], 'br-lan': ['fd00::2', '10.0.0.2'] }, '10.0.0.2'],
  [{ eth0: ['fe80::2'], docker0: ['172.17.0.1'] }, '172.17.0.1'],
  [{}, '127.0.0.1'],
])('a host with %j tells others to dial %s', (host: Record<string, string[]>, expected) => {
  const info = (address: string) =>
    ({
      address,
      family: address.includes(':') ? 'IPv6' : 'IPv4',
      internal: false,
    }) as NetworkInterfaceInfo;
  const interfaces = Object.entries(host).map(([name, all]) => [name, all.map(info)] as const);
  expect(firstAddress(Object.fromEntries(interfaces))).toBe(expected);
});
