# shellcheck shell=sh
# Prints up to three readings of Corosync's counter of retransmits, a second apart. Only a rise by $many in both seconds is a fault.

pidof corosync >/dev/null || exit 0
read_counter() {
  line=$(corosync-cmapctl -m stats -g stats.srp.mcast_retx 2>/dev/null | grep mcast_retx) || exit 0
  echo "$line"
  count=${line##* }
}
read_counter
# The counter only rises, so a low one shows that the last two seconds had no such fault.
[ "$count" -ge $((2 * many)) ] || exit 0
first=$count
sleep 1
read_counter
[ $((count - first)) -ge "$many" ] || exit 0
sleep 1
read_counter
