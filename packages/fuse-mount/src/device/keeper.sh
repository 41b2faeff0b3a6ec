#!/bin/sh
# Keeps a mount alive: owns the descriptor of /dev/fuse, so that the mount daemon may die or be
# replaced without any process losing its open files. POSIX sh; runs with dash, bash and busybox,
# with the mount of util-linux or of busybox.
#
#   keeper.sh [--adopt] [--volumes PATH] MOUNTPOINT STATE_DIRECTORY COMMAND [ARGUMENT ...]
#   keeper.sh [--volumes PATH] MOUNTPOINT STATE_DIRECTORY --unmount
#   keeper.sh --watch DAEMON_PID
#
# The second form only unmounts, as at TERM, for a daemon whose keeper was killed. The keeper itself runs the third.
# PATH is where the daemon shows the same file system to containers (see volumes-mount.ts).
# COMMAND is the mount daemon; it finds /dev/fuse as descriptor 3. Its exit status means:
#   0   the file system was unmounted: the keeper ends too
#   74  the same, but changes could not be sent: the keeper ends with 74, and leaves the file 'unsent'
#   78  it can never work like this (EX_CONFIG): unmount and end with 78, unless a holder lives
#   *   start it again, at once at first, then at growing distances; after the unmount: as 74
# HOLDFAST_BACKOFF_SECONDS tells it how long the keeper waited after the previous daemon. It has to keep other hosts waiting
# until that one's answers have expired in the kernel. Without the backoff, daemons that keep dying would never get that far.
# It gets TERM when it is to be replaced, and USR2 when it is to end though files are still open.
# Signals: TERM, INT: unmount and end, once no container has a volume any more. USR2 after these: cut
# containers off too. HUP: replace the daemon; not under 'holdfast run'.
# While a holder has the device too (see restart/holder.ts), this keeper leaves the mount to the next one instead of unmounting.
# That one gets --adopt, and the device as its standard input.
# Files in STATE_DIRECTORY: keeper.pid, daemon.pid, restarts, and what the daemon leaves to its successor.
# Where that lies on a disk, the link 'memory' leads the daemon to a tmpfs: its descriptor 4.
set -u

# Sets $parent and $flags of a process, see proc_pid_stat(5); fails when it is gone.
look_at() {
  read -r fields 2>/dev/null <"/proc/$1/stat" || return 1
  # shellcheck disable=SC2086 # The fields are to be split.
  set -- ${fields##*) }
  parent=$2
  flags=$7
}

# Whether a signal has ended the main thread of a process (PF_SIGNALED), and the process is still there.
is_killed() {
  look_at "$1" && [ $((flags & 1024)) -ne 0 ]
}

# A thread that has the kernel drop pages or names may be waiting for a request, and no signal ends that wait. So a killed
# daemon may stay until its successor has answered. 'wait' tells nothing of that: this looks each second, and wakes the keeper.
if [ "${1-}" = --watch ]; then
  trap 'kill "${!-}"; wait; exit 0' TERM
  trap '' HUP USR2
  while look_at "$2" && [ "$parent" = "$PPID" ]; do
    if is_killed "$2"; then kill -URG "$PPID"; fi
    sleep 1 &
    wait
  done
  exit 0
fi

adopting=
if [ "${1-}" = --adopt ]; then
  adopting=1
  shift
fi
volumes=
if [ "${1-}" = --volumes ]; then
  volumes=${2-}
  shift 2
fi
if [ $# -lt 3 ]; then
  echo "usage: keeper.sh [--adopt] [--volumes PATH] MOUNTPOINT STATE_DIRECTORY COMMAND [ARGUMENT ...]" >&2
  exit 2
fi
mountpoint=$1
state=$2
shift 2

# Seconds that a daemon must have run for its death to count as the first in a row.
healthy_seconds=10
# Seconds that files still open at the end may keep the mount, out of sight, before it is cut off.
linger_seconds=10
# Seconds that the daemon then has to send what is left: more than it waits for a quorum by default.
sending_seconds=60

daemon=
stopping=
unmounting=
replacing=
# A daemon that was killed, and of which a thread may still wait for the next one.
lingering=
failures=0
# Times that the daemon ended without being asked to, for who looks after the host.
restarts=0
export HOLDFAST_BACKOFF_SECONDS=0

# say LEVEL EVENT MESSAGE: one line in the format of all parts (waiting/src/log-format.ts).
# That takes processes. While none can be started, the message is written as it is.
say() {
  command eval '(log_line "$@") >&2' || echo "keeper: $3" >&2
}

log_line() {
  now=$(date -u +%Y-%m-%dT%H:%M:%S.%3NZ) || return
  # The date of busybox may know no milliseconds.
  case $now in *.[0-9][0-9][0-9]Z) ;; *) now=${now%.*}.000Z ;; esac
  # As a string of JSON: all lines joined, without control characters, and with \ and " escaped.
  message=$(printf '%s\n' "$3" | sed -e :a -e '$!N' -e '$!ba' -e 's/[[:cntrl:]]/ /g; s/[\\"]/\\&/g')
  [ -n "$message" ] &&
    printf '{"level":"%s","time":"%s","part":"keeper","event":"%s","message":"%s"}\n' "$1" "$now" "$2" "$message"
}

