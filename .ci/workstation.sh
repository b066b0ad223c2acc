#!/usr/bin/env bash
# Runs a command as the ordinary account ann, on a machine that seems to have systemd, a desktop, a
# GPU and Slurm. Start it as root in a new mount namespace, so that the real machine does not change.
# Usage: workstation.sh FOLDER UID NODE_PREFIX COMMAND... The FOLDER is mounted at /home.
set -euo pipefail
PATH=/usr/sbin:/usr/bin:/sbin:/bin
umask 022
cd "$1"
uid=$2
node_prefix=$3
shift 3

# Each stand-in adds its call to /home/calls. The list is independent of the tests' own on purpose.
mkdir -p programs
mount -t tmpfs -o mode=755 tmpfs programs
for name in gnome-session-inhibit journalctl loginctl notify-send nvidia-modprobe nvidia-smi sbatch \
  scancel scontrol sinfo sleap sleap-nn sleap-rtc squeue systemctl systemd-inhibit xdg-open; do
  cat >"programs/$name" <<'SCRIPT'
#!/bin/sh
echo "$0 $*, by $(tr '\0' ' ' </proc/$PPID/cmdline)" >>/home/calls
[ "${0##*/}" = systemd-inhibit ] || exit 1
while [ "${1#--}" != "$1" ]; do shift; done
exec "$@"
SCRIPT
  chmod 755 "programs/$name"
done
: >calls
chown "$uid" calls
mount -t overlay -o lowerdir=programs:/usr/bin overlay /usr/bin

# This also hides the sockets of a real systemd. The resolver's settings may be among its files.
resolver=$(realpath --canonicalize-missing /etc/resolv.conf)
settings=$(cat "$resolver" 2>/dev/null || true)
mount -t tmpfs -o mode=755 tmpfs /run
mkdir -p /run/systemd/system
if [[ $resolver == /run/* ]]; then install -D -m 644 /dev/stdin "$resolver" <<<"$settings"; fi

for entry in "passwd ann:x:$uid:$uid::/home/ann:/bin/bash" "group ann:x:$uid:"; do
  file=${entry%% *}
  awk -F : -v "uid=$uid" '$1 != "ann" && $3 != uid' "/etc/$file" >"$file"
  echo "${entry#* }" >>"$file"
  mount --bind "$file" "/etc/$file"
done

# A Node from a version manager is in a home that ann may be unable to enter.
if [[ $node_prefix != /usr && $node_prefix != /usr/local ]]; then
  mkdir -p node
  mount --bind "$node_prefix" node
  node_prefix=/home/node
fi
mount --rbind . /home
cd /

umask 077
exec setpriv --reuid "$uid" --regid "$uid" --clear-groups \
  env -i HOME=/home/ann USER=ann LOGNAME=ann SHELL=/bin/bash "PATH=$node_prefix/bin:/usr/bin:/bin" \
  LANG=da_DK.UTF-8 TZ=Pacific/Chatham XDG_CURRENT_DESKTOP=GNOME "$@"
