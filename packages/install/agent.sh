# Installs the Skep agent on this host, or updates it. `skep host add` prints the line that runs this.
# The server writes its address and keys above this line (server/hosts/agents/install.ts).
#
# SKEP_ENROL             enrolment secret; an enrolled host needs it only after the server's key was rotated
# SKEP_JOIN              set by a line that joins: succeed only after the join, which the server alone decides on
# SKEP_ALLOW_ADD         rights to add to what the agent may do (SKEP_AGENT_ALLOW)
# SKEP_ALLOW             all that the agent may do; replaces what it may do now
# SKEP_RUN               systemd, container, or foreground for a supervisor of your own; default: what the host has
# SKEP_WAIT_SECONDS      how long to wait for each of Docker, the server and the join; default 300
# SKEP_AGENT_STATE       folder of the agent; default /var/lib/skep-agent
# SKEP_AGENT_SETTINGS    its settings; default /etc/skep/agent.env
# SKEP_AGENT_CA_FILE     CA of a proxy in front of the server; default: what curl trusts
# SKEP_AGENT_DOCKER_SOCKET, HTTPS_PROXY and NO_PROXY are saved in the settings too. An empty proxy variable is removed.

say() { echo "skep: $*" >&2; }
fail() {
  say "$*"
  exit 1
}

# The pin decides whom curl trusts, so a self-signed certificate is fine.
download() {
  # Without these options, curl treats a redirect as a successful download of an empty file.
  set -- --location --max-redirs 0 --connect-timeout 20 "$@"
  if [ -n "$tls_pin" ]; then
    curl -fsSk --pinnedpubkey "$tls_pin" "$@"
  elif [ -n "${SKEP_AGENT_CA_FILE:-}" ]; then
    curl -fsS --cacert "$SKEP_AGENT_CA_FILE" "$@"
  else
    curl -fsS "$@"
  fi
}

# has_sha256 FILE SHA256
has_sha256() { [ "$(sha256sum "$1" | cut -d ' ' -f 1)" = "$2" ]; }

# sync_files ARGUMENT...: an older sync takes no arguments, and then flushes all disks
sync_files() { sync "$@" 2> /dev/null || sync; }

# replace_file FILE: renames FILE.new, so that a power cut leaves either the old or the new content
replace_file() {
  sync_files "$1.new"
  mv -f "$1.new" "$1"
}

# start_timer, then pause between attempts: it fails once SKEP_WAIT_SECONDS have passed
start_timer() { deadline=$(($(get_uptime) + wait_seconds)); }
pause() { [ "$(get_uptime)" -lt "$deadline" ] && sleep "${1:-1}"; }
# The date is of no use for timeouts, because it can jump at first boot.
get_uptime() { cut -d . -f 1 /proc/uptime; }

# download_from_server NAME SHA256: saves it as NAME.new in the agent's folder, checked
download_from_server() {
  start_timer
  # The server answers 503 while many other hosts are downloading.
  until download --retry 120 --retry-delay 5 --retry-max-time 600 -o "$programs/$1.new" "$install_url/$1"; do
    case $? in
      # curl does not retry a connection that was refused or broke, as it is while the server restarts.
      7 | 18 | 35 | 52 | 55 | 56) pause 3 ;;
      *) false ;;
    esac || fail "Could not download $install_url/$1. Run the install command again."
  done
  has_sha256 "$programs/$1.new" "$2" || fail "$install_url/$1 arrived damaged. Run the install command again."
}

install_agent() {
  download_from_server agent.cjs "$agent_sha256"
  chmod 755 "$programs/agent.cjs.new"
  replace_file "$programs/agent.cjs"
}

# Prints the pin of the server key that this host trusts.
get_trusted_pin() {
  "$node" -e 'const { serverKey } = JSON.parse(require("fs").readFileSync(process.argv[1]));
    const hash = require("crypto").createHash("sha256").update(Buffer.from(serverKey, "base64url"));
    console.log(hash.digest("base64url"))' "$state/membership.json"
}

