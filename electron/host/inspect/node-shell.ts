/** Shell functions that a trial's rollback timer and its steps share: POSIX sh, as on any Debian. Pure: text only. */

/** A trial is stored on the node's disk, because a reset in the middle of it must not make the new file stay. */
export const TRIAL_DIRECTORY = '/var/lib/ringmaster-trial';
/** The rollback timer's process id. It is gone after a reset, which is how the rollback timer knows of one. */
export const TRIAL_PID = '/run/ringmaster-trial.pid';

export const NODE_SHELL = `PATH=$PATH:/usr/local/sbin:/usr/sbin:/sbin
LC_ALL=C
export PATH LC_ALL
now() { read -r up _ < /proc/uptime; echo "\${up%%.*}"; }
digest() { sha256sum < "$1" 2>/dev/null | cut -c 1-64; }
limited() {
  seconds=$1; shift
  if command -v timeout >/dev/null 2>&1; then timeout -k 2 "$seconds" "$@"; else "$@"; fi
}
restart_engine() {
  if [ -d /run/systemd/system ]; then
    # Several starts within ten seconds count as a failure of the unit.
    systemctl reset-failed corosync 2>/dev/null
    limited 90 systemctl restart corosync
  else
    limited 60 service corosync restart >/dev/null 2>&1
    # An init script may say "done" before the old process has ended.
    for _ in 1 2 3 4 5 6 7 8 9 10; do pidof corosync >/dev/null && return 0; sleep 1; limited 60 service corosync start >/dev/null 2>&1; done
  fi
}
durable() { sync "$@" 2>/dev/null || :; }
decide() {
  echo "$2" > "$1/decision.$$" && durable "$1/decision.$$" && ln "$1/decision.$$" "$1/decided" 2>/dev/null && durable "$1"
}
# A file without config_version counts as version 0.
runs_version() {
  keys=$(limited 5 corosync-cmapctl totem. 2>/dev/null) || return 1
  found=$(echo "$keys" | sed -n 's/^totem.config_version .* = //p')
  [ "\${found:-0}" = "$1" ]
}

# The ring that this node is in: "yes 1 2 3" is one with quorum of the nodes 1, 2 and 3. Nothing where Corosync does not
# answer. -i: names are not looked up, which takes seconds where DNS is away.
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

# ring_lacks BEFORE NOW [yes]: what the ring has lost since, a sentence; nothing when it is whole. yes: quorum comes later.
ring_lacks() {
  gone=''
  for one in \${1#* }; do case " \${2#* } " in *" $one "*) ;; *) gone="$gone\${gone:+, }$one" ;; esac; done
  if [ -z "$2" ]; then echo 'Corosync does not answer.'
  elif [ "\${2%% *}" != yes ] && [ "\${1%% *}" != no ] && [ "$3" != yes ]; then echo 'The quorum is lost.'
  elif [ -n "$gone" ]; then echo "The ring has lost node $gone."; fi
}
`;
