# shellcheck shell=sh
# `add_source ADDRESS PORT SECONDS` adds the addresses of one peer to the nft script in $rules.

add_source() {
  found=$(getent ahosts "$1" | awk '{ print $1 }' | sort -u)
  [ -n "$found" ] || { echo "$1 cannot be resolved" >&2; exit 1; }
  for address in $found; do
    case $address in *:*) family=v6 ;; *) family=v4 ;; esac
    rules="$rules
add element $table $family { $address . $2 timeout $3s }"
  done
}
