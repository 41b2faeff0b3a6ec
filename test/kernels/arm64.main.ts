/** An arm64 host with pages of 16 KiB joins two peers of this machine, mounts, attaches and backs up. main.ts starts it. */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { output } from '../../scripts/own-apt.ts';
import { startLocalCluster } from '../demo/local-cluster.ts';
import { type Guest, runGuest } from './virtual-machine.ts';

const [HERE, THERE, TAP] = ['10.79.0.1', '10.79.0.2', 'arm64'];
/** More than the 256 pages of one request. */
const BYTES = randomBytes(9 * 2 ** 20);

const guest = JSON.parse(process.argv[2] ?? '') as Omit<Guest, 'script'>;
output('ip', ['link', 'set', 'lo', 'up']);
output('ip', ['tuntap', 'add', TAP, 'mode', 'tap']);
output('ip', ['address', 'add', `${HERE}/24`, 'dev', TAP]);
output('ip', ['link', 'set', TAP, 'up']);

const cluster = await startLocalCluster({ peers: 2, address: HERE });
try {
  const shared = await cluster.volume('shared');
  writeFileSync(join(shared, 'from-x64'), BYTES);
  writeFileSync(join(guest.files, 'expected'), BYTES);
  output('tar', ['-C', shared, '-cJf', join(guest.files, 'packed.tar.xz'), '.']);
  const script = `
    set -x; uname -rm; cd /var/tmp; PATH=$PATH:$PWD/holdfast/bin
    export HOLDFAST_DATA=$PWD/data HOLDFAST_BACKUP_REPO=$PWD/repository HOLDFAST_BACKUP_PASSWORD=secret
    /run/busybox ip address add ${THERE}/24 dev eth0; /run/busybox ip link set eth0 up
    holdfast join ${cluster.token} --peer ${HERE}:${cluster.peer(0).port} --name arm --address ${THERE}
    holdfast node >node.log 2>&1 &
    trap 'tail node.log' ERR
    set +x; until [ -S data/admin.sock ]; do kill -0 $!; sleep 1; done; set -x
    holdfast mount /mnt/cluster
    holdfast status --wait

    for flag in nofollow direct; do
      dd if=/mnt/cluster/shared/from-x64 of=read bs=16M count=1 iflag=$flag
      /run/busybox cmp read expected
    done
    dd if=expected of=/mnt/cluster/shared/from-arm64 bs=16M conv=fsync

    holdfast volume create disk --type block --size 64M
    holdfast volume attach disk
    cp expected /mnt/cluster/disk/file
    holdfast volume detach disk
    holdfast backup repo init
    holdfast backup create disk
    holdfast backup restore latest --volume disk --to restored --type file
    holdfast volume import imported packed.tar.xz
    holdfast umount /mnt/cluster`;
  assert(await runGuest({ ...guest, script, tap: TAP }), 'the arm64 host has failed');
  for (const path of ['shared/from-arm64', 'restored/file', 'imported/from-x64'])
    assert(readFileSync(join(cluster.peer(1).mountPath, path)).equals(BYTES), `${path} differs`);
} finally {
  await cluster.close();
}