# Whether the mountpoint, or another path, has a mount of ours.
is_mounted() {
  # The kernel writes blanks in paths as \040 there.
  escaped=$(printf '%s' "${1:-$mountpoint}" | sed 's/\\/\\134/g; s/ /\\040/g')
  while read -r _ where type _; do
    case $type in fuse.holdfast | fuseblk.holdfast) [ "$where" != "$escaped" ] || return 0 ;; esac
  done </proc/mounts
  return 1
}

# holds_device PID [DESCRIPTOR]: whether a process has the device. A keeper and a mount daemon have it as descriptor 3.
holds_device() {
  # It is /fuse when the container that opened it is gone.
  case $(readlink "/proc/$1/fd/${2-3}" 2>/dev/null) in /dev/fuse | /fuse) ;; *) return 1 ;; esac
}

# Whether a holder keeps the connection alive. Sets $holder, and $held_memory to its descriptor of the tmpfs, or to '-'.
is_held() {
  read -r version holder held_device held_memory 2>/dev/null <"$state/holder" &&
    [ "$version" = 1 ] && holds_device "$holder" "$held_device"
}

# A mount whose keeper and daemon are gone answers ENOTCONN for ever; nothing of it can be saved.
replace_dead_mount() {
  if is_held; then
    say error mount.refused "process $holder holds $mountpoint for an upgrade: 'holdfast run' takes it over"
    exit 78
  fi
  for file in "$state/keeper.pid" "$state/daemon.pid"; do
    owner=$(cat "$file" 2>/dev/null)
    if [ -n "$owner" ] && holds_device "$owner"; then
      say error mount.refused "process $owner serves $mountpoint already: unmount it first"
      exit 78
    fi
  done
  say warn mount.replaced "unmounting what a killed keeper left at $mountpoint"
  # A daemon that cannot end keeps the connection alive: -f ends both, also when the mount is busy and stays.
  if [ -n "$owner" ] && is_killed "$owner"; then umount -f -c "$mountpoint" 2>/dev/null; fi
  ! is_mounted || umount -l "$mountpoint" || exit 78
}

# A daemon outlives its mount while files are open or changes unsent. It needs its state until then.
refuse_beside_daemon() {
  owner=$(cat "$state/daemon.pid" 2>/dev/null)
  # Another process may have that number by now.
  if holds_device "$owner" && tr '\0' '\n' <"/proc/$owner/cmdline" | grep -qxF -- "$state"; then
    say error mount.refused "process $owner of an earlier mount at $mountpoint has not ended yet: 'holdfast umount' waits for it"
    exit 78
  fi
}

# Containers that have a volume keep it: theirs is a mount of its own.
hide_volumes() {
  while [ -n "$volumes" ] && is_mounted "$volumes"; do
    umount -l "$volumes" || break
  done
}

# Prints the places at which a device is mounted, the latest first, as the kernel writes them.
places_of() {
  places=
  while read -r source where _; do
    if [ "$source" = "$1" ]; then places="$where $places"; fi
  done </proc/mounts
  printf '%s' "$places"
}

# A driver that has ended during a snapshot leaves its image frozen, and after the unmount nobody could thaw it.
# This may wait for the cluster, so it goes on in the background, with a descriptor of the image's first mount.
thaw_image() {
  first=
  for place in $(places_of "$1"); do first=$(printf '%b' "$place"); done
  [ -d "$first" ] || return 0
  { PATH="$PATH:/usr/sbin:/sbin" fsfreeze --unfreeze /proc/self/fd/6 >/dev/null 2>&1 & } 6<"$first"
}

