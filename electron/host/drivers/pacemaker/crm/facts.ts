/** Collects the facts of one host that decide whether crmsh can add or remove a node. */
import { quote } from '../../../../../agent/core/shell-word.ts';
import { CRM_FACTS_SHELL } from '../../../node-scripts/scripts.ts';
import type { TrialHost } from '../../adopted/trial/trial-host.ts';

/** A join copies these from a member to the new node, besides corosync.conf. With csync2 it also copies them to all members. */
export const SYNCED_PATHS = [
  '/etc/corosync/authkey',
  '/etc/pacemaker/authkey',
  '/etc/crm/crm.conf',
  '/etc/crm/profiles.yml',
  '/etc/lvm/lvm.conf',
  '/etc/multipath.conf',
  '/etc/drbd.conf',
  '/etc/drbd.d',
  '/etc/booth',
  '/etc/ctdb/nodes',
  '/etc/samba/smb.conf',
  '/etc/ha.d/ldirectord.cf',
  '/etc/sysconfig/nfs',
  '/etc/sysconfig/pacemaker',
  '/etc/sysconfig/sbd',
  '/etc/default/sbd',
  '/etc/modules-load.d/watchdog.conf',
  '/etc/systemd/system/sbd.service.d',
];

/** As SUSE and Debian name them. */
export const CSYNC2_PATHS = [
  '/etc/csync2/csync2.cfg',
  '/etc/csync2/key_hagroup',
  '/etc/csync2.cfg',
  '/etc/csync2.key_hagroup',
];

export const CRM_OPTIONS = '/root/.config/crm/crm.conf';
export const CRM_LOCK = '/run/.crmsh_lock_directory';
export const QDEVICE_DIRECTORY = '/etc/corosync/qdevice/net';

export interface CrmFacts {
  /** The node name. */
  readonly name: string;
  readonly hostname: string;
  /** Null when crmsh is not installed. */
  readonly version: { readonly major: number; readonly minor: number } | null;
  readonly shHasArrays: boolean;
  /** Another `crm cluster init` or `join` holds its lock here. */
  readonly isLocked: boolean;
  readonly hasHawk: boolean;
  readonly hasFirewall: boolean;
  /** sbd is installed without the file from which a removal resets its configuration. */
  readonly lacksSbdTemplate: boolean;
  readonly hacluster: { readonly home: string; readonly shell: string; readonly hasPassword: boolean };
  /** Root's SSH key. No second one may be created, because crmsh 5.0 then fails to read the keys of this host. */
  readonly keyFile: string | undefined;
  readonly enabledUnits: readonly string[];
  readonly activeUnits: readonly string[];
  /** The option core.hosts: `user@host` for each host that crmsh logs in to. */
  readonly logins: readonly string[];
  /** The option core.no_ssh. */
  readonly forbidsSsh: boolean;
  /** `path` and `lines` are of the file that a removal edits; `lines` is null when it does not exist. */
  readonly csync2: { readonly isConfigured: boolean; readonly path: string; readonly lines: readonly string[] | null };
  /** The QNetd servers whose certificate this node can hand to a joining one, together with the cluster's own. */
  readonly qnetdCertificates: readonly string[];
  readonly unresolvedNames: readonly string[];
  /** A checksum for each of SYNCED_PATHS that exists. */
  readonly digests: ReadonlyMap<string, string>;
}

export const usesCsync2 = ({ activeUnits }: CrmFacts): boolean => activeUnits.includes('csync2.socket');

export const isAtLeast = ({ version }: CrmFacts, major: number, minor = 0): boolean =>
  version !== null && (version.major > major || (version.major === major && version.minor >= minor));

/** `output`: of crm-facts.sh. */
export function parseCrmFacts(name: string, output: string): CrmFacts {
  const lines = output.split('\n');
  const all = (key: string): string[] =>
    lines.flatMap((line) => (line.startsWith(`${key} `) ? line.slice(key.length + 1) : []));
  const last = (key: string): string => all(key).at(-1)?.trim() ?? '';
  const has = (key: string): boolean => last(key) === 'yes';
  const [, major, minor] = /^(\d+)\.(\d+)/.exec(last('version')) ?? [];
  return {
    name,
    hostname: last('hostname'),
    version: major === undefined ? null : { major: Number(major), minor: Number(minor) },
    shHasArrays: has('sh-has-arrays'),
    isLocked: has('locked'),
    hasHawk: has('hawk'),
    hasFirewall: has('firewall'),
    lacksSbdTemplate: has('sbd') && !has('sbd-template'),
    hacluster: { home: last('hacluster-home'), shell: last('hacluster-shell'), hasPassword: has('hacluster-password') },
    keyFile: all('root-key').at(-1),
    enabledUnits: all('enabled'),
    activeUnits: all('active'),
    logins: last('core-hosts')
      .split(/[,\s]+/)
      .filter((login) => login !== ''),
    forbidsSsh: /^(?:yes|true|on|1)$/i.test(last('no-ssh')),
    csync2: {
      isConfigured: has('csync2-configured'),
      path: last('csync2-path'),
      lines: has('csync2-file') ? all('csync2-line') : null,
    },
    qnetdCertificates: all('qnetd-certificate'),
    unresolvedNames: all('unresolved'),
    digests: new Map(
      all('digest').map((line) => [line.slice(0, line.indexOf(' ')), line.slice(line.indexOf(' ') + 1)]),
    ),
  };
}

export interface CrmHost {
  readonly host: TrialHost;
  readonly crm: CrmFacts;
}

/** `names`: the node names that the host must resolve. */
export async function inspectCrmHost(host: TrialHost, names: readonly string[]): Promise<CrmHost> {
  const script = `set -- ${[...names, '--', ...SYNCED_PATHS].map(quote).join(' ')}\n${CRM_FACTS_SHELL}`;
  return { host, crm: parseCrmFacts(host.name, await host.shell(script, 60_000 + 10_000 * names.length)) };
}
