# shellcheck shell=sh
# The sockets of Corosync and of our agent are left out: they give way to the new file.

ss -H -uanp 2>/dev/null | while read -r line; do
  pid=${line##*pid=}
  case $(tr '\0' ' ' 2>/dev/null < "/proc/${pid%%,*}/cmdline") in
    'corosync '* | */'corosync '* | */var/lib/ringmaster/*) ;;
    *) printf 'udp %s\n' "$line" ;;
  esac
done
