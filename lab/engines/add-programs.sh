#!/bin/sh
# Copies an engine root, and replaces its programs with those of a folder, such as Docker's static release.
#
# Usage: add-programs.sh BASE_ROOT PROGRAMS TARGET
# The root is TARGET/VERSION, and TARGET/newest links to it. Progress goes to standard output; the last line of
# standard error is the reason for a failure.
set -eu
base=$1 programs=$2 target=$3
root=$target/part

mkdir -p "$target"
exec 9> "$target/.lock"
flock 9
[ ! -e "$target/newest" ] || exit 0

echo "copying the programs of $programs into $target"
rm -rf "$root"
trap 'rm -rf "$root"' EXIT
trap 'exit 1' HUP INT TERM
cp -a --reflink=auto "$base" "$root"
for program in "$programs"/*; do
  [ -f "$program" ] && [ -x "$program" ] || continue
  name=${program##*/}
  # dockerd looks for its helpers in libexec before the PATH.
  rm -f "$root/usr/bin/$name" "$root/usr/sbin/$name" "$root/usr/libexec/docker/$name"
  cp "$program" "$root/usr/bin/$name"
  ln -s "../bin/$name" "$root/usr/sbin/$name"
done

version=$(chroot "$root" /usr/sbin/dockerd --version | sed -n 's/.*version \([0-9]*\.[0-9]*\).*/\1/p')
[ -n "$version" ] || { echo "its dockerd does not run on this machine, or prints no version." >&2; exit 1; }
rm -rf "${target:?}/$version"
mv "$root" "$target/$version"
ln -s "$version" "$target/newest"
echo "Docker Engine $version is ready"
