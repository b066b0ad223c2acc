#!/usr/bin/env bash
# Starts a Slurm cluster of virtual nodes on this machine, all of it on loopback and in one folder.
#
#   eval "$(tests/suites/system/harness/slurm/up.sh DIR [NODES [GPUS]] [NAME=VALUE]...)"
#   tests/suites/system/harness/slurm/down.sh DIR
#
# Needs Linux and root. NODES defaults to 2 and GPUS (fake devices per node) to 1. NAME=VALUE replaces
# a line of slurm.conf. Jobs in the default partition `gpu` preempt those in `grace` (cancelled after
# 20 s) and `scavenge` (requeued). Logs stay in DIR/log.
set -uo pipefail

fail() { echo "slurm cannot run here: $*" >&2; exit 1; }
# Prints the first error in a daemon's output or log.
last() { cat "$dir/log/$1".{out,log} 2>/dev/null | grep -E 'fatal|error' | grep -v 'mpi\|MPI' | head -n 1; }

dir=${1:-}; [ -n "$dir" ] || { echo 'usage: up.sh DIR [NODES [GPUS]] [NAME=VALUE]...' >&2; exit 2; }
shift
nodes=2 gpus=1
case ${1:-} in [0-9]*) nodes=$1; shift ;; esac
case ${1:-} in [0-9]*) gpus=$1; shift ;; esac
[ "$nodes" -ge 1 ] && [ "$nodes" -le 20 ] || { echo 'up.sh: NODES is 1 to 20' >&2; exit 2; }

[ "$(uname -s)" = Linux ] || fail 'it needs Linux.'
[ "$(id -u)" = 0 ] || fail 'its daemons must be started by root.'
here=$(cd "$(dirname "$0")" && pwd)
mkdir -p "$dir" && dir=$(cd "$dir" && pwd) || fail "the folder $dir cannot be made."
[ ${#dir} -le 80 ] || fail "the path of the folder is longer than the 80 characters that a socket in it allows."
# The contents are deleted below, so the folder must be new, empty or from an earlier run.
[ -e "$dir/.slurm-for-tests" ] || [ -z "$(ls -A "$dir")" ] || fail "the folder $dir has files of something else in it."
: >"$dir/.slurm-for-tests" || fail "nothing can be written in $dir."
case $dir in *[[:space:]]*) fail 'the path of the folder has a space in it.' ;; esac
"$here/down.sh" "$dir" || fail "an earlier cluster in $dir does not end."

hash slurmctld slurmd sbatch munged 2>/dev/null ||
  fail 'install the packages slurmctld, slurmd, slurm-client and munge.'

rm -rf "${dir:?}"/{munge,state,spool,log,run,dev}
mkdir -p "$dir"/{munge,state,spool,log,run,dev} && chmod 755 "$dir" "$dir/munge"

# Consecutive free ports below the ephemeral range
busy() { (exec 3<>"/dev/tcp/127.0.0.1/$1") 2>/dev/null; }
for _ in $(seq 50); do
  port=$((10000 + RANDOM % 20000))
  for ((i = 0; i <= nodes; i++)); do busy $((port + i)) && continue 2; done
  break
done

# A job's processes are found by their cgroup, as on a real cluster, where the kernel has version 1
# mounted and lets us. Elsewhere they are found by their parents: what detaches itself is not ended.
track=linuxproc
probe=/sys/fs/cgroup/freezer/slurm-probe-$$
if mkdir "$probe" 2>/dev/null; then rmdir "$probe"; track=cgroup; fi

host=$(uname -n); host=${host%%.*}
{
  cat <<CONF
ClusterName=test
SlurmctldHost=$host(127.0.0.1)
SlurmctldPort=$port
SlurmUser=root
SlurmdUser=root
AuthType=auth/munge
AuthInfo=socket=$dir/munge/socket,cred_expire=5
CommunicationParameters=NoInAddrAny,NoCtldInAddrAny
StateSaveLocation=$dir/state
SlurmdSpoolDir=$dir/spool/%n
SlurmctldPidFile=$dir/run/slurmctld.pid
SlurmdPidFile=$dir/run/slurmd-%n.pid
SlurmctldLogFile=$dir/log/slurmctld.log
SlurmdLogFile=$dir/log/slurmd-%n.log
ProctrackType=proctrack/$track
TaskPlugin=task/none
JobAcctGatherType=jobacct_gather/none
AccountingStorageType=accounting_storage/none
JobCompType=jobcomp/filetxt
JobCompLoc=$dir/log/jobs.txt
MpiDefault=none
SelectType=select/cons_tres
SelectTypeParameters=CR_Core
SchedulerParameters=sched_min_interval=0,sched_interval=2,bf_interval=1,batch_sched_delay=0,default_queue_depth=100
SlurmdParameters=config_overrides
PreemptType=preempt/partition_prio
PreemptMode=REQUEUE
FirstJobId=$((port * 100))
KillWait=30
ReturnToService=2
GresTypes=gpu
CONF
  for ((i = 1; i <= nodes; i++)); do
    echo "NodeName=node$i NodeHostname=node$i NodeAddr=127.0.0.1 Port=$((port + i)) CPUs=16 RealMemory=16000 Gres=gpu:$gpus State=UNKNOWN"
  done
  cat <<CONF
PartitionName=gpu Nodes=ALL Default=YES MaxTime=INFINITE DefaultTime=60 PriorityTier=10
PartitionName=grace Nodes=ALL MaxTime=INFINITE DefaultTime=60 PriorityTier=1 PreemptMode=CANCEL GraceTime=20
PartitionName=scavenge Nodes=ALL MaxTime=INFINITE DefaultTime=60 PriorityTier=1 PreemptMode=REQUEUE GraceTime=0
CONF
} >"$dir/slurm.conf"
for setting in "$@"; do
  case $setting in *=*) ;; *) echo "up.sh: $setting is not NAME=VALUE" >&2; exit 2 ;; esac
  sed -i "/^${setting%%=*}=/Id" "$dir/slurm.conf"
  sed -i "1i $setting" "$dir/slurm.conf"
