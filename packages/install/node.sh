# Finds or downloads the Node.js that runs the agent. The server puts this file before agent.sh.

# note TEXT: saves a reason, which is printed only if no Node.js is found
note() { node_notes="${node_notes}skep: $*
"; }

# check_node FILE DESCRIPTION: succeeds if it runs on this host and is new enough
check_node() {
  if ! output=$("$1" --version 2>&1); then
    note "$2 does not run on this host: $(printf '%s\n' "$output" | head -n 1)"
    case $output in
      *libatomic*) note "Install libatomic: 'apt-get install libatomic1' or 'dnf install libatomic'." ;;
      *libstdc++*) note "Install libstdc++, on Alpine with 'apk add libstdc++'." ;;
    esac
    return 1
  fi
  # Releases from 21.0 to 22.2 lack process.getBuiltinModule.
  if printf '%s\n' "$output" | grep -Eq '^v(20\.(19|[2-9][0-9])|22\.([3-9]|[1-9][0-9])|(2[3-9]|[3-9][0-9])\.[0-9]+)\.'; then return 0; fi
  note "$2 is too old: $output. The agent needs 20.19, or 22.3 or newer."
  return 1
}

# Sets $node to the first suitable one in the PATH.
find_system_node() {
  for folder in $(printf '%s' "$PATH" | tr : ' '); do
    [ -f "$folder/node" ] || continue
    node=$(readlink -f "$folder/node")
    # Several folders can lead to one file, as /bin and /usr/bin do.
    case $node_notes in *"skep: $node "*) continue ;; esac
    case $node in
      /usr/*) if check_node "$node" "$node"; then return 0; fi ;;
      *) note "$node is not below /usr, so the agent cannot use it as a service." ;;
    esac
  done
  return 1
}

# Prints the platform as the file names of nodejs.org have it.
get_platform() {
  machine=$(uname -m)
  # Raspberry Pi OS can run 32-bit programs and libraries on a 64-bit kernel.
  case $machine:$(getconf LONG_BIT 2> /dev/null) in
    aarch64:32 | armv[78]l:*) machine=armv7l ;;
    aarch64:*) machine=arm64 ;;
    x86_64:32 | i?86:*) machine=x86 ;;
    x86_64:*) machine=x64 ;;
  esac
  case $(ldd --version 2>&1) in
    musl*) echo "linux-$machine-musl" ;;
    *) echo "linux-$machine" ;;
  esac
}

# install_node DESCRIPTION: replaces the agent's Node.js with node.new, but only if that runs
install_node() {
  chmod 755 "$node.new"
  if check_node "$node.new" "$1"; then
    replace_file "$node"
  else
    rm -f "$node.new"
    return 1
  fi
}

install_server_node() {
  [ -n "$node_sha256" ] && [ "$platform" = "$node_platform" ] || return 1
  if [ -n "$installed_version" ] && has_sha256 "$node" "$node_sha256"; then return 0; fi
  say "downloading Node.js"
  download_from_server node "$node_sha256"
  install_node "The server's Node.js"
}

# download_release PATH FILE: the server's pin does not apply here, so curl verifies the certificate as usual
download_release() {
  url=${node_mirror:-https://nodejs.org/dist}/$1
  # A host that has a working Node.js does not wait long for an update.
  if [ -n "$installed_version" ]; then retries=0; else retries=4; fi
  curl -fsS --location --proto-redir =https --connect-timeout 10 --speed-limit 1 --speed-time 60 \
    --retry "$retries" -o "$2" "$url" && return 0
  rm -f "$2"
  note "Could not download $url. If this host cannot reach it, set SKEP_NODE_MIRROR on the server."
  return 1
}

# Sets $checksums: those of the server's operator, or else those of a long-term release for this platform.
get_checksums() {
  checksums=$node_checksums
  [ -z "$checksums" ] || return 0
  case $platform in
    # Later releases need libatomic, which minimal hosts lack. That is one reason why the server's Node.js may not run.
    linux-x64 | linux-x64-musl | linux-arm64 | linux-ppc64le | linux-s390x) major=24 ;;
    # Later releases have no build for 32-bit ARM.
    linux-armv7l) major=22 ;;
    *)
      note "Node.js has no official build for $platform."
      return 1
      ;;
  esac
  download_release "latest-v$major.x/SHASUMS256.txt" "$programs/checksums" || return 1
  checksums=$(cat "$programs/checksums")
  rm "$programs/checksums"
}

install_official_node() {
  get_checksums || return 1
  entry=$(printf '%s\n' "$checksums" | grep -E "^[0-9a-f]{64}  node-v[0-9.]+-$platform\.tar\.gz$" | head -n 1)
  if [ -z "$entry" ]; then
    note "The checksums list no Node.js for $platform.${node_checksums:+ Add one to SKEP_NODE_CHECKSUMS on the server.}"
    return 1
  fi
  archive=${entry##* }
  version=$(printf '%s' "$archive" | cut -d - -f 2)
  [ "$version" != "$installed_version" ] || return 0
  say "downloading Node.js $version for $platform"
  download_release "$version/$archive" "$node.tar.gz" || return 1
  if ! has_sha256 "$node.tar.gz" "${entry%% *}"; then
    rm -f "$node.tar.gz"
    fail "$url does not match its checksum, so it was not installed. Run the install command again."
  fi
  if ! tar -xzOf "$node.tar.gz" "${archive%.tar.gz}/bin/node" > "$node.new"; then
    rm -f "$node.tar.gz" "$node.new"
    note "Could not unpack $archive. This host needs tar, gzip and 200 MB in $programs."
    return 1
  fi
  rm -f "$node.tar.gz"
  install_node "Node.js $version for $platform"
}

# Sets $node. A downloaded one is updated here, because no package manager knows it.
find_node() {
  node_notes=
  if find_system_node; then return; fi
  node=$programs/node
  installed_version=
  if [ -e "$node" ] && check_node "$node" "$node"; then installed_version=$("$node" --version); fi
  platform=$(get_platform)
  if install_server_node || install_official_node; then return; fi
  printf '%s' "$node_notes" >&2
  if [ -n "$installed_version" ]; then
    say "Warning: Node.js could not be updated, so the agent keeps $installed_version."
    return
  fi
  case $platform in
    *-musl) example=", on Alpine with 'apk add nodejs'" ;;
    *) example= ;;
  esac
  fail "This host needs Node.js 20.19, or 22.3 or newer, below /usr. Install it from a package for all users$example, then run the install command again."
}