# Unmounts the block volumes, whose files show below the mountpoint. Their images keep this file system until all is written.
# Containers that have one keep it. The last unmount waits for the cluster, so only its beginning is waited for.
unmount_images() {
  escaped=$(printf '%s' "$mountpoint" | sed 's/\\/\\134/g; s/ /\\040/g')
  devices=
  while read -r source where type _; do
    [ "$type" != fuseblk.holdfast ] || continue
    case "$source $where" in "/dev/loop"*" $escaped/"*) devices="$devices $source" ;; esac
  done </proc/mounts
  for device in $devices; do
    thaw_image "$device"
    for place in $(places_of "$device"); do
      umount -l "$(printf '%b' "$place")" 2>/dev/null &
      while kill -0 $! 2>/dev/null && places_of "$device" | grep -qF -- "$place "; do sleep 0.05; done
    done
  done
}

# Unsent changes that lie on a disk are written to it whenever anybody syncs there. So they get a tmpfs that is
# mounted nowhere. It lasts while this process or a daemon has it open, and nothing is left when both are killed.
provide_memory() {
  [ "$(stat -f -c %T "$state")" != tmpfs ] || return 0
  mkdir -p "$state/memory" || return 0
  # 'command': without it, a failure to open would end this shell, and leave a mount that nobody serves.
  mount -t tmpfs -o mode=0700,nosuid,nodev,noexec holdfast "$state/memory" 2>/dev/null &&
    command exec 4<"$state/memory"
  failed=$?
  # More than once: an earlier keeper may have been killed right here.
  while umount -l "$state/memory" 2>/dev/null; do :; done
  if rmdir "$state/memory" && [ "$failed" -eq 0 ]; then
    ln -s /proc/self/fd/4 "$state/memory"
  else
    say warn tmpfs.failed "cannot mount a tmpfs: unsent changes are kept on the disk of $state, which is slower"
  fi
}

# -i: no helper program; the kernel is told the descriptor itself.
# max_read: the kernel counts requests in pages, and with those of 16 or 64 KiB would ask for more than the daemon answers.
mount_as() {
  mount -i -t "$1.holdfast" -o "${3-}nosuid,nodev,fd=3,rootmode=40000,user_id=0,group_id=0,default_permissions,allow_other,max_read=1048576" \
    "$2" "$mountpoint" 2>&1
}

# Whether this kernel passes sync(2) and syncfs(2) on to a mount on a block device, and to no other.
syncs_only_block_devices() {
  IFS=.-+ read -r major minor _ </proc/sys/kernel/osrelease || return 1
  [ $((major * 1000 + minor)) -ge 6018 ] && [ $((major * 1000 + minor)) -lt 7004 ]
}

# A container's /dev has no loop devices. The first try to mount makes the kernel add a free one.
make_loop_nodes() {
  [ -e /dev/loop-control ] || mknod -m 600 /dev/loop-control c 10 237
  for loop in /sys/block/loop*; do
    [ ! -e "/dev/${loop##*/}" ] && IFS=: read -r major minor <"$loop/dev" &&
      mknod -m 600 "/dev/${loop##*/}" b "$major" "$minor"
  done
}

# Mounts on an empty loop device, which nobody reads and which goes with the mount. Sets $refusal.
mount_on_loop() {
  : >"$state/device"
  for _ in 1 2 3; do
    make_loop_nodes 2>/dev/null
    refusal=$(mount_as fuseblk "$state/device" loop,) && break
  done
  rm -f "$state/device"
  is_mounted && return
  say warn sync.unheard "cannot mount on a loop device, so sync(2) and syncfs(2) will not wait for this mount: allow loop devices, or use 'sync $mountpoint' ($refusal)"
  return 1
}

# Unmounts while no daemon runs. The kernel would wait for one to answer its last request, so the connection is ended first.
unmount_unserved() {
  exec 3>&-
  # A killed daemon may still have the device.
  if [ -n "$lingering" ] && is_killed "$lingering"; then umount -f -c "$mountpoint" 2>/dev/null; fi
  hide_volumes
  ! is_mounted || umount -l "$mountpoint"
}

mount_device() {
  if ! command -v mount >/dev/null; then
    say error mount.failed "the program 'mount' is missing: install it (util-linux or busybox) on the host, or in the image"
    exit 78
  fi
  if ! (: <>/dev/fuse) 2>/dev/null; then
    say error mount.failed "cannot open /dev/fuse: load the fuse module, or give the container the device"
    exit 78
  fi
  # First: who sees the mount expects keeper.pid a moment later.
  provide_memory
  exec 3<>/dev/fuse
  if syncs_only_block_devices && mount_on_loop; then return; fi
  if ! refusal=$(mount_as fuse holdfast); then
    say error mount.failed "cannot mount at $mountpoint: a directory and the right to mount (root, CAP_SYS_ADMIN) are needed ($refusal)"
    exit 78
  fi
}

