/**
 * The shell script that tries a bridge on a node and rolls it back. It needs no network, tree or agent. Pure.
 *
 * Its folder has the files `new.N` and `old.N`, and the link `verdict`. The kernel lets only one process make that link, so a
 * confirmation and the deadline cannot both win.
 */
import { quote, quoteAll } from '../../core/shell-word.ts';
import type { Card } from './card.ts';
import { routeCommand } from './files/by-hand.ts';
import type { Rewrite } from '../../core/changes/addresses/network-file.ts';

const ROLLBACK_UNIT = 'ringmaster-bridge-rollback.service';
export const ROLLBACK_UNIT_FILE = `/etc/systemd/system/${ROLLBACK_UNIT}`;
export const ROLLBACK_UNIT_LINK = `/etc/systemd/system/sysinit.target.wants/${ROLLBACK_UNIT}`;

/** After a power cut it restores the files before any program reads them. */
export const rollbackUnit = (folder: string): string => `[Unit]
Description=Roll back a bridge that was not confirmed
DefaultDependencies=no
RequiresMountsFor=${folder}
After=systemd-remount-fs.service
Wants=network-pre.target
Before=network-pre.target networking.service systemd-networkd.service
ConditionPathExists=${folder}/trial.sh

[Service]
Type=oneshot
ExecStart=/bin/sh ${folder}/trial.sh boot
`;

export interface Trial extends Rewrite {
  readonly folder: string;
  readonly program: 'ifupdown' | 'systemd-networkd';
  readonly card: Card;
  readonly bridge: string;
  readonly withinS: number;
}

function ifupdown({ aliases, bridge, card }: Trial): { readonly forth: string; readonly back: string } {
  const [old, next] = [card.name, bridge].map((name) => [name, ...aliases.map((alias) => name + alias)]);
  // bridge-utils sets it to "none" on a port. After a rollback the card would then have no link-local address.
  const addressMode = '"/proc/sys/net/ipv6/conf/$card/addr_gen_mode"';
  return {
    // The leases have the DUID. With another one the DHCP server would give another address.
    forth: `cat ${addressMode} > addr_gen_mode 2>/dev/null || :
  ifdown --force ${quoteAll(old?.toReversed() ?? [])} || :
  ip address flush dev "$card"
  for client in dhclient dhclient6; do
    leases=/var/lib/dhcp/$client
    [ ! -f "$leases.$card.leases" ] || sed "s/^  interface .*/  interface \\"$bridge\\";/" "$leases.$card.leases" > "$leases.$bridge.leases"
  done
  install_files
  ifup ${quoteAll(next ?? [])}`,
    back: `timeout 30 ifdown --force ${quoteAll(next?.toReversed() ?? [])}
  ip link delete "$bridge" 2>/dev/null
  restore_files
  [ ! -s addr_gen_mode ] || cat addr_gen_mode > ${addressMode}
  ip address flush dev "$card" scope global
  timeout 120 ifup --force --ignore-errors ${quoteAll(old ?? [])}`,
  };
}

/** networkctl needs D-Bus, which a small system may lack. */
const RELOAD = 'networkctl reload || systemctl restart systemd-networkd.service';
const NETWORKD = {
  forth: `install_files
  ${RELOAD}`,
  back: `restore_files
  ip link delete "$bridge"
  ${RELOAD}
  networkctl reconfigure "$card"
  sleep 3`,
};

export function trialScript(trial: Trial): string {
  const { bridge, card, files, folder, program, withinS } = trial;
  const { back, forth } = program === 'ifupdown' ? ifupdown(trial) : NETWORKD;
  const each = (verb: string): string => files.map(({ path }, index) => `${verb} ${index} ${quote(path)}`).join(' && ');
  // Somebody may have added these by hand, so that no file brings them back.
  const unfiled = [
    ['link', 'set', 'dev', card.name, 'mtu', `${card.mtu}`, 'up'],
    ...card.addresses.filter((one) => !one.isDynamic).map(({ cidr }) => ['address', 'add', cidr, 'dev', card.name]),
    ...card.routes.filter((one) => !one.isDynamic).map((route) => routeCommand(route, card.name)),
  ];
  return `# Ringmaster tries the bridge ${bridge} with this script. Format 1.
PATH=/usr/sbin:/usr/bin:/sbin:/bin
folder=${quote(folder)} card=${quote(card.name)} bridge=${quote(bridge)}
cd "$folder" || exit 0
exec >> log 2>&1

# ifupdown and systemd-networkd ignore a name that begins with a dot.
put() { partial=\${2%/*}/.ringmaster-new; cp -p "$1" "$partial" && sync "$partial" && mv "$partial" "$2" && sync "\${2%/*}"; }
install_one() { put "new.$1" "$2"; }
restore_one() { if [ -e "old.$1" ]; then cmp -s "old.$1" "$2" || put "old.$1" "$2"; else rm -f "$2" && sync "\${2%/*}"; fi; }
install_files() { ${each('install_one')}; }
restore_files() { ${each('restore_one')} || failed=yes; }
is_kept() { ln -s rollback verdict 2>/dev/null; [ "$(readlink verdict)" = keep ]; }
now() { cut -d . -f 1 /proc/uptime; }

switch() {
  ${forth}
}

roll_back() {
  ${back}
  ${unfiled.map((args) => `ip ${quoteAll(args)} 2>/dev/null`).join('\n  ')}
}

failed=
case $1 in
  switch) set -e; switch; exit ;;
  try)
    deadline=$(($(now) + ${withinS}))
    # The caller must get its answer before the network goes down.
    sleep 1
    # Without this file nothing would be rolled back.
    touch begun || exit 0
    timeout -k 2 ${withinS} sh trial.sh switch || exit 0
    touch switched
    while [ ! -L verdict ] && [ "$(now)" -lt $deadline ]; do sleep 0.2; done
    exit 0 ;;
  end) is_kept || [ ! -e begun ] || roll_back ;;
  boot) is_kept || restore_files ;;
  *) exit 2 ;;
esac
# The next boot tries again.
[ -z "$failed" ] || exit 1
rm -rf "$folder.last"
mv "$folder" "$folder.last"
rm -f ${ROLLBACK_UNIT_LINK} ${ROLLBACK_UNIT_FILE}
`;
}
