#!/bin/sh
### BEGIN INIT INFO
# Provides: ringmaster-trial
# Required-Start: $local_fs
# Required-Stop:
# X-Start-Before: corosync
# Default-Start: 2 3 4 5
# Default-Stop:
# Short-Description: Rolls back corosync.conf or the firewall unless the change is confirmed (Ringmaster)
### END INIT INFO
[ "$1" = start ] || exit 0
dir=/var/lib/ringmaster-trial
/bin/sh "$dir/rollback-timer.sh" "$dir" boot
setsid /bin/sh "$dir/rollback-timer.sh" "$dir" </dev/null >/dev/null 2>&1 &