# Only the host's id stays: a thief of the old key could have raised the stored term.
trust_new_key() {
  "$node" -e 'const fs = require("fs");
    const [, file, serverKey] = process.argv;
    const { host } = JSON.parse(fs.readFileSync(file));
    const { uid, gid } = fs.statSync(file);
    fs.rmSync(`${file}.new`, { force: true });
    fs.writeFileSync(`${file}.new`, `${JSON.stringify({ host, serverKey })}\n`, { flag: "wx", flush: true });
    fs.lchownSync(`${file}.new`, uid, gid);
    fs.renameSync(`${file}.new`, file)' "$state/membership.json" "$identity_key"
  say "This host now trusts the server's new key."
}

# A rotated key is accepted only if the pasted line names it, because a thief of the old key could announce one too.
check_server_key() {
  trusted_pin=$(get_trusted_pin) ||
    fail "Cannot read which server this host belongs to: see the error above, and check $state/membership.json. If that file is damaged, stop the agent and rename $(readlink -f "$state"), to add this machine as a new host."
  [ "$trusted_pin" != "$identity_pin" ] || return 0
  case ,$retired_pins, in
    *,"$trusted_pin",*) ;;
    # With systemd, $state is a link, and deleting only that would keep the identity.
    *) fail "This host belongs to another Skep server. To move it here, stop its agent, delete $(readlink -f "$state") and run the install command again." ;;
  esac
  [ "${secret##*.}" = "$identity_pin" ] ||
    fail "The server has a new key, which this install command does not name. Print a new install command with 'skep host add'."
  trust_new_key
}

# get_setting NAME: prints its value without quotes, or nothing
get_setting() {
  [ ! -e "$settings" ] || sed -n "s/^[[:space:]]*$1=//p" "$settings" | tail -n 1 | tr -d "\"'\r"
}

# set_setting NAME VALUE
set_setting() {
  grep -v "^[[:space:]]*$1=" "$settings" > "$settings.new" || true
  printf '%s=%s\n' "$1" "$2" >> "$settings.new"
  replace_file "$settings"
}

# remove_setting NAME
remove_setting() {
  grep -q "^[[:space:]]*$1=" "$settings" || return 0
  sed "/^[[:space:]]*$1=/d" "$settings" > "$settings.new"
  replace_file "$settings"
}

# list_without LIST OTHER: prints the items of the comma-separated LIST that OTHER lacks, each once
list_without() {
  rest=
  for item in $(printf '%s' "$1" | tr , ' '); do
    case ,$2,$rest, in
      *,"$item",*) ;;
      *) rest=${rest:+$rest,}$item ;;
    esac
  done
  printf '%s' "$rest"
}

write_servers() {
  others=
  # Before the enrolment, the addresses in the file can be those of another installation.
  if [ -e "$state/membership.json" ]; then
    others=$(get_setting SKEP_AGENT_SERVER | tr ', ' '\n\n' | sed 's|^wss\{0,1\}://[^/]*$|&/agent|')
    others=$(list_without "$others" "$agent_urls")
  fi
  [ -z "$others" ] || say "Keeping $others in SKEP_AGENT_SERVER. If no server is there any more, remove it from $settings."
  set_setting SKEP_AGENT_SERVER "$agent_urls${others:+,$others}"
}

write_rights() {
  current=$(get_setting SKEP_AGENT_ALLOW)
  if [ -n "${SKEP_ALLOW:-}" ]; then
    [ -z "$current" ] || [ "$current" = "$SKEP_ALLOW" ] || say "This host allowed: $current"
    current=$SKEP_ALLOW
  elif [ -z "${SKEP_ALLOW_ADD:-}" ]; then
    return 0
  fi
  allow=$(list_without "${current:-default},${SKEP_ALLOW_ADD:-}" '')
  set_setting SKEP_AGENT_ALLOW "$allow"
  say "This host allows: $allow"
}

