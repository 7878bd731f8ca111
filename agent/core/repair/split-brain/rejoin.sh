# shellcheck shell=sh
# Lifts the hold only while the engine starts, and stops the engine again unless the node joins.

[ ! -e "$hold_file" ] || mv -f "$hold_file" "$hold_file.lifted" || exit
(start_engine)
started=$?
[ ! -e "$hold_file.lifted" ] || mv -f "$hold_file.lifted" "$hold_file"
[ "$started" = 0 ] || exit "$started"
(has_joined) || { (stop_engine); echo 'The node has not joined, so it is stopped again and stays held.'; exit 1; }
