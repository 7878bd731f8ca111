#!/bin/sh
# Functions that read and change root's SSH keys, authorized_keys and known_hosts. Needs node.sh. POSIX sh.
authorized_keys=/root/.ssh/authorized_keys
known_hosts=/root/.ssh/known_hosts

# Prints the name under which ssh(1) looks ADDRESS up in known_hosts. Root's ssh_config may give it an alias or a port.
known_hosts_name() {
  ssh -G "root@$1" 2>/dev/null </dev/null | awk '
    { value[$1] = $2 }
    END {
      if ("hostkeyalias" in value) print value["hostkeyalias"]
      else if (value["port"] == 22) print value["hostname"]
      else if ("port" in value) print "[" value["hostname"] "]:" value["port"]
    }'
}

# Prints the lines of root's known_hosts for NAME, hashed ones included. Lines with a marker such as @revoked are left out.
find_known_host() {
  [ ! -e "$known_hosts" ] || ssh-keygen -F "$1" -f "$known_hosts" 2>/dev/null | grep -v '^[#@]'
  return 0
}

# Prints the public host keys of this host.
list_host_keys() {
  { sshd -T 2>/dev/null | sed -n 's/^hostkey //p'; ls /etc/ssh/ssh_host_*_key 2>/dev/null; } | sort -u |
    while read -r path; do [ ! -e "$path.pub" ] || awk 'NF > 1 { print $1, $2 }' "$path.pub"; done
}

# Prints the public half of the private key FILE. Fails when the key has a passphrase.
read_public_key() {
  derived=$(ssh-keygen -y -P '' -f "$1" 2>/dev/null </dev/null | cut -d ' ' -f 1,2)
  [ -n "$derived" ] || return 1
  # Proxmox VE removes duplicates only among the keys that have a comment.
  grep -s -m 1 -F "$derived " "$1.pub" || echo "$derived root@$(uname -n)"
}

# append_lines FILE: appends standard input. On Proxmox VE the file is a link into /etc/pve, which this follows.
append_lines() (
  umask 077
  mkdir -p "${1%/*}" || exit
  last=$(tail -c 1 "$1" 2>/dev/null)
  { [ -z "$last" ] || echo; cat; } >> "$1"
)

# remove_lines FILE: removes the lines that standard input lists. The rename keeps a link, and never leaves half a file.
remove_lines() (
  umask 077
  [ -e "$1" ] || [ -L "$1" ] || exit 0
  target=$(readlink -e "$1") || { echo "$1 is a link to a file that cannot be read."; exit 1; }
  next=$target.ringmaster.$(uname -n).$$
  # /etc/pve has no free choice of modes, so it may refuse chmod.
  { grep -v -x -F -f - "$target" || [ $? = 1 ]; } > "$next" &&
    { chmod --reference="$target" "$next" 2>/dev/null || :; } && durable "$next" && mv -f "$next" "$target" && exit 0
  rm -f "$next"
  exit 1
)

# Prints the lines of authorized_keys that are not comments.
list_authorized_keys() {
  [ -e "$authorized_keys" ] || [ -L "$authorized_keys" ] || return 0
  limited 10 grep -v '^[[:space:]]*#' "$authorized_keys" || [ $? = 1 ]
}

# try_login SSH_ARGUMENTS...: prints "ok", "banned", or the last line of the error. Changes no known_hosts file.
# Only with -v does ssh print the line that sshd sends to a banned address.
try_login() {
  if output=$(limited 40 ssh -v -n -o BatchMode=yes -o ConnectTimeout=15 -o StrictHostKeyChecking=yes -o UpdateHostKeys=no \
    -o ControlMaster=no -o ControlPath=none "$@" true 2>&1)
  then echo ok; return; fi
  case $output in
    *'Not allowed at this time'*) echo banned ;;
    *) echo "$output" | tr -d '\r' | grep -vE '^(debug[0-9]:|OpenSSH_|Transferred:|Bytes per second:|Authenticated to )' | tail -n 1 | grep . || echo 'no answer' ;;
  esac
}

# Prints the addresses of this host.
list_own_addresses() { ip -o address show | awk '{ sub("/.*", "", $4); print $4 }'; }
