#!/bin/sh
# Functions for every script that the app runs on a node without the agent. POSIX sh.
PATH=$PATH:/usr/local/sbin:/usr/sbin:/sbin
LC_ALL=C
export PATH LC_ALL
now() { read -r up _ < /proc/uptime; echo "${up%%.*}"; }
digest() { sha256sum 2>/dev/null < "$1" | cut -c 1-64; }
limited() {
  seconds=$1; shift
  if command -v timeout >/dev/null 2>&1; then timeout -k 2 "$seconds" "$@"; else "$@"; fi
}
durable() { sync "$@" 2>/dev/null || :; }

# The membership of this node: "yes 1 2 3" is quorate with the nodes 1, 2 and 3. Prints nothing when Corosync does not
# answer. -i skips name lookups, which take seconds without DNS.
ring() {
  limited 5 corosync-quorumtool -s -i 2>/dev/null | {
    quorate='' ids='' rows=''
    while read -r first second _; do
      case $first in
        Quorate:) quorate=no; [ "$second" = Yes ] && quorate=yes ;;
        Nodeid) rows=yes ;;
        [1-9]* | 0x*) [ -z "$rows" ] || ids="$ids $first" ;;
      esac
    done
    [ -z "$quorate" ] || echo "$quorate$ids"
  }
}

# ring_lacks BEFORE NOW [yes]: prints what the membership has lost, or nothing. yes: a joining node will bring quorum.
ring_lacks() {
  gone=''
  for member in ${1#* }; do case " ${2#* } " in *" $member "*) ;; *) gone="$gone${gone:+, }$member" ;; esac; done
  if [ -z "$2" ]; then echo 'Corosync is not responding.'
  elif [ "${2%% *}" != yes ] && [ "${1%% *}" != no ] && [ "$3" != yes ]; then echo 'Quorum was lost.'
  elif [ -n "$gone" ]; then echo "Node $gone left the membership."; fi
}

# receive BYTES: prints the standard input, or fails if it has another length. A lost connection looks like the end of the input.
receive() {
  received=$(cat; echo .)
  [ "$(printf %s "${received%.}" | wc -c)" -eq "$1" ] || { echo 'The file did not arrive completely.' >&2; return 1; }
  printf %s "${received%.}"
}
