#!/bin/busybox sh
# shellcheck shell=dash
# The first process of a virtual machine: see virtual-machine.ts. What it changes of the shared root stays in its memory.
set -e
/bin/busybox --install -s /bin
for module in /modules/*; do insmod "$module"; done
mkdir -p /shared /changes /root
mount -t 9p -o ro,trans=virtio,version=9p2000.L,cache=loose,msize=524288 root /shared
mount -t tmpfs tmpfs /changes
mkdir /changes/upper /changes/work
mount -t overlay -o lowerdir=/shared,upperdir=/changes/upper,workdir=/changes/work overlay /root
cd /root
mkdir -p dev proc sys run var/tmp
mount -t devtmpfs dev dev
mount -t proc proc proc
mount -t sysfs sys sys
mount -t cgroup2 none sys/fs/cgroup
mount -t fusectl none sys/fs/fuse/connections
ln -s /proc/self/fd dev/fd
mkdir dev/shm
mount -t tmpfs tmpfs dev/shm
mount -t tmpfs tmpfs run
mount -t ext4 dev/vda var/tmp
ip link set lo up
cp /bin/busybox run/
# shellcheck disable=SC2016 # The other shell expands it.
exec switch_root /root /bin/bash -c '
  mount --make-rshared /
  PATH=/usr/sbin:/usr/bin:/sbin:/bin HOME=/var/tmp TMPDIR=/var/tmp bash -e /var/tmp/script
  echo "the script has ended with $?"
  /run/busybox poweroff -fn'
