#!/bin/sh
# The authkey that an apply creates when it turns encryption on. The old corosync.conf does not read it. Needs node.sh.
authkey=/etc/corosync/authkey

# Prints the SHA-256 and the size of a key file, and nothing if it cannot be read.
print_key() {
  if [ ! -e "$1" ]; then echo missing 0
  elif [ -f "$1" ] && [ -r "$1" ]; then echo "$(digest "$1") $(stat -L -c %s "$1")"; fi
}

# install_key DIRECTORY: the key comes on standard input, so that no process has it as an argument.
install_key() {
  # read fails for a line that was cut short.
  read -r _ data &&
    printf %s "$data" | base64 -d | sha256sum | cut -c 1-64 > "$1/key-digest" &&
    { [ ! -e "$authkey" ] && [ ! -L "$authkey" ] || cp -a "$authkey" "$1/back.key"; } &&
    durable "$1/key-digest" "$1/back.key" "$1" &&
    rm -f "$authkey.ringmaster" && (umask 377; printf %s "$data" | base64 -d > "$authkey.ringmaster") &&
    move_key && return
  rm -f "$authkey.ringmaster"
  return 1
}

move_key() { durable "$authkey.ringmaster"; mv -f "$authkey.ringmaster" "$authkey" && durable "${authkey%/*}"; }

# restore_key DIRECTORY: leaves any other key than that of the trial alone.
restore_key() {
  [ -s "$1/key-digest" ] || return 0
  rm -f "$authkey.ringmaster"
  [ "$(digest "$authkey")" = "$(cat "$1/key-digest")" ] || return 0
  if [ -e "$1/back.key" ] || [ -L "$1/back.key" ]; then cp -a "$1/back.key" "$authkey.ringmaster" && move_key
  else rm -f "$authkey" && durable "${authkey%/*}"; fi
}
