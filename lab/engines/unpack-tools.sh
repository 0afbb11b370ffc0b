#!/bin/sh
# Unpacks Debian's cloud-init and Ansible into a folder, with the Python packages that this machine lacks. Nothing is
# installed, so none of their services can start.
#
# Usage: unpack-tools.sh FOLDER
set -eu
folder=$1
[ ! -d "$folder" ] || exit 0
mkdir -p "$(dirname "$folder")"
work=$(mktemp -d "$folder.XXXXXX")
trap 'rm -rf "$work"' EXIT
mkdir -p "$work/archives/partial" "$work/root"
apt-get install --yes --quiet --download-only --reinstall --no-install-recommends \
  -o "Dir::Cache::Archives=$work/archives" -o Debug::NoLocking=true -o APT::Sandbox::User=root cloud-init ansible-core
for package in "$work"/archives/*.deb; do
  case ${package##*/} in
    python3* | libpython3* | cloud-init* | ansible*) dpkg-deb --extract "$package" "$work/root" ;;
  esac
done
mv "$work/root" "$folder"
