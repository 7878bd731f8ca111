# shellcheck shell=sh
# Prints "made", or "exists". The shell's noclobber creates the file with O_EXCL, which also holds between nodes on NFS.

mkdir -p -- "${1%/*}" || exit
if [ "$2" = subvol ]; then said=$(mkdir -m 755 -- "$1" 2>&1); else said=$({ umask 037; set -C; true > "$1"; } 2>&1); fi || {
  if [ -e "$1" ] || [ -L "$1" ]; then echo exists; exit; fi
  echo "$said" >&2; exit 1
}
case $2 in
  subvol) ;;
  raw) truncate -s "$3" -- "$1" ;;
  *) if command -v qemu-img > /dev/null; then qemu-img create -q -f "$2" "$1" "$3"
     else echo 'the format needs qemu-img: "apt-get install qemu-utils"' >&2; false; fi ;;
esac || { rm -f -- "$1"; exit 1; }
sync -- "$1" "${1%/*}" && echo made
