# shellcheck shell=sh
# Starts the unit of the update in $dir, unless it has begun. Needs upgrade-state.sh.

[ "$(state)" = not-begun ] || tell 0
[ -z "$(by_hand)" ] || { echo by-hand "$(by_hand)"; exit 0; }
put() { printf '%s\n' "$2" > "$dir/$1.$$" && mv "$dir/$1.$$" "$dir/$1"; }
umask 077
mkdir -p "$dir" && put agreed "$agreed_packages" && put check "$check_script" && put run "$run_script" || exit
# shellcheck disable=SC2012 # It sorts by time, and all names are plain.
ls -t "${dir%/*}" | tail -n +"$first_removed" | while read -r old; do rm -rf "${dir%/*}/${old:?}"; done
said=$(systemd-run --quiet --collect --unit="ringmaster-update-${dir##*/}.service" --description='Update of this node (Ringmaster)' \
  -p KillMode=process -p TimeoutStopSec=900 -p IgnoreSIGPIPE=no /bin/sh "$dir/run" "$dir" 2>&1) ||
  [ "$(state)" != not-begun ] || { echo "$said"; exit 1; }
tell 0
