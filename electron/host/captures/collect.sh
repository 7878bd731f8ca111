# shellcheck shell=sh
# Asks all questions of a capture. Follows capture.sh.

collect() {
  echo "$capture_header $mark"
  ask capture/hostname 4 'uname -n'
  ask capture/start 4 'date +%s'
  ask capture/agent 4 '[ ! -e /var/lib/ringmaster/current ] || echo installed'
  ask_all
  ask capture/end 4 'date +%s'
  echo "$mark done"
}

collect </dev/null | hide_secrets | add_checksums
