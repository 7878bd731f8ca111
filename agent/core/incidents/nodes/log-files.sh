# shellcheck shell=sh
# Prints the log files that have changed since the second $since. Needs gently.sh.

echo "-- Zone $(date +%z) --"
show() {
  pattern=$1; shift
  echo "-- File $1 --"
  for file in "$root$1.1" "$root$1"; do
    [ -f "$file" ] || continue
    [ "$(stat -c %Y "$file")" -ge "$since" ] || continue
    $limit tail -c "$file_bytes" "$file" | grep -aE "$pattern" | grep -avE "$noise"
  done
}
echo "$events_mark"
for file in "$root"/var/log/ringmaster/events.jsonl.* "$root/var/log/ringmaster/events.jsonl"; do grep -a . "$file"; done
echo '-- File /var/lib/ringmaster/tasks --'
grep -ahE '"kind":"(back-up|move)-guest"' "$root"/var/lib/ringmaster/tasks/*.jsonl | grep -aF "\"node\":\"${RINGMASTER_HOSTNAME:-$(uname -n)}\"" | tail -n 2000
show '^[^ ]+ [^ ]+ (install|upgrade|remove|purge) ' /var/log/dpkg.log
show ' SUBDEBUG (Install|Upgrade|Erase)' /var/log/dnf.rpm.log | sed 's/ SUBDEBUG / localhost dnf: /'
if ! has_journal || [ ! -d /var/log/journal ] || [ ! -S /run/systemd/journal/socket ]; then
  if [ -f "$root/var/log/syslog" ]; then show . /var/log/syslog; show . /var/log/auth.log; else show . /var/log/messages; show . /var/log/secure; fi
fi
if ! has_journal || [ -z "$($limit journalctl -q -n 1 -t corosync)" ]; then
  for own in corosync/corosync.log cluster/corosync.log ringmaster/supervisor.log; do show ' \[[A-Z]+ *\] ' /var/log/"$own"; done
  show '(notice|warning|error|crit):' /var/log/pacemaker/pacemaker.log
fi
echo "$end_mark"
