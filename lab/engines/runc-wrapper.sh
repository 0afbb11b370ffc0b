#!/bin/sh
# Gives an agent in a container the boot id of its lab host. A container has its own /proc, with the id of the shared
# kernel, and runc refuses to mount anything over that file.
previous=
for argument; do
  if [ "$previous" = --bundle ]; then
    IFS= read -r config < "$argument/config.json"
    case $config in
      *SKEP_AGENT_BOOT_ID=*) ;;
      *SKEP_AGENT_* | *skep-agent*)
        read -r boot_id < /run/boot_id
        key='"env":['
        printf '%s\n' "${config%%"$key"*}$key\"SKEP_AGENT_BOOT_ID=$boot_id\",${config#*"$key"}" > "$argument/config.json"
        ;;
    esac
  fi
  previous=$argument
done
PATH=/usr/sbin:/usr/bin:/sbin:/bin:/usr/local/bin
exec runc "$@"
