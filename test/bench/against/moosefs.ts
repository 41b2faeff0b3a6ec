import { copyFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { ADDRESSES, type MeasuredPlace, type System } from './place.ts';

/** Where the master listens for mounts. */
const CLIENT_PORT = 9421;

/** MooseFS: a master and three chunkservers, three copies of everything. */
export const moosefs: System = {
  title: 'MooseFS',
  packages: {
    'moosefs-master': 'mfsmaster',
    'moosefs-chunkserver': 'mfschunkserver',
    'moosefs-client': 'mfsmount',
  },
  remark:
    'MooseFS syncs its disks (HDD_FSYNC_BEFORE_CLOSE), but only after `fsync` has returned, so its synced writes look faster than they are.',
  start: async (place) => {
    const [master] = ADDRESSES;
    startMaster(place, master);
    // A mount that finds no master gives up.
    const connect = `exec 3<>/dev/tcp/${master}/${CLIENT_PORT}`;
    await place.until('the master', () => place.succeeds('bash', '-c', connect));
    for (const address of ADDRESSES) startChunkserver(place, address, master);
    const directory = await place.mount((path) => ['mfsmount', path, '-H', master]);
    await place.run('mfssetgoal', '3', directory);
    // Otherwise removed files stay for a day, and `unlink` only moves them.
    await place.run('mfssettrashtime', '0', directory);
    await place.until('three copies', async () => {
      // Chunkservers join one after the other, and a file keeps to those that there were.
      const probe = join(directory, 'probe');
      writeFileSync(probe, 'probe');
      const copies = await place.run('mfsfileinfo', probe);
      await place.run('rm', probe);
      return copies.includes('copy 3');
    });
    return directory;
  },
};

function startMaster(place: MeasuredPlace, address: string): void {
  const state = place.directory('master');
  // The package brings an empty namespace; without one the master does not start.
  copyFileSync('/var/lib/mfs/metadata.mfs.empty', join(state, 'metadata.mfs'));
  const exports = join(place.root, 'exports');
  writeFileSync(exports, '* / rw,alldirs,maproot=0:0\n');
  const topology = join(place.root, 'topology');
  writeFileSync(topology, '');
  const settings = settingsFile(place, 'master.cfg', {
    DATA_PATH: state,
    EXPORTS_FILENAME: exports,
    TOPOLOGY_FILENAME: topology,
    MATOML_LISTEN_HOST: address,
    MATOCS_LISTEN_HOST: address,
    MATOCL_LISTEN_HOST: address,
  });
  place.start('mfsmaster', '-c', settings, 'start');
}

function startChunkserver(place: MeasuredPlace, address: string, master: string): void {
  const disks = join(place.root, `disks-${address}`);
  writeFileSync(disks, `${place.directory(`chunks-${address}`)}\n`);
  const settings = settingsFile(place, `chunkserver-${address}.cfg`, {
    DATA_PATH: place.directory(`chunkserver-${address}`),
    HDD_CONF_FILENAME: disks,
    HDD_FSYNC_BEFORE_CLOSE: 1,
    MASTER_HOST: master,
    BIND_HOST: address,
    CSSERV_LISTEN_HOST: address,
  });
  place.start('mfschunkserver', '-c', settings, 'start');
}

function settingsFile(
  place: MeasuredPlace,
  name: string,
  own: Record<string, string | number>,
): string {
  // By default it runs before everything else on the machine (-19), which would be unfair.
  const all = { WORKING_USER: 'root', WORKING_GROUP: 'root', NICE_LEVEL: 0, ...own };
  const path = join(place.root, name);
  const lines = Object.entries(all).map(([key, value]) => `${key} = ${value}\n`);
  writeFileSync(path, lines.join(''));
  return path;
}
