/** How a node without a watchdog card loads softdog at boot. */

export const SOFTDOG_DROP_IN = '/etc/systemd/system/sbd.service.d/ringmaster-softdog.conf';

/** modules-load.d(5) would obey Ubuntu's deny list of watchdogs, and would load softdog beside a card that is added later. */
// shellcheck skip: This is a line of a systemd unit.
export const LOAD_SOFTDOG = "ExecStartPre=/bin/sh -c '[ -e /dev/watchdog ] || modprobe softdog'";

/** Succeeds if something loads softdog at boot. systemd-modules-load skips a module that modprobe.d(5) deny-lists. */
export const LOADS_SOFTDOG = `{ grep -rqs '^[^#]*softdog' /etc/systemd/system/sbd.service.d /etc/sysconfig/modules /etc/init.d/boot.local /etc/rc.local ||
  { grep -qsE '^[[:space:]]*softdog([[:space:]]|$)' /etc/modules /etc/modules-load.d/*.conf /usr/lib/modules-load.d/*.conf &&
    ! grep -qsE '^[[:space:]]*blacklist[[:space:]]+softdog([[:space:]]|$)' /etc/modprobe.d/*.conf /lib/modprobe.d/*.conf; }; }`;
