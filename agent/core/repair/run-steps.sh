# shellcheck shell=sh
# `on HOST COMMAND` runs a command there through `log_in`, and `run HOST` runs the one on its standard input.

on() {
  # shellcheck disable=SC2034 # log_in reads it.
  quoted=$(printf '%s\n%s' "$preamble" "$2" | sed "s/'/'\\\\''/g")
  log_in "$1"
}
run() { script=$(cat); on "$1" "$script" </dev/null; }
