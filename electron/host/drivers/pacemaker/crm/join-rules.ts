/** Decides whether `crm cluster join` can add these hosts, with which command, and what it overwrites. Pure. */
import { linksOf, model, parse } from '../../../../../agent/core/conf/index.ts';
import { listed } from '../../../../../agent/core/conf/named-node.ts';
import { entryAt } from '../../../../../agent/core/conf/syntax.ts';
import type { InterfaceAddress } from '../../../../../agent/core/tool-output/machine-questions.ts';
import { SEE_HEALTH } from '../../../../../agent/core/conf/repair-advice.ts';
import { quote } from '../../../../../agent/core/shell-word.ts';
import type { Check } from '../../../api.ts';
import { CRM_LOCK, isAtLeast, QDEVICE_DIRECTORY, SYNCED_PATHS, usesCsync2, type CrmFacts } from './facts.ts';
import { describeDelayChanges, predictFenceDelays, type Setting } from './settings.ts';

export interface JoiningHost {
  readonly crm: CrmFacts;
  /** Its IP address for each link, in the order of the links. */
  readonly linkAddresses: readonly string[];
  readonly interfaces: readonly InterfaceAddress[];
}

export interface JoinFacts {
  readonly conf: string;
  readonly settings: readonly Setting[];
  readonly members: readonly CrmFacts[];
  /** The member that the hosts copy from. */
  readonly seed: CrmFacts;
  /** The nodes in corosync.conf on which Pacemaker does not run. */
  readonly offline: readonly string[];
  readonly joining: readonly JoiningHost[];
}

/** crmsh sets up the certificate only when the file says `tls: on`. TLS is also on by default, and with `required`. */
export function findCertificateSource(conf: string): 'crm' | 'copy' | null {
  if (model(parse(conf)).quorum.device === null) return null;
  const tls = entryAt(parse(conf), 'quorum.device.net', 'tls')?.value;
  if (tls === 'off') return null;
  return tls === 'on' ? 'crm' : 'copy';
}

const hasCertificates = (conf: string, { qnetdCertificates }: CrmFacts): boolean =>
  qnetdCertificates.includes(model(parse(conf)).quorum.device?.host ?? '');

/** A node that joined after the QDevice was added lacks the files that crmsh copies. */
export const canSeed = (conf: string, member: CrmFacts): boolean =>
  member.version !== null && (findCertificateSource(conf) !== 'crm' || hasCertificates(conf, member));

const findNic = ({ interfaces }: JoiningHost, address: string): string | undefined =>
  interfaces.find((entry) => entry.address === address)?.interface;

/** crmsh 4 accepts only the name of a NIC. */
export function buildJoinCommand(seed: CrmFacts, host: JoiningHost): string {
  const links = host.linkAddresses.map((address) =>
    isAtLeast(seed, 5) ? address : (findNic(host, address) ?? address),
  );
  return `crm cluster join -y -c ${quote(seed.name)} ${links.map((link) => `-i ${quote(link)}`).join(' ')}`;
}

/** These also stop a removal. */
export function findLoginProblems(hosts: readonly CrmFacts[]): string[] {
  const otherUsers = [...new Set(hosts.flatMap(({ logins }) => logins))].filter(
    (login) => !login.startsWith('root@') && hosts.some(({ name }) => login.endsWith(`@${name}`)),
  );
  return [
    ...(otherUsers.length === 0
      ? []
      : [
          `crmsh logs in as ${listed(otherUsers)}, but the app can run it only as root. Run crmsh manually as that user with sudo.`,
        ]),
    ...hosts.flatMap(({ forbidsSsh, hostname, name, unresolvedNames }) => [
      ...(forbidsSsh ? [`crmsh needs SSH, which core.no_ssh forbids on ${name}. Set that option to "no".`] : []),
      ...(hostname === name
        ? []
        : [`The host name of ${name} is ${hostname}. crmsh requires the host name to match the node name.`]),
      ...(unresolvedNames.length === 0
        ? []
        : [`${name} cannot resolve ${listed(unresolvedNames)}. crmsh logs in by node name: fix DNS or /etc/hosts.`]),
    ]),
  ];
}

