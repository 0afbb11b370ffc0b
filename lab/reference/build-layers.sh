#!/bin/sh
# Builds the image layers of the reference swarm, and the tools of its hosts, from Debian packages.
#
# Usage: build-layers.sh TARGET SUITE reference|restic
# TARGET gets NAME.tar.gz for each image, and the folder tools. The last line of standard error is the reason for a
# failure.
set -eu
umask 022
target=$1 suite=$2 layer_set=$3
work=$target.part log=$target.log
root=$work/root
engines=$(dirname "$0")/../engines
. "$engines/debian-packages.sh"

# Usage: copy_files FOLDER PATH... The paths are relative to the unpacked root.
copy_files() (
  folder=$1
  shift
  mkdir -p "$folder"
  cd "$root"
  cp -RL --parents "$@" "$folder"
)

# Usage: list_libraries PROGRAM...
list_libraries() {
  chroot "$root" ldd "$@" | sed -n 's|.*[[:space:]]/\([^ ]*\) (0x.*|\1|p' | sort -u
}

# Usage: build_layer NAME PROGRAM... A layer has busybox, the programs and their libraries, and so stays small.
build_layer() {
  name=$1 layer=$work/layers/$1
  shift
  mkdir -p "$layer/bin" "$layer/etc" "$layer/run" "$layer/root"
  mkdir -m 1777 "$layer/tmp"
  cp "$root/usr/bin/busybox" "$layer/bin"
  chroot "$layer" /bin/busybox --install -s /bin
  printf '%s\n' root:x:0:0::/root:/bin/sh postgres:x:70:70::/:/bin/sh nobody:x:65534:65534::/:/bin/false > "$layer/etc/passwd"
  printf '%s\n' root:x:0: postgres:x:70: nogroup:x:65534: > "$layer/etc/group"
  [ $# -eq 0 ] || copy_files "$layer" "$@" $(list_libraries "$@")
  for program; do ln -s "/$program" "$layer/bin"; done
  tar -C "$layer" -cf "$layer.tar" .
  gzip -1 < "$layer.tar" > "$work/result/$name.tar.gz"
}

# Usage: build_tools PROGRAM... They bring their own libraries and loader, so they run beside every engine version.
build_tools() {
  tools=$work/result/tools
  mkdir -p "$tools/bin" "$tools/libexec"
  for file in "$@" $(list_libraries "$@"); do cp -L "$root/$file" "$tools/libexec"; done
  loader=$(basename "$tools"/libexec/ld-*)
  for program; do
    name=$(basename "$program")
    cat > "$tools/bin/$name" << EOF
#!/bin/sh
libexec=\${0%/*}/../libexec
exec "\$libexec/$loader" --library-path "\$libexec" "\$libexec/$name" "\$@"
EOF
    chmod +x "$tools/bin/$name"
  done
  cp "$root/usr/share/zoneinfo/Etc/UTC" "$tools/localtime"
}

mkdir -p "$(dirname "$target")"
exec 9> "$target.lock"
flock 9
[ ! -d "$target" ] || exit 0

# Only the test of the backup recipe needs these, so no other test waits for them.
if [ "$layer_set" = restic ]; then
  fetch_packages restic restic-rest-server postgresql-client busybox-static tzdata bash libc-bin
  mkdir -p "$work/result" "$root/dev"
  postgres=$(cd "$root"; echo usr/lib/postgresql/*)
  build_layer pg-restic usr/bin/restic "$postgres/bin/pg_dump" "$postgres/bin/pg_restore" "$postgres/bin/pg_isready" \
    "$postgres/bin/psql"
  build_layer rest-server usr/bin/restic-rest-server
  build_tools usr/bin/restic
  mv "$work/result" "$target"
  exit 0
fi

fetch_packages nginx postgresql curl docker-cli docker-registry busybox-static tzdata bash libc-bin
mkdir -p "$work/result" "$root/dev"
postgres=$(cd "$root"; echo usr/lib/postgresql/*)

build_layer busybox
mkdir -p "$work/layers/nginx/var/lib/nginx" "$work/layers/nginx/var/log/nginx"
build_layer nginx usr/sbin/nginx
build_layer shop "$postgres/bin/psql" "$postgres/bin/pg_dump"
copy_files "$work/layers/postgres" "usr/share/postgresql/${postgres##*/}" usr/share/zoneinfo/UTC \
  "$postgres/lib/plpgsql.so" "$postgres/lib/dict_snowball.so"
build_layer postgres "$postgres/bin/postgres" "$postgres/bin/initdb" "$postgres/bin/psql" "$postgres/bin/pg_isready"
build_tools usr/bin/curl usr/bin/docker usr/bin/docker-registry
mv "$work/result" "$target"
