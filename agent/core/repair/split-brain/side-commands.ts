/** The shell that stops the discarded side of a split brain, and makes the data of the kept side win. */
import { readScript } from '../../../os/read-script.ts';
import { ALL_FENCING_NAMES } from '../../conf/watchdogs/fencing-properties.ts';
import { formatForceStop, listUnmanaged } from '../../health/faults/split-copies.ts';
import { hasSystemd } from '../../health/observation/host-state.ts';
import { valueOf } from '../../health/observation/observation.ts';
import { formatOtherGuestsStop } from '../../tool-output/proxmox-guests.ts';
import { COUNTER_QUERY, OPEN_DATABASE_COPY } from '../../tool-output/pve-database.ts';
import { defineFunctions, quote, withValues } from '../../shell-word.ts';
import type { CommandContext } from '../command-context.ts';
import { CIB_FILE, formatCommand, formatDatabaseBackup, formatOfflineRaise } from '../commands.ts';
import type { RepairHost } from '../evidence.ts';
import { findGuestOwners } from '../guests.ts';
import { isActive, isQuorate, isRunning } from '../host.ts';
import type { ListedNode, Member } from '../roster.ts';
import { BLOCK_FENCING, formatBlock, formatHold, formatLift, needsDropIn, UNBLOCK } from './hold-commands.ts';

const STOP_PROXMOX_HA_SCRIPT = readScript('stop-proxmox-ha.sh', import.meta.url);
const STOP_PACEMAKER_SCRIPT = readScript('stop-pacemaker.sh', import.meta.url);
const RAISE_COUNTER_SCRIPT = readScript('raise-counter.sh', import.meta.url);

/** A side without an HA manager waits 120 s for the lock of the other side's. */
const HA_STOP_S = 200;

export interface KeptSide {
  readonly nodes: readonly ListedNode[];
  /** The host with its data, if the app reaches one. */
  readonly holder: RepairHost | undefined;
}

/** HA needs Corosync for an orderly stop, so Corosync stops in a step of its own, when HA has stopped on the whole side. */
export const stopsInTwoSteps = (node: RepairHost, { evidence }: CommandContext): boolean =>
  isRunning(node, 'corosync') && (evidence.kind === 'proxmox' || isRunning(node, 'pacemaker'));

/** The guests that the kept side expects on this node, and that its HA never starts elsewhere. */
export function listSparedGuests({ name, node }: Member, { holder }: KeptSide): string[] {
  const reference = holder?.store ? holder : node;
  const managed = new Set(reference.ha?.resources.map(({ id }) => id));
  return [...findGuestOwners(reference)]
    .flatMap(([id, owner]) => (owner === name && !managed.has(id) ? id : []))
    .sort();
}

/** The LRM starts no guest after the signal. It then waits for the manager, which takes longer than the other side may need to start them. */
function formatProxmoxStop(member: Member, kept: KeptSide): string {
  const stopGuests = formatOtherGuestsStop(listSparedGuests(member, kept));
  if (!isQuorate(member.node) || isActive(member.node, 'ha-lrm') === null) return stopGuests;
  return defineFunctions({ stop_guests: stopGuests }) + withValues(STOP_PROXMOX_HA_SCRIPT, { ha_stop_s: HA_STOP_S });
}

/**
 * Pacemaker stops nothing before it has fenced the other side. So this side's CIB, which is discarded, turns fencing off and stops all
 * resources. One update sets both: either alone would start a fence action or a second copy.
 */
