# shellcheck shell=bash
# Completes the word $2 of the program $1 in bash.

_ringmaster_complete() {
  local offered
  offered=$(_ringmaster_candidates "$1" "$2" "${COMP_WORDS[@]:1:COMP_CWORD-1}")
  # shellcheck disable=SC2207 # The bash of macOS has no mapfile.
  if [ "$offered" = FILES ]; then
    local IFS=$'\n'
    compopt -o filenames
    COMPREPLY=($(compgen -f -- "$2"))
  else
    COMPREPLY=($(compgen -W "$offered" -- "$2"))
  fi
}
