#!/bin/sh
# Reads the state of pcs and pcsd on a host, and restores what pcs has changed. Needs node.sh.

known_hosts=/var/lib/pcsd/known-hosts

pcs_knows() { grep -qF "\"$1\":" "$known_hosts" 2>/dev/null; }

# last_setting NAME FILE...: the value of a variable in the environment files of a service.
last_setting() {
  name=$1; shift
  cat "$@" 2>/dev/null | sed -n "s/^[[:space:]]*$name=//p" | tail -n 1 | tr -d "\"'"
}

pcsd_port() { port=$(last_setting PCSD_PORT /etc/default/pcsd /etc/sysconfig/pcsd); echo "${port:-2224}"; }

# The unit can be active before pcsd listens.
wait_for_pcsd() {
  socket=$(printf ':%04X [0:]* 0A' "$(pcsd_port)")
  for _ in $(seq 60); do
    ! cat /proc/net/tcp /proc/net/tcp6 2>/dev/null | grep -q "$socket" || return 0
    sleep 1
  done
  echo 'pcsd is not listening. See "journalctl -u pcsd".'
  return 1
}

# Prints lines of "key value". The password hash and the tokens stay on the host.
print_pcs_facts() {
  ! command -v pcs >/dev/null || echo "version $(limited 60 pcs --version 2>&1 | tail -n 1)"
  [ ! -d /run/systemd/system ] || echo 'systemd yes'
  ! command -v apt-get >/dev/null || echo 'apt yes'
  ! systemctl is-active --quiet pcsd 2>/dev/null || echo 'pcsd-active yes'
  ! systemctl is-enabled --quiet pcsd 2>/dev/null || echo 'pcsd-enabled yes'
  echo "port $(pcsd_port)"
  ip -o address show scope global 2>/dev/null | sed -n 's/.* inet6\{0,1\} \([^ /]*\).*/address \1/p'
  if ! getent passwd hacluster >/dev/null; then echo 'account missing'; else
    case $(getent shadow hacluster | cut -d : -f 2) in
      '' | '!' | '!!' | '*' | '!*') echo 'account no-password' ;;
      '!'*) echo 'account locked' ;;
      *) echo 'account has-password' ;;
    esac
  fi
  database=/etc/corosync/qdevice/net/nssdb
  [ ! -e "$database/cert9.db" ] && [ ! -e "$database/cert8.db" ] || echo 'certificates qdevice/net'
  for name in SBD_DEVICE SBD_WATCHDOG_DEV; do echo "$name $(last_setting "$name" /etc/default/sbd /etc/sysconfig/sbd)"; done
}

# print_pcsd_status NAME...: prints "known NAME" for each host that pcs has a token for, and how its pcsd responds.
# It also prints the first address that each name resolves to.
print_pcsd_status() {
  for name; do
    shift
    echo "resolves $name $(limited 10 getent ahosts "$name" | sed -n '1s/ .*//p')"
    ! pcs_knows "$name" || { echo "known $name"; set -- "$@" "$name"; }
  done
  [ $# = 0 ] || limited 90 pcs status pcsd "$@" --request-timeout=20 2>/dev/null | sed 's/^ */status /'
}

# Prints each fence agent in the CIB, and the package that it is from.
print_fence_agents() {
  cib=$(limited 30 cibadmin --query --scope resources) || return
  for agent in $(echo "$cib" | grep ' class="stonith"' | sed -n 's/.* type="\(fence_[A-Za-z0-9_]*\)".*/\1/p' | sort -u); do
    package=$(dpkg-query --search "/usr/sbin/$agent" 2>/dev/null | sed -n '1s/:.*//p')
    [ -n "$package" ] || package=$(rpm --query --queryformat '%{NAME}' --file "/usr/sbin/$agent" 2>/dev/null) || package=
    echo "$agent $package"
  done
}

# restore_corosync_conf BYTES: writes standard input to corosync.conf, and prints "changed" unless the file has that content already.
restore_corosync_conf() {
  conf=/etc/corosync/corosync.conf
  { cp -p "$conf" "$conf.restored" && receive "$1" > "$conf.restored"; } || { rm -f "$conf.restored"; return 1; }
  if cmp -s "$conf" "$conf.restored"; then rm -f "$conf.restored"; return; fi
  durable "$conf.restored"
  mv -f "$conf.restored" "$conf" && echo changed
}
