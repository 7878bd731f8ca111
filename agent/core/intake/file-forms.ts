/** The patterns that find a node's files and plain lists in a text. grammars/ has the status outputs. Pure. */
import type { Topic } from '../health/observation/printed-trouble.ts';

interface Form {
  readonly first: RegExp;
  /** The lines that may follow. */
  readonly rest: RegExp;
  /** Below a prompt with this command, the output belongs to the host of that prompt. */
  readonly command: RegExp;
  /** Its lines say nothing without that command. */
  readonly needsCommand?: true;
  /** The tool marks a line with this pattern as trouble. Its first group is the subject. */
  readonly trouble?: { readonly tool: string; readonly topic: Topic; readonly pattern: RegExp };
}

const HOSTS_LINE = /^(?:#|(?:\d+\.){3}\d+\s+\w|[0-9a-f]*:[0-9a-f:]+\s+\w)/i;
const INTERFACES_LINE =
  /^(?:#|(?:auto|iface|allow-\w+|source\S*|address|netmask|network|broadcast|gateway|mtu|hwaddress|slaves|metric|(?:pre-|post-)?(?:up|down)|(?:bridge|bond|vlan|ovs|dns|vxlan|link|ip6?|arp)[-_]\S+)\s)/;

export const FORMS = {
  guests: {
    first: /^VMID\s+(?:NAME\s+STATUS|Status\s+Lock)\s/,
    rest: /^\d{3,9}\s.*\b(?:running|stopped|paused|suspended|prelaunch)\b/,
    command: /\b(?:qm|pct) /,
  },
  storages: {
    first: /^Name\s+Type\s+Status\s+Total\b/,
    rest: /^\S+\s+\S+\s+(?:active|inactive|disabled)\s/,
    command: /pvesm/,
    trouble: { tool: 'pvesm', topic: 'storage', pattern: /^(\S+)\s+\S+\s+inactive\s/ },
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
    trouble: {
      tool: 'pveversion',
      topic: 'message',
      pattern: /^((?:proxmox-ve|pve-|corosync|libknet)\S*): not correctly/,
    },
  },
} as const satisfies Record<string, Form>;
