#!/bin/sh
# Boots the system in folder $1 with systemd-nspawn, and again whenever it stops. Further arguments
# go to systemd-nspawn. Run it in new mount, PID and cgroup namespaces, so that the host sees nothing.
set -eu
root=$1
shift
mount -t tmpfs tmpfs /run
mount -t cgroup2 cgroup2 /sys/fs/cgroup
# A second disk, whose files outlast a reboot.
mkdir /run/disk
mount -t tmpfs tmpfs /run/disk
while :; do
  systemd-nspawn --boot --directory="$root" --machine=lab --register=no --keep-unit --quiet \
    --console=passive --private-network --link-journal=no --resolv-conf=off --timezone=off \
    --bind=/run/disk:/media/disk "$@" || echo "The machine has stopped with code $?"
  sleep 1
done
