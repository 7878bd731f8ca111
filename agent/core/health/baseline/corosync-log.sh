# shellcheck shell=sh
# Prints what Corosync has logged since the second $since.

PATH=$PATH:/usr/sbin:/sbin; LC_ALL=C; export PATH LC_ALL
root=${RINGMASTER_ROOT:-}
{
  [ -n "$root" ] || timeout 3 journalctl --quiet --no-pager -o cat --since=@"$since" -t corosync
  logfile=$(sed -n 's/^[[:space:]]*logfile:[[:space:]]*//p' "$root/etc/corosync/corosync.conf" | head -n 1)
  for file in "${logfile:-/var/log/corosync/corosync.log}" /var/log/ringmaster/supervisor.log /var/log/syslog /var/log/messages; do
    [ ! -f "$root$file" ] || tail -c "$tail_bytes" "$root$file"
  done | grep -aE '\[[A-Z]+ *\] ' | awk -v from="$(date -d @"$since" +%m%d%H%M%S)" -v to="$(date +%m%d%H%M%S)" '
    { time = "" }
    $3 ~ /^[0-9][0-9]:/ { time = sprintf("%02d%02d%s", (index("JanFebMarAprMayJunJulAugSepOctNovDec", $1) + 2) / 3, $2, substr($3, 1, 8)) }
    $1 ~ /^[0-9]+-[0-9]+-[0-9]+T/ { time = substr($1, 6, 14) }
    { gsub(/[-T:]/, "", time); isAfter = time + 0 >= from + 0; isBefore = time + 0 <= to + 0 }
    time != "" && (from + 0 <= to + 0 ? isAfter && isBefore : isAfter || isBefore)'
} 2>/dev/null
true
