#!/bin/bash
# Connects three network namespaces in a chosen topology. Needs root, iproute2 and nftables; `wan` also
# a C compiler.
#
#   topology.sh up TOPOLOGY [PREFIX]   makes PREFIX-laptop, PREFIX-lab and PREFIX-server (PREFIX: paths)
#   topology.sh down [PREFIX]          ends what runs in them and removes them
#   ip netns exec PREFIX-laptop COMMAND
#
# The server is 10.77.0.10 in every topology. Nothing is changed outside the namespaces made here.
set -eu
HERE=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
SERVER=10.77.0.10
TOPOLOGIES="lan gigabit wan two-nats hard-nats tcp-only lab-open"
HOURS=2 # lifetime of the `wan` wire if `down` is never called

usage() {
  echo "usage: topology.sh up TOPOLOGY [PREFIX] | down [PREFIX]; topologies: $TOPOLOGIES" >&2
  exit 2
}

down() {
  local space pids
  for space in laptop lab server laptop-nat lab-nat net; do
    [ -e "/run/netns/$P-$space" ] || continue
    pids=$(ip netns pids "$P-$space")
    # shellcheck disable=SC2086
    [ -z "$pids" ] || kill -KILL $pids 2>/dev/null || true
    ip netns delete "$P-$space"
  done
}

space() { # NAME
  ip netns add "$P-$1"
  ip -n "$P-$1" link set lo up
  ip netns exec "$P-$1" sysctl -qw net.ipv6.conf.all.disable_ipv6=1 net.ipv6.conf.default.disable_ipv6=1
}

cable() { # SPACE DEVICE ADDRESS PORT-OF-THE-SWITCH: from a host to the common network
  ip link add "$2" netns "$P-$1" type veth peer name "$4" netns "$P-net"
  ip -n "$P-net" link set "$4" master switch up
  ip -n "$P-$1" addr add "$3/24" dev "$2"
  ip -n "$P-$1" link set "$2" up
}

host() { # NAME ADDRESS: on the common network
  space "$1"
  cable "$1" eth0 "$2" "$1"
  ip -n "$P-$1" route add default via 10.77.0.1
}

# A host behind NAT. HOW is appended to the `masquerade` rule: an empty string keeps
# the port, whatever the destination; `fully-random` takes a new one for each destination. Unsolicited
# packets are dropped before connection tracking records them, so they cannot occupy a port.
natted() { # NAME NET OUTER-ADDRESS HOW FORWARD-RULE
  space "$1"
  space "$1-nat"
  cable "$1-nat" outside "$3" "$1"
  ip link add eth0 netns "$P-$1" type veth peer name inside netns "$P-$1-nat"
  ip -n "$P-$1-nat" addr add "$2.1/24" dev inside
  ip -n "$P-$1-nat" link set inside up
  ip -n "$P-$1-nat" route add blackhole default
  ip -n "$P-$1" addr add "$2.2/24" dev eth0
  ip -n "$P-$1" link set eth0 up
  ip -n "$P-$1" route add default via "$2.1"
  ip netns exec "$P-$1-nat" sysctl -qw net.ipv4.ip_forward=1
  ip netns exec "$P-$1-nat" nft -f - <<NFT
table ip paths {
  chain translate { type nat hook postrouting priority srcnat; oifname "outside" masquerade $4; }
  chain arrive { type filter hook input priority filter; policy accept; iifname "outside" drop; }
  chain pass {
    type filter hook forward priority filter; policy drop;
    ct state established,related accept
    iifname "inside" $5 accept
  }
}
NFT
}

far_laptop() { # DELAY-MS MBIT: on the common network, through a slow link
  local wire
  wire=$(mktemp)
  cc -O2 -o "$wire" "$HERE/wire.c"
  space laptop
  ip netns exec "$P-net" timeout "${HOURS}h" "$wire" "$1" "$2" far near </dev/null >/dev/null 2>&1 &
  for _ in $(seq 50); do ip -n "$P-net" link show near >/dev/null 2>&1 && break; sleep 0.1; done
  rm -f "$wire"
  ip -n "$P-net" link set near master switch txqueuelen 10000 up
  ip -n "$P-net" link set far netns "$P-laptop" name eth0
  ip -n "$P-laptop" addr add 10.77.0.11/24 dev eth0
  ip -n "$P-laptop" link set eth0 txqueuelen 10000 up
  ip -n "$P-laptop" route add default via 10.77.0.1
}

up() {
  case " $TOPOLOGIES " in *" $1 "*) ;; *) usage ;; esac
  down
  trap down EXIT # clean up if a step fails
  space net
  ip -n "$P-net" link add switch type bridge mcast_snooping 0
  ip -n "$P-net" addr add 10.77.0.1/24 dev switch
  ip -n "$P-net" link set switch up
  host server $SERVER
  case $1 in
    lan) host laptop 10.77.0.11; host lab 10.77.0.12 ;;
    gigabit)
      host laptop 10.77.0.11
      host lab 10.77.0.12
      for name in laptop lab server; do
        tc -n "$P-$name" qdisc add dev eth0 root tbf rate 1gbit burst 256kb latency 20ms
      done ;;
    wan) far_laptop 20 200; host lab 10.77.0.12 ;;
    lab-open) natted laptop 10.77.1 10.77.0.21 "" ""; host lab 10.77.0.12 ;;
    two-nats) natted laptop 10.77.1 10.77.0.21 "" ""; natted lab 10.77.2 10.77.0.22 "" "" ;;
    hard-nats)
      natted laptop 10.77.1 10.77.0.21 fully-random ""
      natted lab 10.77.2 10.77.0.22 fully-random "" ;;
    tcp-only)
      natted laptop 10.77.1 10.77.0.21 "" "ip daddr $SERVER ip protocol tcp"
      natted lab 10.77.2 10.77.0.22 "" "ip daddr $SERVER ip protocol tcp" ;;
  esac
  trap - EXIT
}

case ${1-} in
  up) [ $# -ge 2 ] || usage; P=${3:-paths}; up "$2" ;;
  down) P=${2:-paths}; down ;;
  *) usage ;;
esac
