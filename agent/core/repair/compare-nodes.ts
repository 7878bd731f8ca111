/** Shows each node's files, running configuration and state side by side. */
import { configVersionOf } from '../conf/index.ts';
import { shortName } from '../health/observation/configured-cluster.ts';
import { describeChanges, findErrors, haveSameSettings } from './conf-files.ts';
import { hasSharedConf, type ClusterEvidence, type NodeEvidence, type ServiceName } from './evidence.ts';
import { listNodes, type Roster } from './members.ts';
import { describeVersion } from './merge.ts';
import type { FileComparison, NodeComparison } from './plan-types.ts';
import { capitalize, describeService } from './services.ts';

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

function listFacts(node: NodeEvidence, text: string, evidence: ClusterEvidence): NodeComparison['facts'] {
  const { addresses, key, ring, services, store } = node;
  const nameOf = (id: number): string => listNodes(text).find(({ nodeId }) => nodeId === id)?.name ?? `node ${id}`;
  const facts: [string, string | null][] = [
    ['Addresses', addresses.map(({ address, prefix }) => `${address}/${prefix}`).join(', ')],
    ['Authkey', key === null ? 'missing' : `${key.bytes} bytes, SHA-256 ${key.digest}`],
    ...SERVICES.map((name): [string, string | null] => {
      const service = services[name];
      const state = service && [service.isRunning ? 'running' : 'stopped', service.boot ?? []].flat().join(', ');
      return [capitalize(describeService(name, evidence)), state ?? null];
    }),
    ['Members', ring && ring.members.map(nameOf).join(', ')],
    ['Votes', ring && `${ring.totalVotes} of ${ring.expectedVotes}${ring.hasQDeviceVote ? ', with the QDevice' : ''}`],
    [evidence.kind === 'proxmox' ? 'config.db' : 'CIB', store && describeVersion(store, evidence)],
  ];
  return facts.flatMap(([label, value]) => (value === null ? [] : { label, value }));
}

/** `evidence` has every reachable host, also those that are not in the roster. */
export function compareNodes(
  text: string,
  { members, missing, remote }: Roster,
  running: ReadonlyMap<NodeEvidence, string>,
  evidence: ClusterEvidence,
): NodeComparison[] {
  const compare = (name: string, planned: NodeEvidence, isMember: boolean): NodeComparison => {
    const node = evidence.nodes.find(({ hostId }) => hostId === planned.hostId) ?? planned;
    const loaded = running.get(planned);
    const state = node.ring === null ? 'stopped' : node.ring.isQuorate ? 'quorate' : 'no-quorum';
    return {
      name,
      hostId: node.hostId,
      state: isMember ? state : 'not-a-member',
      disk: compareFile(node.diskConf, text, evidence),
      shared: hasSharedConf(evidence) ? compareFile(node.sharedConf, text, evidence) : null,
      running: loaded === undefined ? null : compareFile(loaded, text, evidence),
      facts: listFacts(node, text, evidence),
      log: node.log,
    };
  };
  const others = evidence.nodes.filter((host) => !members.some(({ node }) => node.hostId === host.hostId));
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
    ...members.map(({ name, node }) => compare(name, node, node.isCleared !== true)),
    ...others.map((node) => compare(shortName(node.hostname), node, !hasNodelist)),
    ...[...remote, ...missing]
      .filter(({ name }) => !others.some(({ hostname }) => shortName(hostname) === name))
      .map(({ name }) => ({ ...unread, name })),
  ];
}
