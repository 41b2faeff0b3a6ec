import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { loadConfig, nearest } from './config.ts';

const directory = mkdtempSync(join(tmpdir(), 'holdfast-config-'));
afterAll(() => rmSync(directory, { recursive: true }));

function file(text: string | Buffer): string {
  const path = join(directory, 'holdfast.yaml');
  writeFileSync(path, text);
  return path;
}

describe('configuration', () => {
  it('has a default for everything', () => {
    expect(loadConfig({ file: file('') })).toMatchObject({
      dataDirectory: '/var/lib/holdfast',
      probeBind: '127.0.0.1',
      outAfterMs: 600_000,
      orphanAgeMs: 86_400_000,
      repairIntervalMs: 10_000,
      discovery: true,
      overrides: {},
      adminSocket: '/var/lib/holdfast/admin.sock',
    });
  });

  it('takes flags before environment before file', () => {
    const path = file('zone: from-file\nweight: 2\nout-after: 1h\ndata: /d\n');
    const environment = {
      HOLDFAST_ZONE: 'from-env',
      HOLDFAST_PORT: '9000',
      HOLDFAST_JOIN_TOKEN: 'x',
      HOLDFAST_NAME: '',
    };
    const config = loadConfig({
      file: path,
      environment,
      flags: { port: 9100, data: '/d', name: undefined },
    });
    expect(config.overrides).toEqual({ zone: 'from-env', weight: 2, port: 9100 });
    expect(config).toMatchObject({ outAfterMs: 3_600_000, dataDirectory: '/d' });
  });

  it.each([
    ['zonne: x', /unknown key 'zonne' in .*holdfast.yaml; did you mean 'zone'/],
    ['data: /big/disk', /'data' has no effect in .* use --data/],
    ['mount-path: /mnt/x', /has no effect in .* 'holdfast run --mount-path'/],
    ['port: 70000', /wrong value '70000' for 'port' in .*: a whole number from 1 to 65530/],
    ['bind: 1.2.3.999', /an IP address of this host/],
    ["bind: ''", /an IP address of this host/],
    ['probe-bind: here', /'probe-bind'.* an IP address/],
    ['address: 0.0.0.0', /not the address of one host/],
    ["zone: ''", /'zone'.*must not be empty/],
    ['seeds: a,b:x', /'seeds'.*b:x/],
    ['port: 12x', /a whole number/],
    ['out-after: 10', /a duration .* such as 30s/],
    ['out-after: 10 minutes', /a duration/],
    ['capacity: lots', /a size is needed/],
    ['capacity: 500', /'capacity'.* has no unit: write 500M/],
    ['repair-rate: 100', /'repair-rate'.* has no unit/],
    ['weight: -1', /'weight'/],
    ['log-level: loud', /'log-level'/],
    ['- a', /must hold keys and values/],
    ['a: [', /is not YAML/],
  ])('refuses %j in the file', (text, message) => {
    expect(() => loadConfig({ file: file(text) })).toThrow(message);
    expect(() => loadConfig({ file: file(text) })).toThrow(
      expect.objectContaining({ code: 'BAD_CONFIG' }),
    );
  });

  it.each(['utf8', 'utf16le'] as const)('is read as Windows saves it in %s', (encoding) => {
    const saved = Buffer.from('\uFEFFzone: Köln \r\ncapacity: 1G\r\n', encoding);
    expect(loadConfig({ file: file(saved) })).toMatchObject({
      overrides: { zone: 'Köln' },
      capacityBytes: 2 ** 30,
    });
  });

  it('refuses a value in another encoding, but not a comment', () => {
    const load = (text: string) => loadConfig({ file: file(Buffer.from(text, 'latin1')) });
    expect(load('zone: a # Köln').overrides).toEqual({ zone: 'a' });
    expect(() => load('zone: Köln')).toThrow('UTF-8');
  });

  it('names variable or flag in what it refuses', () => {
    expect(() => loadConfig({ environment: { HOLDFAST_DOWN_AFTER: 'soon' } })).toThrow(
      /'HOLDFAST_DOWN_AFTER' in the environment/,
    );
    expect(() => loadConfig({ flags: { prot: 1 } })).toThrow(
      /'--prot' on the command line; did you mean '--port'/,
    );
    expect(() => loadConfig({ file: join(directory, 'absent') })).toThrow(/cannot read .*absent/);
  });

  it('finds the nearest word', () => {
    expect(nearest('out_after', ['data', 'out-after', 'down-after'])).toBe('out-after');
  });
});