export const findCsync2Problems = (member: CrmFacts): string[] =>
  usesCsync2(member) && !member.csync2.isConfigured
    ? [
        `csync2.socket is active on ${member.name}, so crmsh uses csync2, but /etc/csync2 lacks csync2.cfg or key_hagroup. Configure csync2, or disable csync2.socket on all nodes.`,
      ]
    : [];

export const findVoteProblems = (member: CrmFacts, conf: string): string[] =>
  isAtLeast(member, 5) && model(parse(conf)).quorum.expectedVotes !== null
    ? [
        'crmsh 5 does not update expected_votes. Remove that option from corosync.conf: the value is derived from the nodelist.',
      ]
    : [];

function findClusterProblems({ conf, joining, members, offline, seed }: JoinFacts): string[] {
  const { keyFile, rrpMode } = model(parse(conf)).totem;
  const links = linksOf(conf);
  const withoutBash = [...members, ...joining.map(({ crm }) => crm)].filter(({ shHasArrays }) => !shHasArrays);
  const linksOfVersion4 = rrpMode === 'active' || rrpMode === 'passive' ? 2 : 1;
  return [
    offline.length > 0 &&
      `crmsh logs in to every node, so ${listed(offline)} must be online or removed first. ${SEE_HEALTH}`,
    seed.isLocked &&
      `Another crm command is changing the cluster. If none is running, remove ${CRM_LOCK} on ${seed.name}.`,
    ...findCsync2Problems(seed),
    !usesCsync2(seed) &&
      !isAtLeast(seed, 4, 5) &&
      `This version of crmsh needs csync2. Run "crm cluster init csync2" on ${seed.name}, or start csync2.socket there.`,
    isAtLeast(seed, 5) &&
      withoutBash.length > 0 &&
      `crmsh 5 runs bash scripts with /bin/sh, which is a different shell on ${listed(withoutBash.map(({ name }) => name))}. Make /bin/sh a link to bash there.`,
    links.some((link, index) => link !== index) &&
      `crmsh numbers the links from 0 without gaps, but the cluster has ${listed(links.map((link) => `link ${link}`))}.`,
    !isAtLeast(seed, 5) &&
      links.length !== linksOfVersion4 &&
      `crmsh 4 would assign ${linksOfVersion4 === 1 ? 'one address' : 'two addresses'} to the node, but the cluster has a different number of links.`,
    ...findVoteProblems(seed, conf),
    keyFile !== null &&
      keyFile !== '/etc/corosync/authkey' &&
      `crmsh copies only /etc/corosync/authkey, but the cluster uses ${keyFile}. Copy that file, and run crm cluster join by hand.`,
    findCertificateSource(conf) === 'crm' &&
      !hasCertificates(conf, seed) &&
      `No node has the QDevice certificates that crmsh copies from ${QDEVICE_DIRECTORY}. Set up the QDevice again with "crm cluster init qdevice".`,
  ].filter((problem) => problem !== false);
}

function findHostProblems(seed: CrmFacts, host: JoiningHost): string[] {
  const { crm, interfaces, linkAddresses } = host;
  const nics = linkAddresses.flatMap((address) => findNic(host, address) ?? []);
  const isFirstOfNic = (address: string): boolean =>
    interfaces.find((entry) => entry.interface === findNic(host, address))?.address === address;
  const secondary = isAtLeast(seed, 5) ? [] : linkAddresses.filter((address) => !isFirstOfNic(address));
  return [
    crm.version !== null &&
      crm.version.major !== seed.version?.major &&
      `${crm.name} has crmsh ${crm.version.major}, and ${seed.name} has crmsh ${seed.version?.major}. Install the same version.`,
    new Set(nics).size < nics.length && `crmsh needs a separate NIC for each link of ${crm.name}.`,
    secondary.length > 0 &&
      `crmsh 4 can use only the first address of a NIC, so it cannot use ${listed(secondary)} on ${crm.name}.`,
  ].filter((problem) => problem !== false);
}

