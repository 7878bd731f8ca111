/** What a script may expect of its host. Every other command must be a function of the script, and every other variable set by it. */

const words = (text: string): ReadonlySet<string> => new Set(text.trim().split(/\s+/));

export const BUILTINS = words(`
  . : [ break cd command continue echo eval exec exit export false getopts kill local printf pwd read readonly return set shift test
  times trap true type ulimit umask unset wait
  compgen complete compopt source
`);

export const PROGRAMS = words(`
  apache2ctl apt-config apt-get arping awk
  base64 basename bash
  cat ceph certutil chgrp chmod chown chpasswd chroot cibadmin cksum cmp comm conntrack corosync corosync-cfgtool corosync-cmapctl
  corosync-cpgtool corosync-keygen corosync-objctl corosync-qdevice-net-certutil corosync-qdevice-tool corosync-qnetd
  corosync-qnetd-certutil corosync-qnetd-tool corosync-quorumtool cp crm crm_attribute crm_mon crm_node crm_resource crm_simulate
  crmadmin cut
  date dd deb-systemd-helper deb-systemd-invoke df diff dirname dlm_tool dmesg dnf dpkg dpkg-deb dpkg-query drbdsetup du
  e2fsck editor env ether-wake etherwake expr
  find findmnt firewall-cmd flock free
  getent grep gzip
  ha-manager head hostname hostnamectl
  id ifdown ifquery ifup install ionice ip ip6tables ip6tables-save iptables iptables-save
  journalctl
  kvm
  ldd lldpcli ln locale logger ls lsblk lvs lxc-info lxc-stop
  mkdir mktemp modinfo modprobe mount mountpoint mv
  netplan networkctl nft nice nmcli nohup npm nsenter
  od openssl
  pacemakerd passwd paste pcs pct perl pgrep pidof ping pkill pmxcfs ps pve-firewall pvecm pvenode pvesh pvesm pvesr pveversion
  python3
  qemu-img qemu-system-x86_64 qm
  readlink realpath reboot renice restorecon ringmaster-agent rm rmdir rpm
  sbd scp sed seq service setpriv setsid sh sha256sum sleep sort sqlite3 ss ssh ssh-add ssh-keygen sshd start-stop-daemon stat
  stdbuf stonith_admin stty sudo sync systemctl systemd-detect-virt systemd-run
  tac tail tar tee timedatectl timeout touch tr truncate tty
  ufw umount uname uniq unshare update-rc.d uptime usermod
  vgs virsh vzdump
  wc
  xargs
  yum
  zfs zypper
`);

/** Ours are set on the nodes of a lab, and empty elsewhere. The second line comes from /etc/os-release, bash, getopts and Pacemaker,
 * and the third from firewall.sh. */
export const ENVIRONMENT = words(`
  HOME IFS LANG LC_ALL LC_CTYPE PATH PPID PWD RINGMASTER_HOSTNAME RINGMASTER_ROOT SECONDS SHELL SSH_ORIGINAL_COMMAND SUDO_USER
  ID PRETTY_NAME VERSION_ID COMP_CWORD COMP_WORDS OPTARG OPTIND OCF_RESKEY_guest
  only_mtime
`);
