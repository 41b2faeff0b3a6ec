# shellcheck shell=bash
# The part of host-init.sh that makes a host safe for a kubelet. It runs before the host's mounts are shared.

# The host has copies of the machine's FUSE mounts, which would keep these alive after their owners have unmounted them.
awk '$3 ~ /^fuse(blk)?($|\.)/ { print $2 }' /proc/mounts | tac | while read -r copy; do
  umount --lazy --no-canonicalize --internal-only "$copy" || true
done

# containerd cannot put its overlays on an overlay, and the logs of pods must not reach the machine's /var/log.
for folder in /var/lib/containerd /var/lib/kubelet /var/lib/etcd /var/log; do own_folder "$folder"; done
if [ "${is_new?}" = yes ]; then
  rm -f /etc/machine-id
  tr -d - </proc/sys/kernel/random/uuid >/etc/machine-id
fi

# Each kubelet ends what it does not know below /kubepods. So it must see only the host's own control groups, also in the
# list of mounts. Mounted anew in the host's namespace, a hierarchy has the host's group as its root.
hierarchies=$(awk '$3 == "cgroup" && !seen[$2]++ { print $2, $4 }' /proc/mounts)
while umount --lazy /sys 2>/dev/null; do :; done
mount -t sysfs sysfs /sys
mount -t tmpfs -o mode=755 tmpfs /sys/fs/cgroup
for controller in cpu cpuacct cpuset memory devices freezer blkio pids systemd; do
  mkdir "/sys/fs/cgroup/$controller"
  options=$(grep -E -m 1 " .*[,=]$controller(,|\$)" <<<"$hierarchies" | cut -d ' ' -f 2)
  mount -t cgroup -o "$options" cgroup "/sys/fs/cgroup/$controller"
done

# A kubelet wants these values, and would set them for the WHOLE MACHINE. Plain files that have them already cover the
# settings. Should one be missing here, protectKernelDefaults makes the kubelet stop instead of writing.
mkdir /run/masks
while read -r setting value; do
  echo "$value" >"/run/masks/$setting"
  mount --bind "/run/masks/$setting" "/proc/sys/${setting//.//}"
done <<END
kernel.keys.root_maxbytes 25000000
kernel.keys.root_maxkeys 1000000
kernel.panic 10
kernel.panic_on_oops 1
vm.overcommit_memory 1
vm.panic_on_oom 0
END
