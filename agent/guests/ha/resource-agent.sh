#!/bin/sh
# Installed by Ringmaster. Pacemaker calls it to start, stop, watch and move a guest: OCF_RESKEY_guest is vm:100 or ct:101.
OCF_SUCCESS=0 OCF_ERR_GENERIC=1 OCF_ERR_UNIMPLEMENTED=3 OCF_ERR_CONFIGURED=6 OCF_NOT_RUNNING=7
agent=/var/lib/ringmaster/current/ringmaster-agent
id=${OCF_RESKEY_guest#*:}

describe() {
  cat << 'END'
<?xml version="1.0"?>
<resource-agent name="guest" version="1.0">
  <version>1.1</version>
  <longdesc lang="en">Runs a virtual machine or container of Ringmaster where the cluster wants it. Its file in /etc/pve moves along.</longdesc>
  <shortdesc lang="en">A guest of Ringmaster</shortdesc>
  <parameters>
    <parameter name="guest" unique="1" required="1">
      <longdesc lang="en">vm:100 for a virtual machine, ct:101 for a container</longdesc>
      <shortdesc lang="en">The guest</shortdesc>
      <content type="string"/>
    </parameter>
  </parameters>
  <actions>
    <action name="start" timeout="180s"/>
    <action name="stop" timeout="240s"/>
    <action name="monitor" timeout="30s" interval="10s" depth="0"/>
    <action name="migrate_to" timeout="3600s"/>
    <action name="migrate_from" timeout="120s"/>
    <action name="meta-data" timeout="5s"/>
    <action name="validate-all" timeout="10s"/>
  </actions>
</resource-agent>
END
}

# A copy that a move has brought waits, paused: it is not running yet.
arrives() { grep -qs '"role":"target"' "/var/lib/ringmaster/moves/$id.json"; }

watch_vm() {
  pid=$(cat "/run/libvirt/qemu/vm-$id.pid" 2> /dev/null) || return "$OCF_NOT_RUNNING"
  # Another process may have that number by now.
  grep -qsa "guest=vm-$id," "/proc/$pid/cmdline" || return "$OCF_NOT_RUNNING"
}
watch_container() {
  state=$(lxc-info -P /run/ringmaster/containers -n "$id" -s -H 2> /dev/null)
  case $state in RUNNING | FROZEN) return "$OCF_SUCCESS" ;; esac
  # It has ended, and its images are still mounted: Pacemaker must stop it here before another node mounts them.
  ! grep -qs " /run/ringmaster/containers/$id/" /proc/self/mountinfo || return "$OCF_ERR_GENERIC"
  return "$OCF_NOT_RUNNING"
}

case $1 in meta-data) describe; exit "$OCF_SUCCESS" ;; esac
case $id in '' | *[!0-9]*)
  echo "ocf-exit-reason:guest must be vm:NUMBER or ct:NUMBER" >&2
  exit "$OCF_ERR_CONFIGURED" ;;
esac
case $1 in
  monitor | status)
    ! arrives || exit "$OCF_NOT_RUNNING"
    case $OCF_RESKEY_guest in vm:*) watch_vm ;; *) watch_container ;; esac
    exit $? ;;
  start | stop | migrate_to | migrate_from) exec "$agent" kept-guest "$1" "$OCF_RESKEY_guest" ;;
  validate-all) exit "$OCF_SUCCESS" ;;
  *) exit "$OCF_ERR_UNIMPLEMENTED" ;;
esac