# Node does not read the host's trust store, so an agent that checks certificates is told what curl trusts.
write_ca() {
  # The agent does not start without its CA file, and the copy is deleted with the agent's folder.
  ca=$(get_setting SKEP_AGENT_CA_FILE)
  if [ -n "$ca" ] && [ ! -s "$ca" ]; then
    if [ -e "$ca" ]; then defect='is empty'; else defect='does not exist'; fi
    say "Removing SKEP_AGENT_CA_FILE from $settings, because $ca $defect."
    remove_setting SKEP_AGENT_CA_FILE
  fi
  case $binding:$agent_urls in
    none:wss:*) ;;
    *) return 0 ;;
  esac
  ca=${SKEP_AGENT_CA_FILE:-${CURL_CA_BUNDLE:-${SSL_CERT_FILE:-}}}
  if [ -z "$ca" ]; then
    [ -z "$(get_setting SKEP_AGENT_CA_FILE)" ] || return 0
    ca=$(get_setting NODE_EXTRA_CA_CERTS)
  fi
  if [ -n "$ca" ]; then
    [ -r "$ca" ] || fail "Cannot read the CA file $ca."
    # The agent gets a copy, because its user may not be able to read the original.
    cat "$ca" > "$state/ca.pem.new"
    replace_file "$state/ca.pem"
    set_setting SKEP_AGENT_CA_FILE "$state/ca.pem"
    return 0
  fi
  for ca in /etc/ssl/certs/ca-certificates.crt /etc/pki/tls/certs/ca-bundle.crt /etc/ssl/ca-bundle.pem; do
    if [ -s "$ca" ]; then
      set_setting SKEP_AGENT_CA_FILE "$ca"
      return 0
    fi
  done
}

# write_proxy_setting NAME LOWER_CASE_NAME: an unset variable keeps the saved value, and an empty one removes it
write_proxy_setting() {
  printenv "$1" > /dev/null || printenv "$2" > /dev/null || return 0
  # As in curl, the lower-case name wins.
  value=$(printenv "$2" || true)
  value=${value:-$(printenv "$1" || true)}
  if [ -z "$value" ] && [ -n "$(get_setting "$1")$(get_setting "$2")" ]; then
    say "Removing $1 from $settings, because it is empty in this shell."
  fi
  remove_setting "$1"
  remove_setting "$2"
  [ -z "$value" ] || set_setting "$1" "$value"
}

write_settings() {
  mkdir -p "$(dirname "$settings")"
  if [ ! -s "$settings" ]; then
    if [ -e "$settings" ] && [ -e "$state/membership.json" ] && [ -z "${SKEP_ALLOW:-}" ]; then
      say "Warning: $settings was empty, so what this host allowed is lost. To set it again, use a command of 'skep host add --allow'."
    fi
    : > "$settings"
    # An enrolled host keeps what it allows.
    [ -e "$state/membership.json" ] || [ -n "${SKEP_ALLOW:-}" ] || set_setting SKEP_AGENT_ALLOW default,services
  fi
  write_servers
  set_setting SKEP_AGENT_BINDING "$binding"
  set_setting SKEP_AGENT_STATE "$state"
  write_rights
  write_ca
  [ -z "${SKEP_AGENT_DOCKER_SOCKET:-}" ] || set_setting SKEP_AGENT_DOCKER_SOCKET "$SKEP_AGENT_DOCKER_SOCKET"
  write_proxy_setting HTTPS_PROXY https_proxy
  write_proxy_setting NO_PROXY no_proxy
}

# request_engine PATH
request_engine() { curl -fs --max-time 5 --noproxy '*' --unix-socket "$socket" "http://localhost$1"; }