# Goes on with the connection and the state of the last keeper.
adopt_device() {
  is_held || exit 78
  [ "$held_memory" = - ] || exec 4<"/proc/$holder/fd/$held_memory"
  exec 3<&0 </dev/null
  rm -f "$state/restarts"
  say info mount.adopted "taking over $mountpoint with its open files"
}

# Another connection: whatever an earlier one left has no meaning.
forget_state() {
  rm -rf "$state/restarts" "$state/init.json" "$state/handles" "$state/locks" "$state/ended-locks" \
    "$state/void.json" "$state/watermark" "$state/metrics.sock" "$state/session" "$state/unsent" \
    "$state/sent" "$state/pages" "$state/requests" "$state/images" "$state/servers" "$state/memory" "$state/holder"
  # Not with the others: it may have a mount.
  rmdir "$state/volumes" 2>/dev/null || :
}

# Sleeps so many seconds, once a process can be started again. Outside of 'command eval', a failed fork ends this shell.
# Bash ends all the same, after 15 s of its own tries. A sleep that a signal has cut short does not count as backoff.
rest() {
  until command eval "sleep $1 && HOLDFAST_BACKOFF_SECONDS=$1; :" 2>/dev/null; do :; done
}

# Sets $now, in seconds. Needs no process, and does not jump.
read_clock() {
  IFS=. read -r now _ </proc/uptime || now=0
}

start_daemon() {
  read_clock
  started=$now
  until command eval '"$@" &'; do rest 1; done
  child=$!
  until command eval '/bin/sh "$0" --watch "$child" >/dev/null 2>&1 3>&- 4>&- &'; do rest 1; done
  watcher=$!
  # Not sooner: from now on TERM starts a process, and so changes $!.
  daemon=$child
  echo "$daemon" >"$state/daemon.pid"
}

end_watcher() {
  if look_at "$watcher" && [ "$parent" = $$ ]; then kill "$watcher" 2>/dev/null; fi
}

# Waits for the daemon to end; a trapped signal only interrupts the wait. The shell's own "Killed" is kept out of the log.
wait_daemon() {
  while :; do
    wait "$daemon" 2>/dev/null
    status=$?
    kill -0 "$daemon" 2>/dev/null || break
    if is_killed "$daemon"; then
      status=137
      lingering=$daemon
      return
    fi
  done
  # The status is that of the signal when the daemon ended during its trap. 127: it has been asked for before.
  wait "$daemon" 2>/dev/null
  again=$?
  [ "$again" -eq 127 ] || status=$again
}

# Whether a daemon and this keeper are gone within so many seconds.
ends_within() {
  left=$2
  while holds_device "$1" || holds_device $$; do
    [ "$left" -gt 0 ] || return 1
    sleep 1
    left=$((left - 1))
  done
}

# In the background, since only the daemon, which must go on meanwhile, can let an unmount finish.
unmount() {
  (
    unmount_images
    hide_volumes
    # A daemon that is starting may show them again until the unmount: so they are hidden once more after it.
    # -c: without a look at the file system first, which would wait for the cluster.
    if umount -c "$mountpoint" 2>/dev/null; then
      hide_volumes
      exit 0
    fi
    is_mounted || exit 0
    say warn mount.busy "files are open below $mountpoint: unmounting it from sight"
    umount -l "$mountpoint"
    hide_volumes
    ends_within "$1" "$linger_seconds" && exit 0
    # A daemon that ended just before the unmount has a successor.
    if holds_device $$; then set -- "$(cat "$state/daemon.pid")"; fi
    # Without the daemon and the keeper the connection ends, and with it the last open file.
    kill -USR2 "$1"
    ends_within "$1" "$sending_seconds" || kill -KILL "$1"
  ) 3>&- &
}

# Between two daemons this is left until the next has started: that is the one which may have to be cut off.
unmount_if_stopping() {
  [ -n "$stopping" ] && [ -n "$daemon" ] && [ -z "$unmounting" ] || return 0
  if is_held; then
    hand_over
  else
    unmounting=1
    unmount "$daemon"
  fi
}

# No container or service can stop while it has a lingering thread. So this daemon first gives that thread its answer.
hand_over() {
  replacing=1
  (
    while [ -n "$lingering" ] && is_killed "$lingering"; do sleep 1; done
    kill -TERM "$daemon" 2>/dev/null
  ) 3>&- &
}

