#!/usr/bin/env bash
# Ends the cluster that up.sh started in DIR, with its jobs, and nothing else. DIR stays, with its logs.
# usage: down.sh DIR
set -uo pipefail
[ -n "${1:-}" ] || { echo 'usage: down.sh DIR' >&2; exit 2; }
dir=$(cd "$1" 2>/dev/null && pwd) || exit 0
ls "$dir"/run/*.pid >/dev/null 2>&1 || exit 0
export SLURM_CONF=$dir/slurm.conf

# Whether a process still is the one that was started: its arguments name this folder.
ours() { tr '\0' ' ' 2>/dev/null <"/proc/$1/cmdline" | grep -qF -- "$dir/"; } 2>/dev/null

# Kills all descendants of a slurmstepd, including detached ones.
kill_below() {
  local group child
  for child in $(pgrep -P "$1"); do
    group=$(sed -n 's/^[0-9]*:freezer://p' "/proc/$child/cgroup" 2>/dev/null)
    case $group in
      */job_*/step_*) xargs -r kill -KILL <"/sys/fs/cgroup/freezer$group/cgroup.procs" 2>/dev/null ;;
      *) kill_tree "$child" ;;
    esac
  done
}
kill_tree() {
  local child children; children=$(pgrep -P "$1")
  kill -KILL "$1" 2>/dev/null
  for child in $children; do kill_tree "$child"; done
}

# Lists this cluster's slurmstepd processes, recognised by their open log files.
keepers() {
  local pid
  for pid in $(pgrep -x slurmstepd); do
    readlink "/proc/$pid/fd/"* 2>/dev/null | grep -qF -- "$dir/" && echo "$pid"
  done
}

# Cancel jobs first, while the controller is still running.
ctld=$(cat "$dir/run/slurmctld.pid" 2>/dev/null)
if [ -n "$ctld" ] && ours "$ctld"; then
  jobs=$(timeout 5 squeue -h -o %A 2>/dev/null)
  if [ -n "$jobs" ]; then
    # shellcheck disable=SC2086
    timeout 5 scancel $jobs 2>/dev/null
    # Kill the remaining jobs now instead of after KillWait.
    for _ in $(seq 20); do
      [ -z "$(keepers)" ] && break
      for pid in $(keepers); do kill_below "$pid"; done
      sleep 0.1
    done
  fi
fi

# All daemons at once, and by force after a second: nobody needs their state.
# They remove their pid files before they have ended, so the ids are kept here.
daemons=()
for file in "$dir"/run/*.pid; do
  pid=$(cat "$file" 2>/dev/null) && [ -n "$pid" ] && ours "$pid" && daemons+=("$pid")
  rm -f "$file"
done
for turn in $(seq 11); do
  left=0
  for pid in "${daemons[@]}"; do
    ours "$pid" || continue
    left=1
    [ "$turn" = 1 ] && kill "$pid" 2>/dev/null
    [ "$turn" = 11 ] && kill -KILL "$pid" 2>/dev/null
  done
  [ "$left" = 0 ] && break
  sleep 0.1
done
for pid in $(keepers); do kill_below "$pid"; kill -KILL "$pid" 2>/dev/null; done
# Remove the empty cgroups, unless another cluster is running.
ps -C slurmd -o stat= | grep -qv Z ||
  find /sys/fs/cgroup/freezer/slurm_node* -depth -type d -exec rmdir {} + 2>/dev/null
exit 0