# Sets $socket.
find_socket() {
  socket=${SKEP_AGENT_DOCKER_SOCKET:-$(get_setting SKEP_AGENT_DOCKER_SOCKET)}
  socket=${socket:-/var/run/docker.sock}
  socket=${socket#unix://}
}

# An engine that stays silent is no error here, so that the agent of a broken host can be repaired.
wait_for_engine() {
  find_socket
  if ! request_engine /_ping > /dev/null; then
    [ -S "$socket" ] || command -v dockerd > /dev/null || command -v docker > /dev/null ||
      fail "There is no Docker socket at $socket. Install Docker, or set SKEP_AGENT_DOCKER_SOCKET before 'sh', and run the install command again."
    say "waiting up to $wait_seconds seconds for Docker at $socket"
    start_timer
    while pause && ! request_engine /_ping > /dev/null; do :; done
  fi
  [ -S "$socket" ] ||
    fail "There is no Docker socket at $socket. Start Docker as root, or set SKEP_AGENT_DOCKER_SOCKET before 'sh', and run the install command again."
  case $(request_engine /info) in
    *name=rootless*) say "Warning: Docker runs rootless here, so it cannot run services with overlay networks or the routing mesh." ;;
  esac
}

# systemd keeps the folder of a dynamic user in /var/lib/private. It would move one there, but SELinux forbids that.
create_private_state() {
  private=/var/lib/private/skep-agent
  [ ! -e "$state/membership.json" ] || return 0
  [ -d /var/lib/private ] || mkdir -m 700 /var/lib/private
  if [ -d "$state" ] && [ ! -L "$state" ]; then
    # An earlier attempt has left the folder.
    if [ -e "$private" ] || mountpoint -q "$state"; then return 0; fi
    mv "$state" "$private"
  fi
  mkdir -p "$private"
  [ -L "$state" ] || ln -s private/skep-agent "$state"
}

# The part before the first dot is no secret.
get_line_id() { printf '%s' "${secret%%.*}"; }

# The server derives a host's id from its install command and its key (server/hosts/enrolments.ts).
was_added_by_this_command() {
  "$node" -e 'const fs = require("fs");
    const crypto = require("crypto");
    const [, state, id] = process.argv;
    const key = crypto.createPublicKey(fs.readFileSync(`${state}/agent.key`)).export({ type: "spki", format: "der" });
    const hash = crypto.createHash("sha256").update(`${id} ${key.toString("base64url")}`).digest("hex");
    const { host } = JSON.parse(fs.readFileSync(`${state}/membership.json`));
    process.exit(host === `host_${hash.slice(0, 16)}` ? 0 : 1)' "$state" "$(get_line_id | sed 's/^skep_enr_//')" 2> /dev/null
}

# The enrolment secret is in a file of the agent's until it has used it.
write_secret() {
  remove_setting SKEP_AGENT_ENROLMENT
  remove_setting SKEP_AGENT_ENROLMENT_FILE
  if [ ! -e "$state/membership.json" ]; then
    printf '%s\n' "$secret" > "$state/enrolment"
    get_line_id > "$state/install-line"
    set_setting SKEP_AGENT_ENROLMENT_FILE "$state/enrolment"
  elif [ ! -s "$state/install-line" ] && was_added_by_this_command; then
    get_line_id > "$state/install-line"
  fi
  # systemd gives the folder to the agent's user once, not at each start.
  chown -R "$(stat -L -c %u:%g "$state")" "$state/"
}

is_connected() { grep -Eqs '^(connected|no-engine) ' "$status"; }

# Fails if waiting cannot help. Otherwise sets $reason to why the agent is not connected, if that is known.
# $is_running and $show_log are commands.
check_agent() {
  if ! $is_running; then
    $show_log 2>&1 | tail -n 5 >&2
    fail "The agent does not run. The end of its log is above; see all of it with: $show_log"
  fi
  # The first line is about the server that sent this script.
  reason=$(sed -n '1s/^failed [^ ]* //p' "$status" 2> /dev/null || true)
  new_line="'skep host add'"
  [ -z "${SKEP_JOIN:-}" ] || new_line="'skep host add --join' and the options that 'skep enrolment ls --all' shows for this one"
  case $reason in
    *'enrolment secret is revoked'*) fail "Not enrolled: this install command was revoked. Print a new one with $new_line." ;;
    *'enrolment secret is'*) fail "Not enrolled: $reason. Print a new install command with $new_line; for several hosts, add --hosts 5." ;;
    *'after its next boot'*) fail "Not joined: this host has left its cluster. It joins again when you reboot it." ;;
    *'unknown or revoked'*) fail "Not connected: $reason. To add this host again, uninstall its agent and run a new install command." ;;
    *quarantine*) fail "Not connected: $reason. 'skep host ls' says what to do." ;;
    *certificate*) fail "Not connected: $reason. If the certificate is from your own CA, run the install command again with SKEP_AGENT_CA_FILE=FILE before 'sh'." ;;
    *WebSockets*) fail "Not connected: $reason." ;;
  esac
}

