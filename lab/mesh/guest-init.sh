#!/bin/bash
# The first process of the virtual machine, installed as /init. With arguments, it runs one of its functions, such as
# `/init power_on 2`. Host N has its own namespaces, the address 10.88.0.1N and the folder /hosts/N.
export PATH=/usr/sbin:/usr/bin

# runc cannot pivot away from the initial file system, so a bind mount takes its place.
replace_root() {
  busybox mount --bind / /mnt
  cd /mnt
  busybox mount --move . /
  exec chroot . /init boot
}

# Context switches are expensive under emulation, and Go programs wake up every 20 microseconds.
reduce_context_switches() {
  mount -t debugfs none /sys/kernel/debug
  echo 20000000 > /proc/1/timerslack_ns
  echo NO_WAKEUP_PREEMPTION > /sys/kernel/debug/sched/features
  echo 60000000 > /sys/kernel/debug/sched/latency_ns
  echo 20000000 > /sys/kernel/debug/sched/min_granularity_ns
}

boot() {
  mount -t proc none /proc
  mount -t sysfs none /sys
  mount -t devtmpfs none /dev
  mount -t cgroup2 none /sys/fs/cgroup
  mount -t tmpfs none /run
  mount -t tmpfs none /hosts
  reduce_context_switches
  modprobe -a virtio_pci virtio_net crc32c_generic overlay veth br_netfilter vxlan ip_vs ip_vs_rr xt_ipvs nf_tables \
    nft_compat xfrm_user
  # The namespaces of Docker's load balancers inherit ip_forward from the first network namespace.
  sysctl -qw net.bridge.bridge-nf-call-iptables=0 net.ipv4.ip_forward=1
  ip link set lo up
  ip link add br0 address 02:00:00:00:00:10 up type bridge
  ip addr add 10.88.0.10/24 dev br0
  ip link set eth0 master br0 up
  # Only the lab's network namespace can reach this shell.
  exec tini -- busybox nc -ll -p 23 -e bash
}

power_on() {
  mkdir -p "/hosts/$1"/{data,etc}
  ip netns add "n$1"
  ip link add "p$1" type veth peer eth0 address "02:00:00:00:00:1$1" netns "n$1"
  ip link set "p$1" master br0 up
  printf '%s\n' 'link set lo up' 'link set eth0 up' "addr add 10.88.0.1$1/24 dev eth0" | ip -n "n$1" -batch -
  setsid unshare --mount --uts --pid --fork --kill-child --mount-proc nsenter --net="/run/netns/n$1" \
    /init run_host "$1" &>> "/hosts/$1/log" < /dev/null &
  echo $! > "/hosts/$1/pid"
}

run_host() {
  hostname "n$1"
  umount --lazy /run
  mount -t tmpfs none /run
  mount --bind "/hosts/$1/etc" /etc/docker
  # dockerd would give a containerd of its own only 15 seconds to start.
  containerd --root "/hosts/$1/containerd" &
  run_engine "$1" &
  exec tini -s sleep infinity
}

run_engine() {
  until [ -S /run/containerd/containerd.sock ]; do sleep 1; done
  exec dockerd --containerd /run/containerd/containerd.sock --data-root "/hosts/$1/data" --cgroup-parent "/n$1" \
    --host "tcp://10.88.0.1$1:2375" --tls=false --ip6tables=false --storage-driver overlay2
}

# Usage: run_on_host N COMMAND...
run_on_host() {
  nsenter --target "$(pgrep --parent "$(< "/hosts/$1/pid")")" --mount --uts --net --pid -- "${@:2}"
}

shut_down() {
  run_on_host "$1" sh -c 'pid=$(cat /run/docker.pid); kill "$pid"; while [ -d "/proc/$pid" ]; do sleep 1; done'
  kill -9 "$(< "/hosts/$1/pid")"
  ip link del "p$1"
  ip netns del "n$1"
}

# The kernel passes the boot options that it does not know as arguments.
if declare -F "${1:-}" > /dev/null; then "$@"; else replace_root; fi
