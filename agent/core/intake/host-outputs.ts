/** The patterns that find the outputs of a node's other tools in a text. Pure. */
import { FAILURE, RESOURCE_LINE, WORDED_FAILURE } from '../tool-output/pacemaker-lines.ts';
import { HA_LINE } from '../tool-output/ha-status-text.ts';
import { NO_CLUSTER } from './known-errors.ts';

interface Form {
  readonly first: RegExp;
  /** The lines that may follow. */
  readonly rest?: RegExp;
  /** Below a prompt with this command, the output belongs to the host of that prompt. */
  readonly command: RegExp;
  /** Its lines say nothing without that command. */
  readonly needsCommand?: true;
}

const HOSTS_LINE = /^(?:#|(?:\d+\.){3}\d+\s+\w|[0-9a-f]*:[0-9a-f:]+\s+\w)/i;
const INTERFACES_LINE =
  /^(?:#|(?:auto|iface|allow-\w+|source\S*|address|netmask|network|broadcast|gateway|mtu|hwaddress|slaves|metric|(?:pre-|post-)?(?:up|down)|(?:bridge|bond|vlan|ovs|dns|vxlan|link|ip6?|arp)[-_]\S+)\s)/;

export const FORMS = {
  ha: { first: HA_LINE, rest: HA_LINE, command: /ha-manager/ },
  guests: {
    first: /^VMID\s+(?:NAME\s+STATUS|Status\s+Lock)\s/,
    rest: /^\d{3,9}\s.*\b(?:running|stopped|paused|suspended|prelaunch)\b/,
    command: /\b(?:qm|pct) /,
  },
  storages: {
    first: /^Name\s+Type\s+Status\s+Total\b/,
    rest: /^\S+\s+\S+\s+(?:active|inactive|disabled)\s/,
    command: /pvesm/,
  },
  'storage-conf': {
    first: /^[a-z]+: [\w.-]+$/,
    rest: /^(?:#|[a-z]+: [\w.-]+$|[a-z][\w-]*(?:\s+\S+)?$)/,
    command: /cat .*storage\.cfg$/,
    needsCommand: true,
  },
  datacenter: {
    first: /^[a-z_-]+: /,
    rest: /^(?:#|[a-z_-]+: )/,
    command: /cat .*datacenter\.cfg$/,
    needsCommand: true,
  },
  addresses: {
    first: /^\d+: [^\s:]+: <[A-Z_,-]*>/,
    rest: /^(?:\d+: [^\s:]+: <|(?:link\/\S+|inet6?|valid_lft|altname|alias|[RT]X:|\d+)(?:\s|$)|(?:bridge|bond|vlan|veth|tun|vxlan|dummy|openvswitch|wireguard|team|vrf|macvlan|ipoib|vf)(?:_slave)?(?:\s|$))/,
    command: /\bip /,
  },
  interfaces: { first: /^(?:auto|iface) \S+(?: inet6? \w+)?$/, rest: INTERFACES_LINE, command: /network\/interfaces/ },
  hosts: { first: /^(?:\d+\.){3}\d+\s+[a-z]/i, rest: HOSTS_LINE, command: /cat \/etc\/hosts$/, needsCommand: true },
  packages: {
    first: /^(?:proxmox-ve[\w.-]*: |pve-manager[:/]).*\(running (?:kernel|version): /,
    rest: /^[a-z][\w.+-]*: (?:\d|not correctly|residual)/,
    command: /pveversion/,
  },
  unit: {
    first: /^(?:\S{1,3} )?(?:corosync|pacemaker|pve-cluster|pve-ha-(?:lrm|crm))\.service - /,
    rest: /^(?:(?:Loaded|Active|Docs|Process|Main PID|Tasks|Memory|Mem peak|CPU|CGroup|Duration|Invocation|Condition|Drop-In|Status|Job):|[└├│`|]|man:|https:|\S+ [ \d]\d \d\d:\d\d:\d\d )/,
    command: /systemctl|service /,
  },
  standalone: { first: NO_CLUSTER, command: /pvecm/ },
} as const satisfies Record<string, Form>;

const PACEMAKER_HEADING =
  /^(Cluster name|Cluster Summary|Stack|Current DC|Node List|Full List of Resources|Active Resources|Failed (?:Resource )?Actions|Daemon Status):/i;

const withoutBullet = (line: string): string => line.trim().replace(/^[*•-] +/, '');

/** People often copy only the nodes or the resources. */
export function beginsPacemakerText(line: string): boolean {
  const text = withoutBullet(line);
  return (
    /^(?:Cluster Summary:$|Cluster name: [\w.-]+$|Stack: (?:corosync|unknown|cman|classic|openais)|Current DC: |Last updated: \w{3} \w{3} )/.test(
      text,
    ) ||
    /^(?:WARNINGS?:(?: no stonith|$)|(?:Online|OFFLINE): \[|Node \S+(?: \(\d+\))?: (?:UNCLEAN|standby)|(?:Clone|Master\/Slave) Set: \S+ \[|Resource Group: \S+$)/.test(
      text,
    ) ||
    [RESOURCE_LINE, FAILURE, WORDED_FAILURE].some((pattern) => pattern.test(text))
  );
}

/** Returns the index of its last line. A heading that comes again begins the next output, and a sentence ends this one. */
export function findPacemakerEnd(lines: readonly string[], first: number, isOther: (line: string) => boolean): number {
  const seen = new Set<string>();
  let last = first;
  let isPastSummary = false;
  for (let at = first; at < lines.length; at += 1) {
    const line = withoutBullet(lines[at] ?? '');
    if (line === '') continue;
    const heading = PACEMAKER_HEADING.exec(line)?.[1]?.toLowerCase();
    const isSummary = /^(?:Cluster (?:name|Summary)|Stack|Current DC|Last updated):/.test(line);
    const isProse =
      heading === undefined &&
      /^[\p{L}\d',-]+(?: [\p{L}\d',.-]+){3,}[.:?!]?$/u.test(line) &&
      !/^\d+ |^The cluster w|^No /.test(line);
    if (seen.has(heading ?? '') || (isPastSummary && (isSummary || isProse)) || isOther(line)) break;
    if (heading !== undefined) seen.add(heading);
    isPastSummary ||= /^Online: \[|^Node \S+/.test(line) || RESOURCE_LINE.test(line);
    last = at;
  }
  return last;
}