# say_once TEXT: prints it unless it is the same as before
say_once() {
  [ "$1" = "${last_progress:-}" ] || say "$1"
  last_progress=$1
}

wait_until_connected() {
  start_timer
  until is_connected; do
    check_agent
    [ -z "$reason" ] || say_once "waiting for the server: $reason"
    if ! pause; then
      case $reason in
        *'install command is full'*) fail "Not joined within $wait_seconds seconds, because the install command is full. The agent keeps trying, and this host joins when Skep removes one of the others. Run the install command again to wait longer; to give up, uninstall the agent." ;;
        *'is suspended after a restore'*) fail "Not connected within $wait_seconds seconds, because this install command is suspended after a restore of the server. The agent keeps trying, and connects once an admin has confirmed the command: see 'skep problems'." ;;
      esac
      sed -n 's/^failed \([^ ]*\) /skep: \1: /p' "$status" >&2 2> /dev/null || true
      fail "The agent runs, but did not connect within $wait_seconds seconds. It keeps trying. See its log: $show_log"
    fi
  done
  rm -f "$state/enrolment"
  sync_files "$state/"
}

# Succeeds only if this very line has made the host a node.
wait_until_joined() {
  [ "$(cat "$state/install-line" 2> /dev/null)" = "$(get_line_id)" ] ||
    fail "Not joined: another install command added this host, so this one only updated its agent. To join it or to set its labels, use 'skep swarm join'."
  start_timer
  while :; do
    if is_connected; then
      join=$(sed -n 's/^join //p' "$status")
      case $join in
        *' '*) cause=${join#* } ;;
        *) cause= ;;
      esac
      case $join in
        joined*)
          if request_engine /info | grep -Eq '"LocalNodeState": ?"active"'; then return; fi
          cause="it has joined, but Docker does not report an active swarm"
          ;;
        waiting*) ;;
        failed*) fail "The join did not succeed: $cause" ;;
        *) fail "Not joined: ${cause:-this install command does not join hosts}. The agent runs and is connected." ;;
      esac
    else
      check_agent
      cause="the agent is not connected${reason:+: $reason}"
    fi
    say_once "waiting for the join${cause:+: $cause}"
    pause || fail "Not joined within $wait_seconds seconds${cause:+: $cause}. Skep keeps trying; run the install command again to wait longer."
  done
}

# An ephemeral host needs the command `skep-agent leave`, also if it joins after this script has ended. One that npm has
# installed is left alone, but an empty file is what a power cut has left of ours.
write_command() {
  file=/usr/local/bin/skep-agent
  [ -n "${SKEP_JOIN:-}" ] || [ -e "$file" ] || grep -Eqs '"isEphemeral": ?true' "$state/membership.json" || return 0
  if [ -s "$file" ] || [ -L "$file" ]; then
    grep -qs '^# Written by the install line' "$file" || return 0
  fi
  if {
    printf '#!/bin/sh\n# Written by the install line of Skep.\n'
    export_line SKEP_AGENT_STATE "$state"
    printf 'exec "%s" "%s" "$@"\n' "$node" "$programs/agent.cjs"
  } 2> /dev/null > "$file"; then
    chmod 755 "$file"
    sync_files "$file" "$(dirname "$file")"
  else
    say "Warning: cannot write $file. If this host is ephemeral, replace 'skep-agent leave' with: $node $programs/agent.cjs leave --state $state"
  fi
}

is_unit_running() {
  case $(systemctl show --property SubState --value skep-agent) in
    auto-restart* | failed | dead)
      # The last lines may still be on their way into the journal.
      journalctl --sync 2> /dev/null
      return 1
      ;;
  esac
}