export function checkJoin(facts: JoinFacts): Check {
  const { joining, members, seed } = facts;
  const problems = [
    ...findLoginProblems([...members, ...joining.map(({ crm }) => crm)]),
    ...findClusterProblems(facts),
    ...joining.flatMap((host) => findHostProblems(seed, host)),
  ];
  const check = { id: 'crm', title: 'crmsh can add the node' };
  const transfer = usesCsync2(seed) ? 'with csync2' : 'over SSH';
  return problems.length > 0
    ? { ...check, state: 'fail', detail: problems.join(' ') }
    : { ...check, state: 'pass', detail: `crmsh copies the configuration from ${seed.name} ${transfer}.` };
}

/** The sentences that a join and a removal share. `after`: corosync.conf afterwards. */
export function describeRewrites(seed: CrmFacts, settings: readonly Setting[], after: string): string[] {
  const changes = isAtLeast(seed, 4, 5) ? predictFenceDelays(settings, isPair(after)) : [];
  return [
    ...describeDelayChanges(changes),
    'crmsh raises the fencing timeout if it is too short for the token timeout. If sbd is in use, crmsh recalculates the sbd timeouts.',
    'crmsh reformats corosync.conf. Its comments are kept.',
  ];
}

export function isPair(conf: string): boolean {
  const { nodelist, quorum } = model(parse(conf));
  return nodelist.length === 2 && quorum.device === null;
}

function describeOverwrites(seed: CrmFacts, { digests, name }: CrmFacts): string[] {
  const paths = SYNCED_PATHS.filter(
    (path) => digests.has(path) && seed.digests.has(path) && digests.get(path) !== seed.digests.get(path),
  );
  return paths.length === 0 ? [] : [`On ${name}, crmsh replaces ${listed(paths)} with the version from ${seed.name}.`];
}

function describeHostChanges(seed: CrmFacts, { crm }: JoiningHost): string[] {
  const { hacluster, hasFirewall, hasHawk, name } = crm;
  const units = [...(usesCsync2(seed) ? ['csync2.socket'] : []), ...(hasHawk ? ['hawk'] : [])];
  return [
    ...describeOverwrites(seed, crm),
    `On ${name}, crmsh gives the user hacluster a login shell and an SSH key.`,
    units.length > 0 && `On ${name}, crmsh enables and starts ${listed(units)}.`,
    !hacluster.hasPassword &&
      `hacluster is assigned a random password on ${name}, because crmsh would set it to "linux". To log in to Hawk, set one with "passwd hacluster".`,
    hasFirewall && `crmsh may open the cluster's ports in the firewall of ${name}. A failed join does not close them.`,
    !usesCsync2(seed) &&
      usesCsync2(crm) &&
      `crmsh disables csync2.socket on ${name}, because the cluster does not use it.`,
  ].filter((loss) => loss !== false);
}

export function describeJoinLosses({ joining, members, seed, settings }: JoinFacts, after: string): string[] {
  const directories = ['/etc/drbd.d', '/etc/booth'].filter((path) => seed.digests.has(path));
  return [
    ...joining.flatMap((host) => describeHostChanges(seed, host)),
    ...(usesCsync2(seed) ? members.flatMap((member) => describeOverwrites(seed, member)) : []),
    !usesCsync2(seed) &&
      directories.length > 0 &&
      `Without csync2, crmsh does not copy the files in ${listed(directories)}. Copy them yourself.`,
    `root and hacluster can then log in from any node to any other without a password. crmsh merges root's known_hosts${isAtLeast(seed, 5) ? ", and the members' authorized_keys," : ''} across the nodes.`,
    ...describeRewrites(seed, settings, after),
    settings.some(({ name, value }) => name === 'no-quorum-policy' && value === 'ignore') &&
      'crmsh removes no-quorum-policy=ignore: a partition without quorum then stops its resources.',
  ].filter((loss) => loss !== false);
}
