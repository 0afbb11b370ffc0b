# Shell functions that download Debian packages, verify them and unpack them into a folder.
#
# The script that sources this file sets $engines (the folder of this file), $suite, $log, $work and $root.

# Ubuntu has no keyring that verifies current Debian suites, so the project carries the public Debian Archive Automatic
# Signing Key (13/trixie); compare it with https://ftp-master.debian.org/keys.html. This machine's own Debian keyring
# is trusted too, since it gets later keys.
bundled_key=$engines/debian-archive-key.asc
system_keyring=/usr/share/keyrings/debian-archive-keyring.gpg

fail() { echo "$1" >&2; exit 1; }
fail_with_log() { fail "$1 ($({ grep -m 1 '^[EW]: ' "$log" || tail -n 1 "$log"; } | cut -c 1-200)). See $log. $2"; }

# Prints SKEP_DEBIAN_MIRROR, or the Debian mirror of this machine's apt, or Debian's default. Vendors also name their
# repositories /debian, so an entry counts only if it has the component `main` of this machine's Debian release.
find_mirror() {
  found=${SKEP_DEBIAN_MIRROR:-}
  if [ -z "$found" ] && grep -qx 'ID=debian' /etc/os-release 2> /dev/null; then
    found=$(apt-get indextargets --no-release-info --format '$(REPO_URI)' 'Component: main' \
      "Release: $(. /etc/os-release; echo "${VERSION_CODENAME:-}")" 2> /dev/null | grep -m 1 '^https\?://.*/debian/$' || true)
  fi
  echo "${found:-http://deb.debian.org/debian}"
}

# Runs apt-get on private state. The machine's proxy settings still apply, but not its sources, hooks or pins.
private_apt() { apt-get -q -c "$work/apt/apt.conf" "$@" >> "$log" 2>&1; }

configure_apt() {
  mkdir -p "$work/apt/lists/partial" "$work/apt/cache/archives/partial" "$work/apt/empty"
  : > "$work/apt/status"
  # A sources list cannot name a path with blanks, which the checkout's may have.
  cp "$bundled_key" "$keys/debian.asc"
  signed_by=$keys/debian.asc
  [ ! -r "$system_keyring" ] || signed_by=$signed_by,$system_keyring
  echo "deb [signed-by=$signed_by target=Packages] $(find_mirror) $suite main" > "$work/apt/sources.list"
  cat > "$work/apt/apt.conf" << EOF
#clear APT::Update;
#clear APT::Architectures;
#clear APT::Default-Release;
#clear DPkg;
Dir::State "$work/apt";
Dir::State::Lists "$work/apt/lists";
Dir::State::status "$work/apt/status";
Dir::Cache "$work/apt/cache";
Dir::Cache::pkgcache "pkgcache.bin";
Dir::Etc::SourceList "$work/apt/sources.list";
Dir::Etc::SourceParts "$work/apt/empty";
Dir::Etc::Preferences "$work/apt/none";
Dir::Etc::PreferencesParts "$work/apt/empty";
APT::Architectures { "$(dpkg --print-architecture)"; };
APT::Update::Error-Mode "any";
APT::Get::AllowUnauthenticated "false";
APT::Install-Recommends "false";
APT::Sandbox::User "root";
Acquire::AllowInsecureRepositories "false";
Acquire::GzipIndexes "false";
Acquire::Retries "1";
Acquire::http::Timeout "20";
Debug::NoLocking "true";
EOF
}

# Only the files are unpacked, several packages at once: running the packages' scripts would take a minute more.
unpack() {
  # Perl is a dependency of those scripts only.
  rm -f "$work"/apt/cache/archives/perl*.deb "$work"/apt/cache/archives/libperl*.deb
  for folder in bin sbin lib lib64; do mkdir -p "$root/usr/$folder"; ln -s "usr/$folder" "$root/$folder"; done
  ls -S "$work"/apt/cache/archives/*.deb | xargs -d '\n' -n 1 -P "$(nproc)" bash -o pipefail -c '
    dpkg-deb --fsys-tarfile "$1" | tar -x -C "$0" --keep-directory-symlink \
      --exclude=./usr/share/doc --exclude=./usr/share/man --exclude=./usr/share/info --exclude=./usr/share/locale
  ' "$root" >> "$log" 2>&1
}

# Prepares private_apt. $work is removed at exit.
start_apt() {
  rm -rf "$work"
  keys=$(mktemp -d -p /tmp)
  trap 'rm -rf "$work" "$keys"' EXIT
  trap 'exit 1' HUP INT TERM
  : > "$log"
  configure_apt
  private_apt update || fail_with_log "the package list of Debian $suite could not be downloaded and verified" \
    'Check the network, or set SKEP_DEBIAN_MIRROR to the URL of a Debian mirror.'
}

# Usage: fetch_packages PACKAGE... Unpacks them and their dependencies into $root.
fetch_packages() {
  start_apt
  private_apt install --yes --download-only "$@" ||
    fail_with_log "the packages of Debian $suite could not be downloaded" 'Check the network and the free disk space.'
  unpack || fail_with_log 'the packages could not be unpacked' 'Check the free disk space.'
}