run_by_systemd() {
  group=$(stat -L -c %g "$socket")
  {
    printf '%s\n' "$unit" |
      sed -e "s|^ExecStart=.*|ExecStart=/usr/bin/env $node $programs/agent.cjs|" \
        -e "s|^EnvironmentFile=.*|EnvironmentFile=$settings|" \
        -e "s|^SupplementaryGroups=.*|SupplementaryGroups=$group|"
    if [ "$node" = "$programs/node" ]; then
      printf '\n%s\n' '[Service]
# Since version 257, systemd mounts the state folder of a dynamic user with noexec.
ExecPaths=-/var/lib/private/skep-agent/bin'
    fi
  } > /etc/systemd/system/skep-agent.service
  chmod 644 /etc/systemd/system/skep-agent.service
  systemctl daemon-reload
  systemctl --quiet enable skep-agent
  sync_files -f "$state/" "$settings" /etc/systemd/system
  systemctl stop skep-agent
  rm -f "$status"
  systemctl start skep-agent || fail "The agent does not run. See its log: journalctl --unit skep-agent"
  is_running=is_unit_running show_log='journalctl --unit skep-agent --output cat'
}

# An agent in a container of an earlier version: its identity and its settings move to this host's folders.
take_over_container() {
  where='{{range .Mounts}}{{if eq .Destination "/var/lib/skep-agent"}}{{.Type}}{{end}}{{end}}'
  [ "$(docker inspect --format "$where" skep-agent 2> /dev/null)" = volume ] || return 0
  say "moving the agent out of its container"
  docker stop skep-agent > /dev/null
  docker cp skep-agent:/var/lib/skep-agent/. "$state/"
  if [ ! -s "$settings" ]; then
    mkdir -p "$(dirname "$settings")"
    docker inspect --format '{{range .Config.Env}}{{println .}}{{end}}' skep-agent |
      grep '^SKEP_AGENT_' > "$settings" || true
  fi
  # The container is removed next.
  sync_files -f "$state/" "$settings"
}

is_container_running() {
  [ "$(docker inspect --format '{{.State.Status}} {{.RestartCount}}' skep-agent)" = 'running 0' ]
}

