# shellcheck shell=sh
# Does with a file what libvirt does with a disk: root makes it, gives it to QEMU's user, and that user opens it. A server that maps all
# users to one (all_squash) refuses the second step, and QEMU can work there all the same. Debian reserves 64055 for libvirt-qemu.

mount=$(mount_of "$1")
case $mount in nfs\ * | nfs4\ *) echo "mount $mount" ;; *) exit 0 ;; esac
ip -o route get "$(echo "$mount" | sed 's/.*,addr=//; s/,.*//')" 2>/dev/null | sed -n 's/.* src \([^ ]*\).*/client \1/p'
[ -d "$2" ] && file=$2/$3 || file=$1/$3
said=$( (umask 077; : > "$file") 2>&1) || { echo "unwritten ${said##*: }"; exit 0; }
user=$(sed -n 's/^[[:space:]]*user[[:space:]]*=[[:space:]]*"+*\([^"]*\)".*/\1/p' /etc/libvirt/qemu.conf 2>/dev/null | tail -n 1)
uid=$(id -u "${user:-libvirt-qemu}" 2>/dev/null) || uid=64055
gid=$(id -g "${user:-libvirt-qemu}" 2>/dev/null) || gid=64055
chown "$uid" -- "$file" 2>/dev/null && echo "given $uid"
said=$(setpriv --reuid "$uid" --regid "$gid" --clear-groups sh -c ': <> "$1"' sh "$file" 2>&1) ||
  case $said in setpriv:* | *'not found') ;; *) echo "unopened ${said##*: }" ;; esac
rm -f -- "$file"
