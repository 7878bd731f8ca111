#!/bin/sh
# The functions of the one shell through which the app watches a host. The caller sets mark. POSIX sh.
follower=''

# follow_quorum RING: prints "MARK wake" at each change of the membership, and when Corosync stops. Does nothing while it is already following.
# The tool begins with the present state, which is no change if it still has the hexadecimal ring number that the app has just read.
follow_quorum() {
  ! is_following || return 0
  sh -c 'echo $$; exec stdbuf -oL corosync-quorumtool -m -i' </dev/null 2>/dev/null 3>&- | {
    read -r tool
    trap 'kill "$tool"; exit' TERM
    seen='' is_known=''
    while read -r line; do
      case $line in
        'Ring ID:'*".$1") [ -n "$seen" ] || is_known=yes ;;
        Quorate:*) [ -n "$is_known" ] || echo "$mark wake"; seen=yes is_known='' ;;
      esac
    done
    [ -z "$seen" ] || echo "$mark wake"
  } 3>&- &
  follower=$!
}

# run_job SCRIPT: runs it in the background, so that it delays no question. All its output goes to descriptor 3.
run_job() {
  {
    errors=$(sh -c "$1" 2>&1 >&3 3>&- </dev/null)
    printf '%s errors\n%s\n%s exit %s\n' "$mark" "$errors" "$mark" "$?" >&3
  } >/dev/null &
}

# The id of a follower that has ended may belong to another process by now.
is_following() {
  [ -n "$follower" ] && read -r _ _ _ parent _ < "/proc/$follower/stat" && [ "$parent" = $$ ]
}

exec 3>&2 2>/dev/null
# The shell ends with its input, when the app disconnects. A job ends by its own time limits.
trap '! is_following || kill "$follower"' EXIT
trap exit HUP PIPE TERM
cd / || exit