# The container has an empty image and uses this host's own programs: there is nothing to pull.
run_in_container() {
  docker rm --force skep-agent > /dev/null 2>&1 || true
  rm -f "$status"
  docker rmi skep-agent-host > /dev/null 2>&1 || true
  head -c 10240 /dev/zero | docker import - skep-agent-host > /dev/null
  set -- --volume "$state:$state" --volume "$(dirname "$settings"):$(dirname "$settings"):ro"
  # The usage of tasks is read from /sys/fs/cgroup. The copy of a volume needs sync, which Alpine has in /bin.
  for folder in /usr /bin /lib /lib64 /lib/modules /sys/fs/cgroup; do
    [ ! -e "$folder" ] || set -- "$@" --volume "$folder:$folder:ro"
  done
  # The mount table shows whether a bind mount is on a local disk, and gives no access to the host's files.
  [ ! -r /proc/1/mountinfo ] || set -- "$@" --volume /proc/1/mountinfo:/host/proc/1/mountinfo:ro
  ca=$(get_setting SKEP_AGENT_CA_FILE)
  case $ca in
    "$state"/*) ;;
    *) [ ! -f "$ca" ] || set -- "$@" --volume "$ca:$ca:ro" ;;
  esac
  sync_files -f "$state/" "$settings"
  docker run --detach --name skep-agent --restart always --network host --cap-drop ALL \
    --volume "$socket:$socket" "$@" \
    skep-agent-host "$node" --env-file="$settings" "$programs/agent.cjs" > /dev/null
  # Docker does not sync all the files of a new image and container.
  sync_files -f "$(docker info --format '{{.DockerRootDir}}')"
  is_running=is_container_running show_log='docker logs skep-agent'
}

# export_line NAME VALUE: prints it as shell code
export_line() {
  printf "export %s='%s'\n" "$1" "$(printf '%s' "$2" | sed "s/'/'\\\\''/g")"
}

# sudo clears the environment, and all users can read its arguments, so the settings go through standard input.
run_as_root() {
  command -v sudo > /dev/null || fail "Run the install command as root."
  script=$(download --retry 8 --retry-connrefused "$install_url") || fail "Could not download $install_url. Run the install command again."
  {
    export_line SKEP_ENROL "$secret"
    for name in SKEP_JOIN SKEP_ALLOW SKEP_ALLOW_ADD SKEP_RUN SKEP_WAIT_SECONDS SKEP_AGENT_STATE SKEP_AGENT_SETTINGS \
      SKEP_AGENT_DOCKER_SOCKET SKEP_AGENT_CA_FILE CURL_CA_BUNDLE SSL_CERT_FILE HTTPS_PROXY https_proxy NO_PROXY no_proxy; do
      if value=$(printenv "$name"); then export_line "$name" "$value"; fi
    done
    # The script exits by itself, so only an empty download reaches the last command.
    printf '%s\nexit 1\n' "$script"
  } | sudo sh
}

main() {
  # -f: an IPv6 address in brackets is not a file pattern.
  set -euf
  # Not exported from here on: no program that this starts gets it.
  secret=${SKEP_ENROL:-}
  unset SKEP_ENROL
  state=${SKEP_AGENT_STATE:-/var/lib/skep-agent}
  settings=${SKEP_AGENT_SETTINGS:-/etc/skep/agent.env}
  programs=$state/bin
  # The agent writes it (agent/link/connection-status.ts).
  status=$state/connection-status
  wait_seconds=${SKEP_WAIT_SECONDS:-300}
  case $wait_seconds in
    *[!0-9]* | 0?*) fail "SKEP_WAIT_SECONDS is a number of seconds, such as 600." ;;
  esac
  how=${SKEP_RUN:-container}
  if [ -z "${SKEP_RUN:-}" ] && [ -d /run/systemd/system ]; then how=systemd; fi

  if [ "$how" != foreground ] && [ "$(id -u)" != 0 ]; then
    run_as_root
    exit
  fi

  if [ "$how" = container ] && ! command -v docker > /dev/null; then
    fail "The docker command was not found. Without systemd, the agent runs in a container. Install the Docker CLI, or set SKEP_RUN=foreground before 'sh', and run the install command again."
  fi

  umask 077
  if [ "$how" = systemd ]; then
    [ "$state" = /var/lib/skep-agent ] || fail "With systemd the agent's folder is /var/lib/skep-agent."
    create_private_state
  fi
  mkdir -p "$programs"
  find_node
  install_agent
  [ "$how" = foreground ] || wait_for_engine
  if [ "$how" != foreground ] && command -v docker > /dev/null; then take_over_container; fi
  if [ -e "$state/membership.json" ]; then
    check_server_key
  elif [ -z "$secret" ]; then
    fail "This host is not enrolled yet. Run the whole command that 'skep host add' prints."
  fi
  write_settings
  if [ "$how" = foreground ]; then
    sync_files -f "$state/" "$settings"
    SKEP_AGENT_ENROLMENT=$secret exec "$node" --env-file="$settings" "$programs/agent.cjs"
  fi
  # An agent that was moved out of its container may have brought another socket.
  find_socket
  write_secret
  write_command
  case $how in
    systemd) run_by_systemd ;;
    container) run_in_container ;;
    *) fail "SKEP_RUN is systemd, container or foreground." ;;
  esac
  wait_until_connected
  if [ -n "${SKEP_JOIN:-}" ]; then
    wait_until_joined
    [ -z "$cause" ] || say "Warning: at its join, Skep found that $cause. To see whether that still holds, run: skep problems"
    say "This host has joined its cluster."
    return
  fi
  if grep -q '^no-engine ' "$status"; then
    say "Warning: Docker does not answer the agent at $socket. Check that Docker runs, and that the socket's group may use it."
  fi
  say "The agent runs on this host and is connected to the server."
}

main
