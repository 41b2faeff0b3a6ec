#!/bin/bash
# Process 1 of a lab host, started in fresh mount, uts, ipc, net and pid namespaces.
# usage: host-init.sh NAME HOSTDIR; says READY by writing HOSTDIR/init.outer-pid.
set -euo pipefail
name=$1 dir=$2

# /proc is still the machine's: there, this process has the id by which the lab can end the host.
read -r outer_pid _ </proc/self/stat

mount --make-rprivate /
hostname "$name"
disk=$dir/disk
mkdir -p "$disk"
mount -o loop,noatime "$dir/disk.img" "$disk"

# Folders of the machine that this host may change: copy on write, the changes on the host's disk.
own_layer() {
  mkdir -p "$disk/layers$1" "$disk/layer-work$1"
  # xino: else a directory gets another inode number when the kernel has forgotten it, which tar takes for a rename.
  mount -t overlay -o "xino=on,lowerdir=$1,upperdir=$disk/layers$1,workdir=$disk/layer-work$1" overlay "$1"
}
# Folders that are the host's alone, plain ext4 of its disk.
own_folder() {
  mkdir -p "$disk/folders$1" "$1"
  mount --bind "$disk/folders$1" "$1"
}
[ -d "$disk/layers/etc" ] && is_new=no || is_new=yes
own_layer /etc
# The machine itself may be a member of a cluster. This hides its files only in the host's layer.
[ "$is_new" = no ] || rm -rf /etc/holdfast
own_layer /var/lib
own_layer /mnt
own_layer /opt
own_layer /usr/local/bin
own_folder /var/lib/docker
own_folder /var/lib/holdfast
[ -L /mnt/cluster ] || mkdir -p /mnt/cluster # the managed plugin makes it a link
mkdir -p /etc/holdfast

mount -t tmpfs -o mode=755 tmpfs /run
mkdir -p /run/docker/plugins /run/holdfast /run/lock
mount -t tmpfs -o mode=1777 tmpfs /dev/shm

# A new sysfs shows the network devices of this namespace; the control groups stay the machine's.
mkdir -p "$dir/cgroup"
mount --rbind /sys/fs/cgroup "$dir/cgroup"
mount -t sysfs sysfs /sys
mount --rbind "$dir/cgroup" /sys/fs/cgroup
umount -l "$dir/cgroup"

# --remove-destination: on some machines these are links into /run.
cp --remove-destination "$dir/hosts" /etc/hosts
echo "$name" >"$dir/hostname"
cp --remove-destination "$dir/hostname" /etc/hostname
# Nobody answers names here; a query must fail at once, not after a timeout.
echo 'nameserver 127.0.0.1' >"$dir/resolv.conf"
cp --remove-destination "$dir/resolv.conf" /etc/resolv.conf

mount -t proc proc /proc
# shellcheck source=test/lab/kubelet-init.sh
if [ -e "$dir/with-kubelet" ]; then source "${0%/*}/kubelet-init.sh"; fi
mount --make-rshared / # as on a host with systemd: FUSE mounts reach the engine and its containers
echo 1 >/proc/sys/net/ipv4/ip_forward

echo "$outer_pid" >"$dir/init.outer-pid.new"
mv "$dir/init.outer-pid.new" "$dir/init.outer-pid"

if [ -e "$dir/with-systemd" ]; then exec bash "${0%/*}/systemd-init.sh" "$dir"; fi

# bash as process 1 buries the orphans of the host while it waits.
while :; do
  sleep 86400 &
  wait $! || true
done
