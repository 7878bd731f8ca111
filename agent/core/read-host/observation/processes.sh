# shellcheck shell=sh
# Prints the name of Corosync and of each daemon among the arguments, if it runs.

for pid in $(pidof corosync "$@"); do
  read -r name 2>/dev/null < "/proc/$pid/comm" || continue
  [ "$name" != corosync ] || tr '\0' ' ' 2>/dev/null < "/proc/$pid/cmdline" | grep -qv 'corosync -[tv]' || continue
  [ "$name" != pmxcfs ] || ! grep -qszxE -e '-[df]*l[df]*|--local' "/proc/$pid/cmdline" || echo "$local_pmxcfs"
  # The kernel keeps 15 characters of a name.
  case $name in corosync-qdevic) echo corosync-qdevice ;; *) echo "$name" ;; esac
done
exit 0
