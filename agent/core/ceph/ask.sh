# shellcheck shell=sh
# `ask NAME ARGUMENTS…` prints a section, and keeps Ceph's output in `said`. The script ends at the first call that fails.

PATH=$PATH:/usr/local/bin:/usr/bin LC_ALL=C; export PATH LC_ALL
now() { read -r up _ < /proc/uptime; echo "${up%%.*}"; }
end=$(($(now) + script_s))
limited_ceph() {
  left=$((end - $(now)))
  [ "$left" -gt 0 ] || return 124
  timeout -k 1 $((left < call_s ? left : call_s)) ceph --cluster "$cluster" --format json "$@" 2>&1 </dev/null
}
ask() {
  name=$1; shift
  said=$(limited_ceph "$@"); code=$?
  printf '\f%s %s\n' "$name" "$code"
  if [ "$code" = 0 ] && [ -n "$keep" ]; then printf '%s\n' "$said" | grep -oE "$keep"; else printf '%s\n' "$said"; fi
  keep=''
  [ "$code" = 0 ] || exit 0
}
keep=''
