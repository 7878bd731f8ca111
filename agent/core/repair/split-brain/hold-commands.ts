/** The shell that holds a node out of its cluster, and that lets it rejoin. health/observation/hold.ts describes the hold. */
import { readScript } from '../../../os/read-script.ts';
import { familyOf, plainAddress } from '../../conf/address.ts';
import { parse } from '../../conf/index.ts';
import { linksIn } from '../../conf/machines/ports.ts';
import { HOLD_FILE } from '../../health/observation/hold.ts';
import { hasSystemd } from '../../health/observation/host-state.ts';
import { defineFunctions, quote, quoteAll, withValues } from '../../shell-word.ts';
import type { CommandContext } from '../command-context.ts';
import type { RepairHost } from '../evidence.ts';
import type { ListedNode } from '../roster.ts';

const DROP_IN_FOLDER = '/etc/systemd/system/corosync.service.d';
const DROP_IN = `${DROP_IN_FOLDER}/ringmaster-hold.conf`;

/** Unlike a condition, a failed assertion also keeps Pacemaker from starting, and "systemctl start" reports it. */
export const WRITE_DROP_IN = `mkdir -p ${DROP_IN_FOLDER} && printf '[Unit]\\nAssertPathExists=!${HOLD_FILE}\\n' > ${DROP_IN}`;

/** Our agent reads the file itself. With the bundled engine, corosync.service is another name of its pmxcfs, which must start. */
export const needsDropIn = ({ observation }: RepairHost, { evidence }: Pick<CommandContext, 'evidence'>): boolean =>
  hasSystemd(observation) && evidence.dialect !== 'bundled';

export const formatHoldFile = (root: string, kept: readonly ListedNode[]): string =>
  `echo ${quoteAll(kept.map(({ name }) => name))} > ${quote(root + HOLD_FILE)}`;

export function formatHold(node: RepairHost, kept: readonly ListedNode[], context: CommandContext): string {
  const dropIn = `${WRITE_DROP_IN} && sync ${DROP_IN} ${DROP_IN_FOLDER} /etc/systemd/system && systemctl daemon-reload || exit\n`;
  const files = quoteAll([node.root + HOLD_FILE, `${node.root}/etc/corosync`]);
  return `${needsDropIn(node, context) ? dropIn : ''}${formatHoldFile(node.root, kept)} && sync ${files} || exit`;
}

/**
 * Makes the fence agents of this node fail. Pacemaker retries a fence action that has begun, even when fencing is turned off, and would
 * reset a kept node as soon as the fence device works again. fence_watchdog resets no other node.
 */
export const BLOCK_FENCING = readScript('block-fencing.sh', import.meta.url);

/** Undoes BLOCK_FENCING and formatBlock(). A reboot does that too. */
export const UNBLOCK = `for family in -4 -6; do while ip "$family" rule del priority 1 blackhole 2>/dev/null; do :; done; done
for agent in /usr/sbin/fence_*; do [ ! "$agent" -ef /bin/false ] || umount -l "$agent"; done`;

export function formatLift(node: RepairHost, context: CommandContext): string {
  const dropIn = `\n${UNBLOCK}\nrm -f ${DROP_IN} && systemctl daemon-reload`;
  return `rm -f ${quote(node.root + HOLD_FILE)} || exit${needsDropIn(node, context) ? dropIn : ''}`;
}

/**
 * Drops the packets of Corosync to the kept nodes. The node then cannot merge with them, and still has the quorum that HA needs for an
 * orderly stop. Every host has ip(8), whichever firewall it uses, and systemd-networkd leaves the rules of the kernel alone.
 */
export function formatBlock(node: RepairHost, kept: readonly ListedNode[], { evidence, text }: CommandContext): string {
  const links = linksIn(parse(text), evidence.dialect);
  const rules = kept.flatMap(({ entry }) =>
    entry.addresses.flatMap(({ address, link }) => {
      const target = plainAddress(node.resolved.get(address) ?? address);
      const family = familyOf(target);
      const port = links.find((found) => found.link === link)?.port;
      return family === null || port === undefined
        ? []
        : `ip -${family} rule add priority 1 to ${quote(target)} dport ${port} protocol kernel blackhole`;
    }),
  );
  // A second run finds its rules there.
  return `${rules.map((rule) => `${rule} 2>/dev/null\n`).join('')}{ ip -4 rule; ip -6 rule; } 2>/dev/null | grep -q '^1:.*blackhole' ||
  echo 'Could not block Corosync. Do not fix the network before the repair has finished.'`;
}

const START_HA = `for unit in pve-ha-crm pve-ha-lrm; do ! systemctl --quiet is-enabled "$unit" || systemctl start "$unit" || exit; done`;
const REJOIN_SCRIPT = readScript('rejoin.sh', import.meta.url);

/**
 * `start` starts the engine, and `hasJoined` fails unless the node is a member in time. The hold stays on the disk until then, so a node
 * that cannot reach the others does not start again at its next boot.
 */
export function formatRejoin(
  node: RepairHost,
  { hasJoined, start, stop }: Readonly<Record<'hasJoined' | 'start' | 'stop', string>>,
  context: CommandContext,
): string {
  const unblock = needsDropIn(node, context) ? `${UNBLOCK}\n` : '';
  const startsHa = context.evidence.kind === 'proxmox' && hasSystemd(node.observation);
  return (
    defineFunctions({ start_engine: start, has_joined: hasJoined, stop_engine: stop }) +
    withValues(
      `trap '' HUP PIPE\n${unblock}${REJOIN_SCRIPT}\n${formatLift(node, context)}${startsHa ? `\n${START_HA}` : ''}`,
      { hold_file: node.root + HOLD_FILE },
    )
  );
}
