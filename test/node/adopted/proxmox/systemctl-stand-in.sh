#!/bin/sh
# A stand-in for systemctl on a Proxmox VE test host. It runs the init scripts, with the dependencies of the real units.
PATH=/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin
verb='' units='' now=''
for word; do
  case $word in
    --now) now=yes ;;
    -*) ;;
    *) if [ -z "$verb" ]; then verb=$word; else units="$units ${word%.service}"; fi ;;
  esac
done

is_masked() { [ -L "/etc/systemd/system/$1.service" ]; }
is_active() { if [ "$1" = pve-cluster ]; then pidof pmxcfs; else pidof "$1"; fi >/dev/null; }
run_script() { [ ! -e "/etc/init.d/$1" ] || "/etc/init.d/$1" "$2" </dev/null >/dev/null 2>&1; }

start() {
  if is_masked "$1"; then echo "Failed to start $1.service: Unit $1.service is masked." >&2; return 1; fi
  is_active "$1" || run_script "$1" start || { echo "Job for $1.service failed." >&2; return 1; }
  # pve-cluster.service wants corosync.service.
  [ "$1" != pve-cluster ] || is_active corosync || run_script corosync start || :
}

stop() {
  # corosync-qdevice.service requires corosync.service.
  [ "$1" != corosync ] || run_script corosync-qdevice stop
  run_script "$1" stop
}

restart() {
  dependent=''
  [ "$1" != corosync ] || ! is_active corosync-qdevice || dependent=corosync-qdevice
  stop "$1" && start "$1" && { [ -z "$dependent" ] || start "$dependent"; }
}

change() {
  case $verb in
    start) start "$1" ;;
    stop) stop "$1" ;;
    restart) restart "$1" ;;
    enable) ln -sf "../init.d/$1" "/etc/rc2.d/S03$1" && { [ -z "$now" ] || start "$1"; } ;;
    disable) rm -f /etc/rc2.d/S??"$1" && { [ -z "$now" ] || stop "$1"; } ;;
    mask) mkdir -p /etc/systemd/system && ln -sf /dev/null "/etc/systemd/system/$1.service" && { [ -z "$now" ] || stop "$1"; } ;;
    unmask) rm -f "/etc/systemd/system/$1.service" ;;
    is-active) if is_active "$1"; then echo active; else echo inactive; return 3; fi ;;
    is-enabled)
      if is_masked "$1"; then echo masked; return 1; fi
      if ls /etc/rc2.d/S??"$1" >/dev/null 2>&1; then echo enabled; else echo disabled; return 1; fi ;;
    reload-or-restart | reset-failed) ;;
    *) echo "The stand-in for systemctl has no command $verb." >&2; return 1 ;;
  esac
}

status=0
for unit in $units; do change "$unit" || status=$?; done
exit "$status"
