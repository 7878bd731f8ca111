# shellcheck shell=sh
# Resolves all names among the arguments in the background.

PATH=$PATH:/usr/local/sbin:/usr/sbin:/sbin
resolve() {
  found=$(timeout "$resolve_s" getent ahosts "$1" 2>/dev/null)
  # shellcheck disable=SC2046 # The splitting puts all words on one line.
  case $? in 0 | 2) echo name "$1" $(printf '%s\n' "$found" | cut -d ' ' -f 1 | uniq) ;; esac
  timeout "$resolve_s" getent -s files ahosts "$1" >/dev/null 2>&1
  [ $? != 2 ] || [ -z "$found" ] || echo dns "$1"
}
for host_name; do resolve "$host_name" & done
