#!/bin/bash
# usage (on the machine): host.sh NAME ADDRESS
# Adds a host beside the cluster, with the name chain.NAME.example. `ip netns exec NAME` runs a program there.
set -eu
name=$1 address=$2
ip netns add "$name"
ip link add "to-$name" type veth peer name eth0 netns "$name"
ip link set "to-$name" master node0 up
ip -n "$name" link set lo up
ip -n "$name" addr add "$address/24" dev eth0
ip -n "$name" link set eth0 up
ip -n "$name" route add default via "${address%.*}.1"
echo "$address chain.$name.example" > "etc/names/$name"
