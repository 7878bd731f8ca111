# shellcheck shell=sh
# Follows probe-member.sh. A write can fail for a moment while the membership changes.

case $members in yes*) ;; *) exit 0 ;; esac
[ "$status" = 0 ] || exit 0
for _ in 1 2 3; do
  limited "$access_s" sh -c ': > "$1" && rm -f "$1"' sh "/etc/pve/ringmaster-write-test.$(uname -n).$$" >/dev/null 2>&1 </dev/null
  status=$?
  case $status in 0 | 124 | 137) break ;; esac
  sleep 1
done
echo "write $status"
