# shellcheck shell=sh
# Runs in new mount, PID and IPC namespaces. A copy of a mount would keep Pacemaker from releasing its device, so the file systems that
# it moves are detached first. The directories that a test writes to are replaced by copies with empty files and dead sockets.

plan=$(cat)
printf '%s\n' "$plan" | sed -n 's/^mount [^ ]* //p' | while read -r target; do umount -cnl "$target" 2>/dev/null; done
mounts=$(findmnt -ln -t noautofs -o TARGET) || exit
printf '%s\n' "$mounts" | while read -r target; do
  case $target in /run | /run/* | /dev | /dev/*) continue ;; esac
  mount -cn -o remount,bind,ro "$target" 2>/dev/null || [ ! -w "$target" ] || exit
done || exit
mount -n -t tmpfs -o size=32m,mode=755 sandbox /dev/shm && cd /dev/shm && mkdir dev && mkdir -m 1777 dev/shm || exit
cp -a /dev/null /dev/zero /dev/random /dev/urandom /dev/fd /dev/stdin /dev/stdout /dev/stderr dev || exit
for folder in /var/log /var/lib/nginx /var/cache/nginx /run; do
  [ -d "$folder" ] || continue
  cp -ax --attributes-only --parents "$folder" . 2>/dev/null
  [ "$folder" != /run ] || cp --parents "$(readlink -f /etc/resolv.conf)" . 2>/dev/null
  mount -n --bind ".$folder" "$folder" || exit
done
mount -n --bind dev /dev && cd / || exit
