import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { ADDRESSES, type MeasuredPlace, type System } from './place.ts';

/** GlusterFS: one glusterd with three bricks, which each have every file, and the options it comes with. */
export const glusterfs: System = {
  title: 'GlusterFS',
  packages: { 'glusterfs-server': 'glusterd', 'glusterfs-client': 'glusterfs' },
  start: async (place) => {
    // The server takes no brick on a loopback address.
    const [address] = ADDRESSES;
    const socket = join(place.root, 'glusterd.sock');
    const logs = place.directory('logs');
    const settings = join(place.root, 'glusterd.vol');
    const options = {
      'working-directory': place.directory('state'),
      'run-directory': place.directory('run'),
      'transport-type': 'socket',
      'transport.socket.bind-address': address,
      'glusterd-sockfile': socket,
    };
    const lines = Object.entries(options).map(([name, value]) => `  option ${name} ${value}`);
    writeFileSync(
      settings,
      ['volume management', '  type mgmt/glusterd', ...lines, 'end-volume', ''].join('\n'),
    );
    const pid = join(place.root, 'glusterd.pid');
    place.start('glusterd', '-f', settings, '-l', join(logs, 'glusterd.log'), '-p', pid);

    const client = ['--mode=script', `--glusterd-sock=${socket}`, `--log-file=${logs}/client.log`];
    const gluster = (...args: string[]) => place.run('gluster', ...client, ...args);
    await place.until('glusterd', () => place.succeeds('gluster', ...client, 'pool', 'list'));
    const bricks = [1, 2, 3].map((i) => `${address}:${place.directory(`brick${i}`)}`);
    // "force": all bricks are on one host, and on its system disk.
    await gluster('volume', 'create', 'bench', 'replica', '3', ...bricks, 'force');
    await gluster('volume', 'start', 'bench');
    return mount(place);
  },
  mountAgain: mount,
  // Only the mount sends copies, so its link is the only one that fills.
  remotePorts: async (place) => {
    const socket = `--glusterd-sock=${join(place.root, 'glusterd.sock')}`;
    const log = `--log-file=${place.root}/logs/client.log`;
    const status = await place.run('gluster', socket, log, '--xml', 'volume', 'status', 'bench');
    const ports = Array.from(status.matchAll(/<port>(\d+)</g), ([, port]) => Number(port));
    if (ports.length !== 3) throw new Error(`the ports of three bricks are not in: ${status}`);
    return ports.slice(1);
  },
};

function mount(place: MeasuredPlace): Promise<string> {
  const how = [`--volfile-server=${ADDRESSES[0]}`, '--volfile-id=bench'];
  return place.mount((path) => ['glusterfs', ...how, `--log-file=${path}.log`, path]);
}
