# shellcheck shell=sh
# Runs the steps of a copied apply from the administrator's machine. trial-commands.ts defines the steps, and `log_in`.

on() {
  # shellcheck disable=SC2034 # log_in reads it.
  quoted=$(script | sed "s/'/'\\\\''/g")
  log_in "$1"
}
run() {
  # shellcheck disable=SC2116 # zsh splits only the output of a command into words.
  for file in $(echo "$files"); do printf '%s %s\n' "${file%%=*}" "$("${file#*=}" | base64 | tr -d '\n')"; done | on "$1"
}
wait_for() {
  tries=0
  until run "$1"; do [ $((tries += 1)) -lt 120 ] || { echo "Timed out on $1." >&2; return 1; }; sleep 1; done
}
start() { how=$1; shift; for target; do "$how" "$target" & started="$started $!"; done; files=; }
# shellcheck disable=SC2116 # zsh splits only the output of a command into words.
finish() { failed=0; for job in $(echo "$started"); do wait "$job" || failed=1; done; started=; return "$failed"; }

files='' started='' renewer='' kept=''
end() {
  [ -z "$renewer" ] || kill "$renewer"
  [ -z "$kept" ] || return 0
  echo 'Rolling back.'; started=
  roll_back || echo 'A node that has a rollback timer rolls back by itself.'
  exit 1
}
trap end EXIT
trap 'exit 1' INT TERM
set -e
arm
{ while sleep 8; do renew || :; done; } >/dev/null 2>&1 &
renewer=$!
apply
kill "$renewer"; renewer=
begin_countdown
printf 'All nodes run %s. Type yes to keep it: ' "$new_version"
read -r answer
[ "$answer" = yes ] || exit 1
keep
kept=yes
echo 'The change was kept.'
