#!/bin/sh
# Prints what a change of addresses needs to know of a node, as lines that begin with a keyword. Changes nothing. Needs node.sh.

print_file() { [ ! -f "$2" ] || echo "$1 $(base64 < "$2" | tr -d '\n') $(readlink -f "$2")"; }

print_network() {
  ip -o link show | sed 's/^/link /'
  ip -o -4 address show scope global | sed 's/^/address /'
  ip -o -4 route show | sed 's/^/route /'
  for path in /sys/class/net/*; do
    read -r index 2>/dev/null < "$path/ifindex" || continue
    sed -n "s|^DEVTYPE=|kind ${path##*/} |p" "$path/uevent" 2>/dev/null
    sed -n "s|^NETWORK_FILE=|networkd ${path##*/} |p" "/run/systemd/netif/links/$index" 2>/dev/null
    ! grep -qsx managed=true "/run/NetworkManager/devices/$index" ||
      echo "networkmanager ${path##*/} $(sed -n 's/^connection-uuid=//p' "/run/NetworkManager/devices/$index")"
  done
}

# Follows the source lines of interfaces(5). The second argument limits the depth, because files may include each other.
print_interfaces() (
  [ -f "$1" ] && [ "$2" -gt 0 ] && cd "${1%/*}" || exit 0
  print_file interfaces "$1"
  tr -d '\r' < "$1" | while read -r keyword patterns || [ -n "$keyword" ]; do
    case $keyword in source | source-directory) ;; *) continue ;; esac
    for match in $patterns; do
      if [ "$keyword" = source ]; then echo "$match"; else find "$match" -maxdepth 1 -regex '.*/[A-Za-z0-9_-]*' 2>/dev/null; fi
    done
  done | while read -r file; do print_interfaces "$(readlink -f "$file")" $(( $2 - 1 )); done
)

# sudo removes SSH_CONNECTION from the environment, but a parent process still has it.
print_login_address() {
  process=$$
  while [ "${process:-0}" -gt 1 ]; do
    tr '\0' '\n' 2>/dev/null < "/proc/$process/environ" | sed -n 's/^SSH_CONNECTION=/login /p' | grep . && return
    process=$(sed -n 's/^PPid:[[:space:]]*//p' "/proc/$process/status" 2>/dev/null)
  done
}

print_setup() {
  for tool in flock ping ss systemctl; do command -v "$tool" >/dev/null || echo "missing $tool"; done
  [ -d /run/systemd/system ] || echo 'missing systemd'
  ! command -v ifquery >/dev/null || print_interfaces /etc/network/interfaces 5
  [ ! -e /etc/network/interfaces.new ] || echo staged
  [ ! -d /usr/share/netplan ] && [ ! -d /etc/netplan ] || echo netplan
  print_file hosts /etc/hosts
  echo "hostname $(uname -n)"
  print_login_address
  cat /etc/ssh/ssh_host_*_key.pub 2>/dev/null | sed 's/^/hostkey /'
  # A timer that has changed nothing is replaced by the next one.
  (cd /var/lib/ringmaster-trial 2>/dev/null && [ ! -s outcome ] && { [ -e added ] || [ -e linked ]; } && echo trial)
}

# print_resolved NAME...: prints all addresses of each name, in the order in which programs try them.
print_resolved() {
  for name; do
    limited 5 getent ahosts -- "$name" | awk -v name="$name" '$2 == "STREAM" { all = all " " $1 } END { print "resolved " name all }' &
  done
  wait
}

# print_text KEYWORD TEXT: leaves out the lines that set a password, in a file of /etc/pve or in the CIB.
print_text() {
  echo "$1 $(printf '%s\n' "$2" | grep -viE '(^[[:space:]]+|<nvpair .*name=")[a-z0-9_-]*(passw|secret|token|community|key)' | base64 | tr -d '\n')"
}

print_shared_file() {
  if text=$(limited 10 cat "/etc/pve/$1" 2>&1); then print_text "$1" "$text"
  else case $text in *'No such file'*) ;; *) echo "unsearched /etc/pve/$1" ;; esac; fi
}

print_resources() {
  if pidof pacemakerd >/dev/null; then cib=$(limited 10 cibadmin --query --scope resources 2>/dev/null)
  elif command -v cibadmin >/dev/null && [ -e /var/lib/pacemaker/cib/cib.xml ]; then cib=$(cat /var/lib/pacemaker/cib/cib.xml)
  else return 0; fi || { echo 'unsearched the CIB'; return 0; }
  print_text cib "$cib"
}

