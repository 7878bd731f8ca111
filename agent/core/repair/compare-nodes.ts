/** Shows each node's files, running configuration and state side by side. */
import { configVersionOf } from '../conf/index.ts';
import { capitalize } from '../typography.ts';
import { describeChanges, findErrors, haveSameSettings } from './conf-files.ts';
import { hasSharedConf, type ClusterEvidence, type RepairHost, type ServiceName } from './evidence.ts';
import {
  engineOf,
  addressesOf,
  isActive,
  bootOf,
  isInstalled,
  memberIdsOf,
  hasQDeviceVote,
  isQuorate,
  isUnread,
  diskConfOf,
  sharedConfOf,
  nameOf,
} from './host.ts';
import { listNodes, type Roster } from './roster.ts';
import { describeVersion } from './merge.ts';
import type { FileComparison, NodeComparison } from './plan-types.ts';
import { describeService } from './services.ts';

const SERVICES: readonly ServiceName[] = ['corosync', 'pmxcfs', 'qdevice', 'pacemaker'];

function compareFile(text: string | null, proposed: string, evidence: ClusterEvidence): FileComparison {
  if (text === null || text.trim() === '')
    return { state: text === null ? 'missing' : 'empty', text, version: null, differences: [] };
  const version = configVersionOf(text);
  const errors = findErrors(text, evidence).map(({ line, message }) => `Line ${line}: ${message}`);
  if (errors.length > 0) return { state: 'invalid', text, version, differences: errors };
  if (haveSameSettings(text, proposed)) return { state: 'same', text, version, differences: [] };
  return { state: 'different', text, version, differences: describeChanges(text, proposed, evidence.dialect) };
}

function listFacts(node: RepairHost, text: string, evidence: ClusterEvidence): NodeComparison['facts'] {
  const { key, store } = node;
  const engine = engineOf(node);
  const nameById = (id: number): string => listNodes(text).find(({ nodeId }) => nodeId === id)?.name ?? `node ${id}`;
  const facts: [string, string | null][] = [
    [
      'Addresses',
      addressesOf(node)
        .map(({ address, prefix }) => `${address}/${prefix}`)
        .join(', '),
    ],
    ['Authkey', key === null ? 'missing' : `${key.bytes} bytes, SHA-256 ${key.digest}`],
    ...SERVICES.map((name): [string, string | null] => {
      const state = [isActive(node, name) ? 'running' : 'stopped', bootOf(node, name) ?? []].flat().join(', ');
      return [capitalize(describeService(name, evidence)), isInstalled(node, name) ? state : null];
    }),
    ['Members', engine && memberIdsOf(node).map(nameById).join(', ')],
    [
      'Votes',
      engine &&
        `${engine.quorum.totalVotes} of ${engine.quorum.expectedVotes}${hasQDeviceVote(node) ? ', with the QDevice' : ''}`,
    ],
    [evidence.kind === 'proxmox' ? 'config.db' : 'CIB', store && describeVersion(store, evidence)],
  ];
  return facts.flatMap(([label, value]) => (value === null ? [] : { label, value }));
}

/** `evidence` has every reachable host, also those that are not in the roster. */
export function compareNodes(
  text: string,
  { members, missing, remote }: Roster,
  running: ReadonlyMap<string, string>,
  evidence: ClusterEvidence,
): NodeComparison[] {
  const compare = (name: string, planned: RepairHost, isMember: boolean): NodeComparison => {
    const node = evidence.hosts.find(({ id }) => id === planned.id) ?? planned;
    const loaded = running.get(planned.id);
    const state = engineOf(node) === null ? 'stopped' : isQuorate(node) ? 'quorate' : 'no-quorum';
    return {
      name,
      hostId: node.id,
      state: isMember ? state : 'not-a-member',
      disk: isUnread(node, 'diskConf') ? null : compareFile(diskConfOf(node), text, evidence),
      shared:
        hasSharedConf(evidence) && !isUnread(node, 'sharedConf')
          ? compareFile(sharedConfOf(node), text, evidence)
          : null,
      running: loaded === undefined ? null : compareFile(loaded, text, evidence),
      facts: listFacts(node, text, evidence),
      log: node.log,
    };
  };
  const others = evidence.hosts.filter((host) => !members.some(({ node }) => node.id === host.id));
  const hasNodelist = members.length + missing.length + remote.length > 0;
  const unread = {
    hostId: null,
    state: 'unreachable',
    disk: null,
    shared: null,
    running: null,
    facts: [],
    log: [],
  } as const;
  return [
    ...members.map(({ name, node }) => compare(name, node, node.cleared === undefined)),
    ...others.map((node) => compare(nameOf(node), node, !hasNodelist)),
    ...[...remote, ...missing]
      .filter(({ name }) => !others.some((host) => nameOf(host) === name))
      .map(({ name }) => ({ ...unread, name })),
  ];
}
