/** The scripts that install and remove the block of a drill, and that move resources of Pacemaker back. Pure. */
import { readScript } from '../../os/read-script.ts';
import { quote, withValues } from '../shell-word.ts';
import type { Block } from './drill.ts';

const ADD_SOURCE_SCRIPT = readScript('add-source.sh', import.meta.url);
const MOVE_BACK_SCRIPT = readScript('move-back.sh', import.meta.url);

const TABLE = 'inet ringmaster_drill';
const UNIT = 'ringmaster-drill';

/** incidents/signs/ringmaster.ts reads both lines. The times of the drill count from the first. */
export const beginLine = (id: string): string => `The failure drill ${id} has begun`;
const passLine = (id: string, seconds: number): string => `The failure drill ${id} has passed after ${seconds} s`;

export const logScript = (line: string): string => `logger -t ringmaster ${quote(line)}`;

/** The rules match only the elements of the sets, and the kernel removes those at their timeout. Nothing is written to a disk. */
const RULES = `table ${TABLE} {
  set v4 { type ipv4_addr . inet_service; flags timeout; }
  set v6 { type ipv6_addr . inet_service; flags timeout; }
  set qdevice { type inet_service; flags timeout; }
  chain input {
    type filter hook input priority -10;
    meta l4proto { udp, sctp } ip saddr . th dport @v4 drop
    meta l4proto { udp, sctp } ip6 saddr . th dport @v6 drop
    tcp sport @qdevice drop
  }
  chain output {
    type filter hook output priority -10;
    tcp dport @qdevice drop
  }
}`;

/** corosync.conf may have host names. A name without an address ends the script before anything is blocked. */
const formatSource = ({ address, port }: Block['sources'][number], seconds: number): string =>
  `add_source ${quote(address)} ${port} ${seconds}`;

function formatRules({ qdevicePort, sources }: Block, seconds: number): string {
  const lines = [ADD_SOURCE_SCRIPT, ...sources.map((source) => formatSource(source, seconds))];
  if (qdevicePort !== null)
    lines.push(`rules="$rules\nadd element ${TABLE} qdevice { ${qdevicePort} timeout ${seconds}s }"`);
  return withValues(lines.join('\n'), { table: TABLE, rules: RULES });
}

/** Fails with a clause unless the node could install this block now. It changes nothing. */
export const checkBlockScript = (block: Block): string => `
command -v nft > /dev/null || { echo 'nft is missing. Install the package nftables' >&2; exit 1; }
if nft list table ${TABLE} 2> /dev/null | grep -q expires; then echo 'another drill is running' >&2; exit 1; fi
${formatRules(block, 1)}
said=$(printf '%s\\n' "$rules" | nft --check -f - 2>&1) || { echo "$said" | head -n 1 >&2; exit 1; }`;

export const UNBLOCK_SCRIPT = `[ ! -d /run/systemd/system ] || systemctl stop ${UNIT}.timer 2> /dev/null
if nft list table ${TABLE} > /dev/null 2>&1; then nft delete table ${TABLE} || exit; fi`;

/** The timer only removes the empty table if the app is gone. The block does not depend on it. */
export const blockScript = (id: string, block: Block, seconds: number): string => `
${formatRules(block, seconds)}
${UNBLOCK_SCRIPT}
printf '%s\\n' "$rules" | nft -f - || exit
${logScript(beginLine(id))}
[ ! -d /run/systemd/system ] || systemd-run --quiet --collect --unit=${UNIT} --on-active=${seconds} \\
  --timer-property=AccuracySec=1s "$(command -v nft)" delete table ${TABLE} || :`;

/** For a drill without a block. */
export const markScript = (id: string): string => logScript(beginLine(id));

export const passScript = (id: string, seconds: number): string => logScript(passLine(id, seconds));

export interface Homecoming {
  /** The id of the resource, or of the group, clone or bundle around it. */
  readonly resource: string;
  readonly isPromotion: boolean;
}

/**
 * "crm_resource --move" would replace a constraint of the administrator. These have their own ids, and the script removes them also
 * when its connection is lost. Ids in the CIB and the names of nodes need no escaping in XML.
 */
export function moveBackScript(resources: readonly Homecoming[], node: string): string {
  const constraints = resources.map(
    ({ isPromotion, resource }, index) =>
      `<rsc_location id="${UNIT}-${index}" rsc="${resource}" node="${node}" score="INFINITY"${isPromotion ? ' role="Promoted"' : ''}/>`,
  );
  return withValues(MOVE_BACK_SCRIPT, { id_prefix: `${UNIT}-`, constraints: constraints.join('') });
}
