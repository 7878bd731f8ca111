# shellcheck shell=sh
# Prints the size and the state of files of a storage.

found() {
  said=$(stat "$@" 2>&1) && { echo "$said"; return; }
  case $said in *'No such file'* | *'Not a directory'*) return 1 ;; *) echo "$said" >&2; exit 1 ;; esac
}
look() {
  found "$@" && return
  for above; do :; done
  until [ -e "$above" ]; do above=$(dirname -- "$above"); done
  [ "$(stat -f -c %T -- "$above")" = nfs ] && ls -f -- "$above" > /dev/null && found "$@"
  return 0
}
