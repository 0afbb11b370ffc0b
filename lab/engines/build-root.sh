#!/bin/sh
# Unpacks a Docker Engine from Debian packages into a root folder. Nothing is installed on this machine.
#
# Usage: build-root.sh LAB_DIR NAME SUITE
# NAME is the version that the suite must have, or `newest` to accept any. The root is LAB_DIR/roots/VERSION, and
# LAB_DIR/roots/newest links to it. Progress goes to standard output; the last line of standard error is the reason
# for a failure.
set -eu
dir=$1 name=$2 suite=$3
roots=$dir/roots work=$dir/roots/$name.part log=$dir/roots/$name.log
root=$work/root
engines=$(dirname "$0")
. "$engines/debian-packages.sh"

# Does what the engine and the tests need of the packages' scripts, and creates what a sandbox mounts over.
configure_root() {
  cd "$root"
  mkdir -p etc/docker etc/ssl/certs var/lib/docker var/log mnt srv
  cp usr/share/base-passwd/passwd.master etc/passwd
  cp usr/share/base-passwd/group.master etc/group
  echo 'docker:x:999:' >> etc/group
  echo 'hosts: files dns' > etc/nsswitch.conf
  : > etc/resolv.conf
  : > etc/hosts
  rm -rf var/run
  ln -s /run var/run
  ln -sf which.debianutils usr/bin/which
  ln -sf mawk usr/bin/awk
  for program in iptables ip6tables; do
    for suffix in '' -save -restore; do ln -sf "$program-nft$suffix" "usr/sbin/$program$suffix"; done
  done
}

mkdir -p "$roots"
# The lock is the kernel's and every child inherits it, so it ends with the last of them and is never stale.
exec 9> "$roots/.$name.lock"
flock -n 9 || { echo "waiting for the download of Docker Engine $name"; flock 9; }
[ ! -x "$roots/$name/usr/sbin/dockerd" ] || [ ! -x "$roots/$name/usr/bin/docker" ] || exit 0

echo "downloading Docker Engine $name from Debian $suite into $roots (about 100 MB, once)"
# After bookworm, the docker CLI is a package that docker.io only recommends.
cli=docker-cli
[ "$suite" != bookworm ] || cli=docker.io
# Node.js needs libstdc++6 and libatomic1, when a test installs an agent on a host.
fetch_packages docker.io "$cli" iptables iproute2 procps tini busybox-static libstdc++6 libatomic1 \
  base-files base-passwd bash coreutils dash diffutils findutils grep gzip hostname libc-bin mawk mount sed tar util-linux
configure_root

version=$(chroot "$root" /usr/sbin/dockerd --version | sed -n 's/.*version \([0-9]*\.[0-9]*\).*/\1/p')
[ -n "$version" ] || fail "the dockerd of Debian $suite does not run on this machine."
[ "$name" = newest ] || [ "$name" = "$version" ] ||
  fail "Debian $suite has Docker Engine $version, not $name. Update lab/engines/suites.json."
[ -e "$roots/$version" ] || mv "$root" "$roots/$version"
# A cached root may lack the CLI. Running labs may use that root, so it is completed instead of replaced.
[ -x "$roots/$version/usr/bin/docker" ] || mv "$root/usr/bin/docker" "$roots/$version/usr/bin/docker"
[ "$name" != newest ] || ln -sfn "$version" "$roots/newest"
echo "Docker Engine $version is ready"
