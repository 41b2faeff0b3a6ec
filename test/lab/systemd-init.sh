#!/bin/bash
# Makes systemd process 1 of a lab host; host-init.sh ends with it. usage: systemd-init.sh HOSTDIR
# It gets none of the machine's units, which would clean the machine's /tmp, load modules and set its clock.
set -euo pipefail
dir=$1
units=/etc/systemd/system

mkdir -p "$dir/disk/units"
mount --bind "$dir/disk/units" $units
for target in sysinit basic multi-user network-online; do
  printf '[Unit]\nDescription=%s\nAllowIsolate=yes\n' $target >$units/$target.target
done
cat >$units/docker.service <<END
[Service]
Type=notify
Environment="PATH=$PATH"
ExecStart=$(command -v dockerd) --config-file $dir/daemon.json
StandardOutput=append:$dir/dockerd.log
KillMode=process
TasksMax=infinity
END
# There is no journal.
mkdir -p /etc/systemd/system.conf.d $units/holdfast.service.d
printf '[Manager]\nDefaultStandardOutput=null\n' >/etc/systemd/system.conf.d/lab.conf
printf '[Service]\nStandardOutput=append:%s\n' "$dir/holdfast.log" >$units/holdfast.service.d/log.conf
md5sum <<<"$dir" | cut -c 1-32 >/etc/machine-id

# It takes the control group in which it starts for its own, and must not add or remount hierarchies of the machine.
if [ ! -e /sys/fs/cgroup/cgroup.controllers ]; then
  group=$(sed -n 's/^[0-9]*:freezer://p' /proc/self/cgroup)/systemd
  mount -t tmpfs -o mode=755 tmpfs "$dir/cgroup"
  for hierarchy in /sys/fs/cgroup/*; do
    mkdir "$dir/cgroup/${hierarchy##*/}"
    mount --bind "$hierarchy" "$dir/cgroup/${hierarchy##*/}"
  done
  mount -o remount,ro "$dir/cgroup"
  umount -l /sys/fs/cgroup
  mount --rbind "$dir/cgroup" /sys/fs/cgroup
  mount --make-rprivate "$dir/cgroup"
  umount -l "$dir/cgroup"
  for hierarchy in /sys/fs/cgroup/{systemd,unified}; do
    [ -d "$hierarchy" ] || continue
    mkdir -p "$hierarchy$group"
    echo 0 >"$hierarchy$group/cgroup.procs"
  done
fi
# Nor may it change the kernel's settings, or use the machine's console.
for path in /proc/sys/{fs,kernel,vm}; do mount --bind -o ro "$path" "$path"; done
touch "$dir/systemd.log"
if [ -e /dev/console ]; then mount --bind "$dir/systemd.log" /dev/console; fi

until ip link show eth0 up 2>/dev/null | grep -q eth0; do sleep 0.05; done
exec env container=holdfast-lab SYSTEMD_UNIT_PATH=$units SYSTEMD_GENERATOR_PATH=/nonexistent \
  /lib/systemd/systemd --unit=multi-user.target --log-target=console