done
printf 'CgroupAutomount=no\nConstrainCores=no\nConstrainDevices=no\n' >"$dir/cgroup.conf"
: >"$dir/gres.conf"
if [ "$gpus" -gt 0 ]; then
  # Slurm requires device files for GPUs but never opens them, so these are copies of /dev/null.
  for ((i = 0; i < gpus; i++)); do
    mknod "$dir/dev/gpu$i" c 1 3 2>/dev/null || fail 'devices for its GPUs cannot be made; GPUS 0 does without.'
  done
  echo "NodeName=node[1-$nodes] Name=gpu File=$dir/dev/gpu[0-$((gpus - 1))]" >"$dir/gres.conf"
fi
export SLURM_CONF=$dir/slurm.conf

# Our own munged, with a key of its own; --force since it would refuse a folder that only root sees
(umask 077; head -c 128 /dev/urandom >"$dir/munge/key")
munged --force --key-file="$dir/munge/key" --socket="$dir/munge/socket" --pid-file="$dir/run/munged.pid" \
  --log-file="$dir/log/munged.log" --seed-file="$dir/munge/seed" --num-threads=2 </dev/null >"$dir/log/munged.out" 2>&1 ||
  fail "munged does not start: $(tail -n 1 "$dir/log/munged.out")"
stop() { local why=$1; "$here/down.sh" "$dir" >/dev/null 2>&1; fail "$why"; }
slurmctld -f "$SLURM_CONF" </dev/null >"$dir/log/slurmctld.out" 2>&1 ||
  stop "slurmctld does not start: $(last slurmctld)"
for ((i = 1; i <= nodes; i++)); do
  slurmd -f "$SLURM_CONF" -N "node$i" </dev/null >"$dir/log/slurmd-node$i.out" 2>&1 ||
    stop "slurmd does not start: $(last "slurmd-node$i")"
done
for ((t = 0; t < 150; t++)); do
  [ "$(sinfo -h -N -p gpu -t idle -o %n 2>/dev/null | wc -l)" = "$nodes" ] && break
  sleep 0.1
done
[ "$t" -lt 150 ] || stop "its nodes do not become idle within 15 s: $(last slurmctld)"

echo "export SLURM_CONF=$dir/slurm.conf" | tee "$dir/env"
echo "# nodes node1 to node$nodes, $gpus GPU each; partitions gpu (default), grace and scavenge; processes by $(sed -n "s,^ProctrackType=proctrack/,,Ip" "$dir/slurm.conf")"
echo "# end it: $here/down.sh $dir"
