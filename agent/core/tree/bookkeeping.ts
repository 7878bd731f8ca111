/** Tells the entries that the services write by themselves from the files that an administrator would miss. Pure. */

const BOOKKEEPING = new RegExp(
  [
    // The records of the agents. Only an administrator puts a node in standby.
    String.raw`^ringmaster($|/(?!standby/))`,
    String.raw`^priv/(lock|ringmaster/(former-keys|new-keys|set-aside))($|/)`,
    String.raw`^(ha/(manager_status|crm_commands)|nodes/[^/]+/lrm_status)$`,
    // The copies that an apply or a repair leaves beside corosync.conf.
    String.raw`^corosync\.conf\.(bak|refused|repair)$`,
    // Proxmox VE's tools write NAME.tmp.PID and rename it, and editors keep swap files.
    String.raw`(\.tmp\.\d+|(^|/)\.[^/]+\.sw[a-p])$`,
    // The services create these directories when they need them. Their contents are judged by their own paths.
    String.raw`^(ha|firewall|priv(/ringmaster)?|nodes(/[^/]+(/(qemu-server|lxc|openvz|priv))?)?)$`,
  ].join('|'),
);

/** A change of such an entry does not count when two copies of /etc/pve are compared. `path` is relative to the mount. */
export const isBookkeeping = (path: string): boolean => BOOKKEEPING.test(path);
