#!/bin/sh
# Functions that print what identifies the data of a Proxmox VE storage. They write nothing to it, and fail if they cannot read all
# of it. Needs node.sh.

# print_file_system PATH MOUNT_POINT: the directory below a missing mount says nothing about the storage.
print_file_system() {
  [ -z "$2" ] || limited 10 mountpoint -q "$2" || return
  limited 10 test -d "$1" && limited 10 findmnt --noheadings --raw --output FSTYPE,TARGET --target "$1" | sed -n '$s/^/mount /p'
}

# print_folder CONTENT PATH
print_folder() {
  limited 10 test -d "$2" || { [ $? = 1 ]; return; }
  limited 60 find -H "$2" -maxdepth 2 -ignore_readdir_race -printf "file $1 %D %i %T@ %P\n"
}

# Only a world wide name identifies a disk. Virtual disks often have the same serial number.
print_disks() { limited 20 xargs -r lsblk --inverse --noheadings --raw --output WWN | sed -n 's/^./disk &/p'; }

print_volume_group() {
  uuid=$(limited 20 vgs --readonly --noheadings --options vg_uuid "$1" | tr -d ' ') && [ -n "$uuid" ] && echo "id $uuid" || return
  limited 20 vgs --readonly --noheadings --options pv_name "$1" | print_disks
}

print_luns() { find /dev/disk/by-path -name "*-iscsi-$1-lun-*" | print_disks; }

# print_ceph_cluster STORAGE USER MONITORS: connects as ceph_connect_option in PVE/CephConfig.pm does.
print_ceph_cluster() {
  files=/etc/pve/priv/ceph/$1 monitors=$3
  set -- --id "$2"
  [ ! -e "$files.keyring" ] || set -- "$@" --keyring "$files.keyring"
  if [ -z "$monitors" ]; then set -- "$@" --conf /etc/pve/ceph.conf
  elif [ -e "$files.conf" ]; then set -- "$@" -m "$monitors" --conf "$files.conf"
  else set -- "$@" -m "$monitors" --conf /dev/null; fi
  limited 20 ceph "$@" fsid | sed -n 's/^[0-9a-f-]\{36\}$/id &/p'
}

print_volumes() {
  list=$(limited 60 pvesm list "$1") && printf '%s\n' "$list" | sed '1d; s/^/volume /'
}

# Prints each type of storage that this node knows, with its options.
print_plugins() {
  # shellcheck disable=SC2016 # This is Perl.
  limited 30 perl -MPVE::Storage -e 'my $all = PVE::Storage::Plugin->private()->{options};
    print join(" ", "plugin", $_, keys %{$all->{$_}}), "\n" for keys %$all'
}

print_default_retention() { sed -n -e 's/^prune-backups: */retention /p' -e 's/^maxfiles: */retention keep-last=/p' /etc/vzdump.conf; }
