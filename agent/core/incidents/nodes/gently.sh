# shellcheck shell=sh
# Runs `print_logs` with the lowest priority, and compresses its output. The idle class of ionice would never get its turn on a busy disk.

PATH=$PATH:/usr/sbin:/sbin; LC_ALL=C; export PATH LC_ALL; cd /
renice -n 19 -p $$ >/dev/null 2>&1
ionice -c 2 -n 7 -p $$ >/dev/null 2>&1
root=${RINGMASTER_ROOT:-}
limit=
# shellcheck disable=SC2034 # print_logs reads it.
! command -v timeout >/dev/null || limit="timeout $limit_s"
has_journal() { [ -z "$root" ] && command -v journalctl >/dev/null; }
print_logs 2>/dev/null | head -n "$max_lines" | gzip -1
