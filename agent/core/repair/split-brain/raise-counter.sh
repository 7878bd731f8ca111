# shellcheck shell=sh
# Raises the write counter of config.db by real writes, and ends the script if that succeeds. Sets $target.

read -r other
own=$(read_counter) || exit
target=$((other + counter_margin))
[ "$own" -lt "$target" ] || { echo 'This copy already takes precedence.'; exit 0; }
file=/etc/pve/ringmaster-counter
if [ $((target - own)) -le "$max_writes" ] && touch "$file" 2>/dev/null; then
  seq $((target - own)) | sed "s|.*|$file|" | xargs touch && rm -f "$file" && sync /var/lib/pve-cluster/config.db* || exit
  own=$(read_counter) || exit
  [ "$own" -lt "$target" ] || exit 0
fi
