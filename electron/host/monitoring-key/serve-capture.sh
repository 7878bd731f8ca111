# shellcheck shell=sh
# The end of the script that sshd runs for a monitoring key. It follows the function `capture`.

exec </dev/null
PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin
umask 077
# Ringmaster sends a command, and learns from this line that the command was ignored.
if [ -n "${SSH_ORIGINAL_COMMAND-}" ]; then
  printf %s "$output_mark" >&2
  echo "$output_mark$banner"
fi
unset SSH_ORIGINAL_COMMAND
mkdir -p /run/ringmaster-monitor && cd /run/ringmaster-monitor || exit

# A request waits in one of 16 places, and is refused when all are taken.
for place in $(seq 16) none; do
  [ "$place" != none ] || { echo 'Too many requests are waiting for a capture.' >&2; exit 75; }
  exec 8>"place.$place"
  flock -n 8 && break
done

# One capture runs at a time. Requests share a capture only if it began after they arrived, so no answer is older than its request.
begun_before=$(cat begun 2>/dev/null)
exec 9>lock
flock -w 300 9 || { echo 'An earlier capture has not ended after five minutes.' >&2; exit 75; }
if [ ! -f capture ] || [ "$(cat begun)" = "$begun_before" ]; then
  rm -f capture
  cat /proc/sys/kernel/random/uuid >begun
  capture >capture.new 8>&- 9>&- && mv capture.new capture || exit
fi
exec 7<capture 9>&-
# A client that stops reading must not keep its place.
exec timeout 60 cat <&7
