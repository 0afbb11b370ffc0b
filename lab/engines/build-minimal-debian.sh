#!/bin/sh
# Installs a minimal Debian with systemd into a folder, without recommended packages. Lab hosts reach no mirror, so
# its apt gets a local repository with the given packages, which are not installed.
#
# Usage: build-minimal-debian.sh TARGET SUITE PACKAGE...
set -eu
umask 022
target=$1 suite=$2
shift 2
work=$target.part log=$target.log
root=$work/root
engines=$(dirname "$0")
. "$engines/debian-packages.sh"

mkdir -p "$(dirname "$target")"
exec 9> "$target.lock"
flock 9
[ ! -d "$target" ] || exit 0

start_apt
# The installer's apt reads the public keys as the user _apt.
chmod 755 "$keys"
# The installer is a Perl script, which runs from its unpacked package.
(cd "$work" && private_apt download mmdebstrap) || fail_with_log 'mmdebstrap could not be downloaded' 'Check the network.'
dpkg-deb --extract "$work"/mmdebstrap_*.deb "$work/installer"
# Its mounts end with the namespace. Node needs libatomic1.
unshare --mount "$work/installer/usr/bin/mmdebstrap" --mode=root --variant=minbase --include=systemd,libatomic1 \
  --dpkgopt=force-unsafe-io "$suite" "$root" "$work/apt/sources.list" >> "$log" 2>&1 ||
  fail_with_log "Debian $suite could not be installed" 'Check the network and the free disk space.'

cp "$root/var/lib/dpkg/status" "$work/apt/status"
private_apt install --yes --download-only "$@" ||
  fail_with_log "the packages of Debian $suite could not be downloaded" 'Check the network and the free disk space.'
mkdir "$root/srv/packages"
cd "$root/srv/packages"
for archive in "$work"/apt/cache/archives/*.deb; do
  file=$(dpkg-deb --field "$archive" Package).deb
  mv "$archive" "$file"
  dpkg-deb --field "$file"
  printf 'Filename: ./%s\nSize: %s\nSHA256: %s\n\n' "$file" "$(stat --format %s "$file")" "$(sha256sum < "$file" | cut -c 1-64)"
done > Packages
rm -f "$root"/etc/apt/sources.list.d/*
echo 'deb [trusted=yes] file:/srv/packages ./' > "$root/etc/apt/sources.list"
mv "$root" "$target"
