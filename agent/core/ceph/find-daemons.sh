# shellcheck shell=sh
# Prints a line "NAME SIGN" for each trace of a daemon: its data folder, the unit that activates an OSD's volume, or its socket. The sign
# of an OSD's folder or unit is its UUID. Ceph's programs and ceph.conf prove nothing, because every client has them. A daemon of the
# packages cannot start without ceph.conf, so its folder is only a leftover then. On Proxmox VE that file is a link into /etc/pve, which
# may hang. The folders named by a UUID are those of cephadm. The script starts no program on a node without Ceph.

root=$RINGMASTER_ROOT cluster=ceph found=''
configured() { [ -L "$root/etc/ceph/$1.conf" ] || [ -e "$root/etc/ceph/$1.conf" ]; }
# shellcheck disable=SC2034 # The caller reads found.
trace() { found=yes; echo "$1 $2"; }
folder() {
  set -- "$1" "$2" "$2"/*
  [ -e "$3" ] || return 0
  uuid=folder
  [ ! -f "$2/fsid" ] || read -r uuid < "$2/fsid"
  trace "$1" "$uuid"
}
printf '\fdaemons 0\n'
for kind in osd mon mgr mds; do
  for one in "$root/var/lib/ceph/$kind"/*-*; do
    name=${one##*/}
    if [ -d "$one" ] && configured "${name%%-*}"; then cluster=${name%%-*}; folder "$kind.${name#*-}" "$one"; fi
  done
  for one in "$root"/var/lib/ceph/*-*-*-*-*/"$kind".*; do folder "${one##*/}" "$one"; done
  for one in "$root"/run/ceph/*.asok "$root"/run/ceph/*/*.asok; do
    name=${one##*/}; name=${name#*-}
    case $name in "$kind".*) [ ! -S "$one" ] || trace "${name%.asok}" socket ;; esac
  done
done
for one in "$root"/etc/systemd/system/multi-user.target.wants/ceph-volume@*-*-*.service; do
  name=${one##*@}; name=${name#*-}; name=${name%.service}
  if [ -L "$one" ] && configured "$cluster"; then trace "osd.${name%%-*}" "${name#*-}"; fi
done
