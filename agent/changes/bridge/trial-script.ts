/**
 * The shell script that tries a bridge on a node and rolls it back. It needs no network, tree or agent. Pure.
 *
 * Its folder has the files `new.N` and `old.N`, and the link `verdict`. The kernel lets only one process make that link, so a
 * confirmation and the deadline cannot both win.
 */
import { readScript } from '../../os/read-script.ts';
import { defineFunctions, quote, quoteAll, withValues } from '../../core/shell-word.ts';
import type { Card } from './card.ts';
import { routeCommand } from './files/by-hand.ts';
import type { Rewrite } from '../../core/changes/addresses/network-file.ts';

const IFUPDOWN_SCRIPT = readScript('ifupdown.sh', import.meta.url);
const NETWORKD_SCRIPT = readScript('networkd.sh', import.meta.url);
const TRIAL_SCRIPT = readScript('trial.sh', import.meta.url);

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

/** Defines `switch` and `switch_back`. */
function formatSwitch({ aliases, bridge, card, program }: Trial): string {
  if (program !== 'ifupdown') return NETWORKD_SCRIPT;
  const listNames = (name: string): string[] => [name, ...aliases.map((alias) => name + alias)];
  const withNames = (names: readonly string[]): string => `"$@" ${quoteAll(names)}`;
  const lists = defineFunctions({
    with_old: withNames(listNames(card.name)),
    with_old_reversed: withNames(listNames(card.name).toReversed()),
    with_new: withNames(listNames(bridge)),
    with_new_reversed: withNames(listNames(bridge).toReversed()),
  });
  return lists + IFUPDOWN_SCRIPT;
}

export function trialScript(trial: Trial): string {
  const { bridge, card, files, folder, withinS } = trial;
  const each = (verb: string): string => files.map(({ path }, index) => `${verb} ${index} ${quote(path)}`).join(' && ');
  // Somebody may have added these by hand, so that no file brings them back.
  const unfiled = [
    ['link', 'set', 'dev', card.name, 'mtu', `${card.mtu}`, 'up'],
    ...card.addresses.filter((one) => !one.isDynamic).map(({ cidr }) => ['address', 'add', cidr, 'dev', card.name]),
    ...card.routes.filter((one) => !one.isDynamic).map((route) => routeCommand(route, card.name)),
  ];
  const functions = defineFunctions({
    install_files: each('install_one'),
    restore_each: each('restore_one'),
    restore_runtime_settings: unfiled.map((args) => `ip ${quoteAll(args)} 2>/dev/null`).join('\n'),
  });
  const script = withValues(`${TRIAL_SCRIPT}\n`, {
    within_s: withinS,
    unit_link: ROLLBACK_UNIT_LINK,
    unit_file: ROLLBACK_UNIT_FILE,
    folder,
    card: card.name,
    bridge,
  });
  return `# Ringmaster tries the bridge ${bridge} with this script. Format 1.\n${functions}${formatSwitch(trial)}\n${script}`;
}