# Ends this keeper, and leaves the mount and its state as they are.
leave_if_stopping() {
  [ -n "$stopping" ] && [ -z "$unmounting" ] && is_held || return 0
  if [ -n "$lingering" ] && is_killed "$lingering"; then return; fi
  say info mount.left "leaving $mountpoint with its open files to the next keeper"
  rm -f "$state/daemon.pid" "$state/keeper.pid"
  exit 0
}

on_term() {
  stopping=1
  unmount_if_stopping
}

on_usr2() {
  if [ -n "$unmounting" ] && [ -n "$daemon" ]; then
    kill -USR2 "$daemon" 2>/dev/null
  else
    unmount_if_stopping
  fi
}

on_hup() {
  if [ -n "$daemon" ]; then
    replacing=1
    kill -TERM "$daemon" 2>/dev/null
  fi
}

clean_up() {
  exec 3>&-
  rm -f "$state/daemon.pid" "$state/keeper.pid" "$state/session/identity.json"
}

if [ "$1" = --unmount ]; then
  unmount "$(cat "$state/daemon.pid")"
  exit 0
fi

# The last process of a mount namespace unmounts its images as it ends, which waits for this file system. If that is this one or a
# daemon, the device must be closed first. With this descriptor, the kernel lets go of the namespace only after the files.
command exec 5</proc/self/ns/mnt

mkdir -p "$state" || exit 78
if [ -z "$adopting" ] && is_mounted; then
  replace_dead_mount
fi
refuse_beside_daemon
if [ -z "$adopting" ]; then
  hide_volumes
  forget_state
fi
trap on_term TERM INT
trap on_hup HUP
# A part of 'holdfast run' leaves the terminal's signals to it, and gets TERM when it is its turn.
if [ "${HOLDFAST_SUPERVISOR-}" = "$PPID" ]; then
  trap : INT HUP
fi
trap on_usr2 USR2
# PIPE: the mount outlasts the reader of its log.
trap : URG PIPE
if [ -n "$adopting" ]; then adopt_device; else mount_device; fi
echo $$ >"$state/keeper.pid"

while :; do
  leave_if_stopping
  if [ -n "$stopping" ] && [ ! -e "$state/init.json" ]; then
    # The signal came while this was being mounted. Nobody was served.
    unmount_unserved 2>/dev/null
    status=0
  else
    start_daemon "$@"
    unmount_if_stopping
    wait_daemon
    daemon=
    end_watcher
  fi
  if [ "$status" -ne 0 ] && [ -n "$stopping" ] && ! is_mounted; then
    # No successor will send what it had left. One that never served anybody had nothing.
    if [ -e "$state/init.json" ]; then status=74; else status=0; fi
  fi
  if [ "$status" -eq 74 ]; then
    say error changes.unsent "unmounted, but the cluster may not have got the last changes: what was not synced may be lost"
    forget_state
    : >"$state/unsent"
    clean_up
    exit 74
  fi
  if [ "$status" -eq 0 ]; then
    clean_up
    # Nobody succeeds this daemon. The log of whoever started the keeper goes as well: it ended well.
    forget_state
    rm -f "$state/log"
    rmdir "$state" 2>/dev/null
    exit 0
  fi
  leave_if_stopping
  # During an upgrade, the earlier build can still serve it.
  if [ "$status" -eq 78 ] && ! is_held; then
    unmount_unserved
    clean_up
    exit 78
  fi
  if [ ! -e "$state/init.json" ]; then
    # The kernel introduces itself only once; nobody can have used this connection yet.
    say warn mount.repeated "the mount daemon ended with status $status before it was ready: mounting again"
    unmount_unserved
    forget_state
    mount_device
  fi
  read_clock
  if [ $((now - started)) -ge "$healthy_seconds" ]; then
    failures=0
  fi
  failures=$((failures + 1))
  if [ -z "$replacing" ]; then
    restarts=$((restarts + 1))
    echo "$restarts" >"$state/restarts"
    # 'holdfast run' counts this event (host/src/part-health.ts).
    say warn daemon.ended "the mount daemon ended with status $status: starting it again"
  else
    say info daemon.replaced "the mount daemon ended with status $status, as it was asked to: starting it again"
  fi
  replacing=
  HOLDFAST_BACKOFF_SECONDS=0
  case $failures in
    1 | 2) ;;
    3 | 4) rest 0.2 ;;
    5 | 6) rest 1 ;;
    *) rest 5 ;;
  esac
done