# corosync-qdevice has no option that prints its version.
print_qdevice_version() {
  pidof corosync-qdevice >/dev/null || return 0
  echo "qdevice-client $({ dpkg-query -W -f '${Version}\n' corosync-qdevice; rpm -q --qf '%{VERSION}\n' corosync-qdevice; } 2>/dev/null | grep -m 1 '^[0-9]')"
}

# Prints the storages, mounts, resources and cluster networks, whether or not they have a connection now.
print_services() {
  print_shared_file storage.cfg
  print_shared_file datacenter.cfg
  print_resources
  print_qdevice_version
  ! pidof dlm_controld >/dev/null || echo dlm
  for table in /proc/self/mounts /etc/fstab; do
    [ ! -e "$table" ] || awk -v table="${table##*/}" '$1 !~ /^#/ && $1 ~ /^\/\/|^[^\/]+:/ {
      print "mount", table, $3, $1, $2, match($4, /(^|,)addr=[^,]+/) ? substr($4, RSTART, RLENGTH) : "" }' "$table" || echo "unsearched $table"
  done
}

# search_files PATTERN WORD PATH...: in the lines with PATTERN, prints each match of WORD outside a comment, and its file. It prints no
# other contents, which may be secret.
search_files() {
  pattern=$1 word=$2; shift 2
  { limited 30 grep -rIHZiE --line-buffered -D skip --exclude-dir=ssl --exclude='.*' -e "$pattern" "$@" 2>&1; echo "exit $?"; } | tr '\0' '\001' |
    word=$word awk -F '\001' '
      NF == 1 && /^exit / { if ($0 !~ /^exit [012]$/) print "unsearched /etc"; next }
      NF == 1 { if (sub(/^grep: /, "") && !/No such file/) { sub(/: [^:]*$/, ""); print "unreadable " $0 } next }
      $2 ~ /^[ \t]*;/ { next }
      { line = tolower($2); sub(/#.*/, "", line)
        while (match(line, ENVIRON["word"])) {
          found = substr(line, RSTART, RLENGTH); line = substr(line, RSTART + RLENGTH)
          if (!seen[found, $1]++) print "file", found, $1
        } }'
}

# The plan decides which of the addresses with the same first number are affected. Most files that have a host name follow /etc/hosts,
# so names are searched only in the files of storage services.
print_mentions() {
  for first in $(printf '%s\n' "$@" | sed -n 's/^\([0-9]*\)\.[0-9./]*$/\1/p' | sort -u); do
    search_files "(^|[^0-9.])$first(\\.[0-9]+){3}" '[0-9]+([.][0-9]+)+(/[0-9]+)?' \
      /etc /var/lib/pcsd/known-hosts /var/lib/glusterd/peers /var/lib/linstor.d /var/lib/iscsi/nodes | grep -E "^(file $first\\.|un)"
  done
  names=$(printf '%s\n' "$@" | grep -v '^[0-9./]*$' | sed 's/\./\\./g' | paste -sd '|')
  [ -z "$names" ] || search_files "$names" '[a-z0-9_][a-z0-9_.-]*' \
    /etc/auto.* /etc/exports /etc/exports.d /etc/linstor /etc/systemd/system/*.mount /var/lib/glusterd/peers | grep -iE "^(file ($names) |un)"
}

# print_uses TEXT...: prints the files that have these addresses or host names, and the sockets. A connection that ends within two
# seconds is left out, because no change can break it.
print_uses() {
  earlier=$(limited 10 ss -Hnatup 2>/dev/null) || echo 'unsearched the connections'
  sleep 2 &
  print_mentions "$@"
  wait
  later=$(limited 10 ss -Hnatup 2>/dev/null) || echo 'unsearched the connections'
  printf '%s\n' "$earlier" next "$later" | awk '$0 == "next" { later = 1 } !later { seen[$1, $5, $6] } later && NF > 1 && ($1, $5, $6) in seen { print "socket", $0 }'
  sed -nE 's/^[[:space:]]*(dns[-_])?nameservers?[[:space:]]+([^#]*).*/nameserver \2/p' /etc/resolv.conf /etc/network/interfaces 2>/dev/null | tr '\t' ' '
  limited 5 grep -Eqsi '^enable:[[:space:]]*([1-9]|on|yes|true)' /etc/pve/firewall/cluster.fw && echo firewall
  :
}

# is_taken DEVICE ADDRESS: another host answers there. -r asks on the wire although no route leads to it, and ARP answers where a
# firewall drops the ping.
is_taken() {
  ping -n -q -r -c 2 -i 0.3 -W 1 -I "$1" "$2" >/dev/null 2>&1 || ip neighbour show to "$2" dev "$1" nud reachable | grep -q lladdr
}
