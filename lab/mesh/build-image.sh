#!/bin/bash
# Builds the kernel and the initial file system of the virtual machine from Debian's kernel package and an engine root.
#
# Usage: build-image.sh TARGET ENGINE_ROOT
# TARGET gets vmlinuz, initrd and host-root, which has what an agent reads about the kernel. The last line of standard
# error is the reason for a failure.
set -eu
umask 022
target=$1 engine_root=$2
# The scheduler settings in guest-init.sh are those of this suite's Linux 6.1.
suite=bookworm
work=$target.part log=$target.log
root=$work/root overlay=$work/overlay result=$work/result
busybox=$engine_root/usr/bin/busybox
engines=$(dirname "$0")/../engines
. "$engines/debian-packages.sh"

mkdir -p "$(dirname "$target")"
exec 9> "$target.lock"
flock 9
[ ! -d "$target" ] || exit 0

fetch_packages linux-image-amd64
version=$(ls "$root/lib/modules")
modules=$overlay/usr/lib/modules/$version
mkdir -p "$modules" "$overlay"/{hosts,etc/containerd,usr/sbin} "$result/host-root/proc/net"
(
  cd "$root/lib/modules/$version"
  cp -r --parents modules.* kernel/{lib,crypto,fs/overlayfs} kernel/drivers/{virtio,net/vxlan,net/*.ko} \
    kernel/net/{802,llc,core,bridge,netfilter,ipv4,ipv6,xfrm} "$modules"
)
"$busybox" depmod -b "$overlay/usr" "$version"
ln -s ../bin/busybox "$overlay/usr/sbin/modprobe"

# A pull from Docker Hub fails at once, and Swarm then uses the imported image.
echo 'nameserver 127.0.0.1' > "$overlay/etc/resolv.conf"
echo '127.0.0.1 localhost registry-1.docker.io' > "$overlay/etc/hosts"
cat > "$overlay/etc/containerd/config.toml" << EOF
version = 3
disabled_plugins = ["io.containerd.grpc.v1.cri", "io.containerd.cri.v1.images", "io.containerd.cri.v1.runtime"]
EOF
install "$(dirname "$0")/guest-init.sh" "$overlay/init"

for folder in "$engine_root" "$overlay"; do
  (cd "$folder"; find . -xdev | cpio --create --format newc --quiet)
done > "$result/initrd"
cp "$root/boot/vmlinuz-$version" "$result/vmlinuz"
gzip < "$root/boot/config-$version" > "$result/host-root/proc/config.gz"
touch "$result/host-root/proc/net/ip_vs"
mv "$result" "$target"
