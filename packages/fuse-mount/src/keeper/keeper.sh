#!/bin/sh
# Keeps a mount alive: owns the descriptor of /dev/fuse, so that the mount daemon may die or be
# replaced without any process losing its open files. POSIX sh; runs with dash, bash and busybox.
# Mounting and unmounting are left to a helper (steps.main.ts), which NODE runs.
#
#   keeper.sh [--adopt] [--volumes PATH] NODE HELPER MOUNTPOINT STATE_DIRECTORY COMMAND [ARGUMENT ...]
#   keeper.sh --watch DAEMON_PID
#
# The keeper itself runs the second form.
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
read_stat() {
  read -r fields 2>/dev/null <"/proc/$1/stat" || return 1
  # shellcheck disable=SC2086 # The fields are to be split.
  set -- ${fields##*) }
  parent=$2
  flags=$7
}

# Whether a signal has ended the main thread of a process (PF_SIGNALED), and the process is still there.
is_killed() {
  read_stat "$1" && [ $((flags & 1024)) -ne 0 ]
}

# A thread that has the kernel drop pages or names may be waiting for a request, and no signal ends that wait. So a killed
# daemon may stay until its successor has answered. 'wait' tells nothing of that: this looks each second, and wakes the keeper.
if [ "${1-}" = --watch ]; then
  trap 'kill "${!-}"; wait; exit 0' TERM
  trap '' HUP USR2
  while read_stat "$2" && [ "$parent" = "$PPID" ]; do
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
node=$1
helper_script=$2
mountpoint=$3
state=$4
shift 4

# Seconds that a daemon must have run for its death to count as the first in a row.
healthy_seconds=10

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

# say LEVEL EVENT MESSAGE: one line in the format of all parts (runtime/src/log-format.ts). MESSAGE must need no escapes in JSON.
# That takes processes. While none can be started, the message is written as it is.
say() {
  command eval '(log_line "$@") >&2' || echo "keeper: $3" >&2
}

log_line() {
  now=$(date -u +%Y-%m-%dT%H:%M:%S.%3NZ) || return
  # The date of busybox may know no milliseconds.
  case $now in *.[0-9][0-9][0-9]Z) ;; *) now=${now%.*}.000Z ;; esac
  printf '{"level":"%s","time":"%s","part":"keeper","event":"%s","message":"%s"}\n' "$1" "$now" "$2" "$3"
}

# helper STEP [PID ...]. One that was killed, or could not start, is run again.
helper() {
  for _ in 1 2 3 4 5; do
    "$node" --disable-sigusr1 --disable-warning=ExperimentalWarning "$helper_script" "$mountpoint" "$state" "$volumes" "$@" </dev/null
    case $? in 0) return 0 ;; 78) return 1 ;; *) sleep 1 ;; esac
  done
  say error mount.failed "the step '$1' keeps failing: see whether memory is short, or files of Holdfast are missing"
  return 1
}

is_mounted() {
  # The kernel writes blanks in paths as \040 there.
  escaped=$(printf '%s' "$mountpoint" | sed 's/\\/\\134/g; s/ /\\040/g')
  while read -r _ where type _; do
    case $type in fuse.holdfast | fuseblk.holdfast) [ "$where" != "$escaped" ] || return 0 ;; esac
  done </proc/mounts
  return 1
}

# Whether a holder keeps the connection alive. Sets $holder, and $held_memory to its descriptor of the tmpfs, or to '-'.
is_held() {
  read -r version holder held_device held_memory 2>/dev/null <"$state/holder" && [ "$version" = 1 ] || return 1
  # It is /fuse when the container that opened it is gone.
  case $(readlink "/proc/$holder/fd/$held_device" 2>/dev/null) in /dev/fuse | /fuse) ;; *) return 1 ;; esac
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
    say warn tmpfs.failed "cannot mount a tmpfs: unsent changes are kept on the disk, which is slower"
  fi
}

# Unmounts while no daemon runs. The kernel would wait for one to answer its last request, so the connection is ended first.
unmount_unserved() {
  exec 3>&-
  helper unmount-unserved "$lingering"
}

mount_device() {
  if ! (: <>/dev/fuse) 2>/dev/null; then
    say error mount.failed "cannot open /dev/fuse: load the fuse module, or give the container the device"
    exit 78
  fi
  # First: who sees the mount expects keeper.pid a moment later.
  provide_memory
  exec 3<>/dev/fuse
  helper mount || exit 78
}

# Goes on with the connection and the state of the last keeper.
adopt_device() {
  is_held || exit 78
  [ "$held_memory" = - ] || exec 4<"/proc/$holder/fd/$held_memory"
  exec 3<&0 </dev/null
  rm -f "$state/restarts"
  say info mount.adopted "taking over the mount with its open files"
}

# Another connection: whatever an earlier one left has no meaning.
forget_state() {
  rm -rf "$state/restarts" "$state/init.json" "$state/handles" "$state/locks" "$state/ended-locks" \
    "$state/void.json" "$state/watermark" "$state/metrics.sock" "$state/session" "$state/unsent" \
    "$state/sent" "$state/pages" "$state/requests" "$state/images" "$state/servers" "$state/watches.json" "$state/memory" "$state/holder"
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
  if read_stat "$watcher" && [ "$parent" = $$ ]; then kill "$watcher" 2>/dev/null; fi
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

# Between two daemons this is left until the next has started: that is the one which may have to be cut off.
unmount_if_stopping() {
  [ -n "$stopping" ] && [ -n "$daemon" ] && [ -z "$unmounting" ] || return 0
  if is_held; then
    hand_over
  else
    unmounting=1
    # In the background, since only the daemon, which must go on meanwhile, can let an unmount finish.
    (exec 3>&- && helper unmount "$daemon" $$) &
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
  say info mount.left "leaving the mount with its open files to the next keeper"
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

# The last process of a mount namespace unmounts its images as it ends, which waits for this file system. If that is this one or a
# daemon, the device must be closed first. With this descriptor, the kernel lets go of the namespace only after the files.
command exec 5</proc/self/ns/mnt

mkdir -p "$state" || exit 78
if [ -n "$adopting" ]; then
  helper prepare-adoption || exit 78
else
  helper prepare || exit 78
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
    unmount_unserved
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
    unmount_unserved || exit 78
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