function formatPacemakerStop({ node }: Member, context: CommandContext): string {
  const ids = (valueOf(node.observation.pacemaker)?.resources ?? []).flatMap(({ id, isFenceDevice }) =>
    isFenceDevice ? [] : id,
  );
  const off = [...ALL_FENCING_NAMES.filter((name) => name.endsWith('-enabled')), 'maintenance-mode'];
  const saved = `${node.root}${context.backupDirectory}/cib.xml`;
  const draft = `${node.root}${context.backupDirectory}/stopping.xml`;
  const forceStops = listUnmanaged(node.observation, ids).map(
    (resource) => `\nCIB_file=${CIB_FILE} ${formatForceStop(resource)} || exit`,
  );
  const stop = formatCommand({ kind: 'stop', service: 'pacemaker' }, node, context);
  return withValues(`${STOP_PACEMAKER_SCRIPT}${forceStops.join('')}`, {
    draft_cib: draft,
    stop_command: stop,
    saved_cib: saved,
    switches: off.join(' '),
  });
}

/** The steps would stop the whole cluster if the sides had met since the plan. */
const formatMergeCheck = (node: RepairHost, { nodes }: KeptSide, context: CommandContext): string =>
  `if timeout 10 corosync-quorumtool -l -i | grep -Eq ${quote(`^ *(${nodes.map(({ nodeId }) => nodeId).join('|')}) `)}; then
${formatLift(node, context)}
echo 'The sides have already merged.'; exit 1
fi`;

/** One command that does not depend on the app, so that the node is safe however the repair ends. `onlyHolds`: it stops nothing. */
export function formatDiscard(member: Member, kept: KeptSide, onlyHolds: boolean, context: CommandContext): string {
  const { node } = member;
  const isProxmox = context.evidence.kind === 'proxmox';
  const start = [`trap '' HUP PIPE`, `(${formatCommand({ kind: 'back-up' }, node, context)}) || exit`];
  const hold = formatHold(node, kept.nodes, context);
  if (!stopsInTwoSteps(node, context) && !onlyHolds) {
    const stop = formatCommand({ kind: 'stop', service: 'corosync' }, node, context);
    return [...start, hold, isProxmox ? formatProxmoxStop(member, kept) : stop].join('\n');
  }
  const stops = onlyHolds ? [] : isProxmox ? formatProxmoxStop(member, kept) : formatPacemakerStop(member, context);
  const block = formatBlock(node, kept.nodes, context);
  const blocksFencing = isRunning(node, 'pacemaker') && needsDropIn(node, context);
  return [
    ...start,
    blocksFencing ? BLOCK_FENCING : [],
    hold,
    block,
    'sleep 1',
    formatMergeCheck(node, kept, context),
    stops,
  ]
    .flat()
    .join('\n');
}

/** The side could still write to /etc/pve after its first backup. */
export const formatCorosyncStop = (node: RepairHost, context: CommandContext): string =>
  `trap '' HUP PIPE
(${formatCommand({ kind: 'stop', service: 'corosync' }, node, context)}) || exit
${UNBLOCK}${context.evidence.kind === 'proxmox' ? `\numask 077\ncd ${quote(node.root + context.backupDirectory)} || exit\n${formatDatabaseBackup()}` : ''}`;

/** Our agent's choice decides only about /etc/pve. Its HA has a CIB too. */
export const formatCibRaise = (step: number): string =>
  String.raw`epoch=$(cibadmin --query | sed -n '1s/.* admin_epoch="\([0-9]*\)".*/\1/p')
cibadmin --modify --xml-text "<cib admin_epoch=\"$((epoch + ${step}))\"/>"`;

export const READ_COUNTER = `${OPEN_DATABASE_COPY}\nsqlite3 db '${COUNTER_QUERY}'`;

/** Real pmxcfs makes some hundred writes in a second. */
const MAX_WRITES = 20_000;
export const COUNTER_MARGIN = 100;

/**
 * Raises the write counter of config.db above the one on standard input, which is that of a stopped node. Real writes do that without a
 * restart of pve-cluster, during which the writes of the other kept nodes would be lost.
 */
export const formatCounterRaise = (node: RepairHost): string =>
  defineFunctions({ read_counter: READ_COUNTER }) +
  withValues(`${RAISE_COUNTER_SCRIPT}\n${formatOfflineRaise('$target', hasSystemd(node.observation))}`, {
    counter_margin: COUNTER_MARGIN,
    max_writes: MAX_WRITES,
  });
