/** A cluster is healthy only with evidence. These rules say what is not known. */
import { listed } from '../../conf/named-node.ts';
import { finding, type Rule } from '../finding.ts';
import { listGaps } from '../observation/host-state.ts';
import { valueOf } from '../observation/observation.ts';
import type { Facts } from './facts.ts';
import { answering } from './inspected.ts';
import { findPacemakerStatus } from './workloads.ts';

/** The nodes that nobody sees may well have quorum among themselves. */
const stateUnknown: Rule<Facts> = (facts) => {
  const { cluster, nodes } = facts;
  const votesOf = (some: Facts['nodes']): number => some.reduce((sum, { votes }) => sum + votes, 0);
  const unknown = nodes.filter(({ role }) => role === 'unknown');
  if (unknown.length === 0 || 2 * votesOf(unknown) < votesOf(nodes)) return [];
  const namesOf = (isConnected: boolean): string[] =>
    unknown.flatMap(({ host, name }) => ((host?.isLive === true) === isConnected ? name : []));
  const seen = nodes.flatMap(({ host, name, role }) => (host?.isLive === true && role === undefined ? name : []));
  const reasons = [
    ...(seen.length === 0
      ? []
      : [
          cluster.reporter.engine === 'down'
            ? `Corosync is not running on ${listed(seen)}`
            : `there is no quorum on ${listed(seen)}`,
        ]),
    ...(namesOf(true).length === 0 ? [] : [`Corosync is not responding on ${listed(namesOf(true))}`]),
    ...(namesOf(false).length === 0 ? [] : [`this app is not connected to ${listed(namesOf(false))}`]),
  ];
  const message = `The state of the cluster is unknown: ${reasons.join(', and ')}.`;
  const remedy =
    namesOf(false).length === 0
      ? 'Check the load of the nodes, and "journalctl -b -u corosync".'
      : 'Add the other nodes as hosts. They may have quorum.';
  return [finding('state-unknown', 'warning', message, { remedy })];
};

function listMissingEvidence(facts: Facts): string[] {
  const hosts = answering(facts);
  const [main] = facts.partitions;
  if (main?.quorate !== true || hosts.length === 0) return [];
  const gaps = hosts.flatMap(({ facts: host, name }) =>
    listGaps(host.observation, ['engine', 'processes', 'diskConf', 'sharedConf']).map(
      (gap) => `${name} has not reported ${gap}`,
    ),
  );
  const lacksPacemaker = hosts.some((host) => host.facts.running.pacemaker) && findPacemakerStatus(main) === null;
  const isProxmox = hosts.some((host) => host.facts.manager === 'proxmox');
  const observations = main.reporters.map(({ observation }) => observation);
  const lacksHa =
    isProxmox && !observations.some(({ proxmoxHa }) => valueOf(proxmoxHa)?.manager && valueOf(proxmoxHa)?.requested);
  const unseen = facts.nodes.flatMap(({ host, name, state }) =>
    state === 'member' && host?.isLive !== true ? name : [],
  );
  const isVouched = !isProxmox || unseen.length === 0 || observations.some(({ pmxcfs }) => valueOf(pmxcfs)?.offline);
  return [
    ...gaps,
    ...(lacksPacemaker ? ['no node has reported the status of Pacemaker.'] : []),
    ...(lacksHa ? ['no node has reported the status of HA.'] : []),
    ...(isVouched ? [] : [`no node reports whether pve-cluster is running on ${listed(unseen)}.`]),
  ];
}

const unverified: Rule<Facts> = (facts) =>
  listMissingEvidence(facts)
    .slice(0, 1)
    .map((reason) =>
      finding('unverified', 'warning', `The health of the cluster is unknown: ${reason}`, { summary: 'Unknown' }),
    );

export const EVIDENCE_RULES = [stateUnknown, unverified];
