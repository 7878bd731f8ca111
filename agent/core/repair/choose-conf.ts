/** Chooses the corosync.conf that a repair starts from, and gives the final file its config_version. */
import { networkOf, plainAddress } from '../conf/address.ts';
import { configVersionOf, linksOf, model, parse, setConfigVersion, setValue } from '../conf/index.ts';
import { neutralizeVersionComments, pmxcfsVersionOf } from '../conf/pmxcfs-version.ts';
import type { RankedPartition } from '../health/cluster/partitions.ts';
import { valueOf } from '../health/observation/observation.ts';
import {
  findErrors,
  fixErrors,
  haveSameSettings,
  isCopyOf,
  isValid,
  listChanges,
  UNLISTED_NOTE,
} from './conf-files.ts';
import { hasSharedConf, type ClusterEvidence, type RepairHost } from './evidence.ts';
import { nameOf, isIn, diskConfOf, sharedConfOf, addressesOf, engineOf } from './host.ts';
import { rosterOf } from './roster.ts';

export interface BaseConf {
  readonly text: string;
  readonly source: string;
  /** All nodes are online and have this file on disk, so settings that wait for a restart are no fault. */
  readonly isAgreed: boolean;
  /** A majority runs with it. */
  readonly isRunning?: boolean;
  /** No current copy is left, so the text comes from corosync.conf.bak or the CIB. */
  readonly isFallback?: boolean;
}

interface Candidate {
  readonly text: string;
  readonly source: string;
  readonly node: RepairHost;
}

export function chooseConf(
  evidence: ClusterEvidence,
  running: ReadonlyMap<string, string>,
  partitions: readonly RankedPartition[],
): BaseConf {
  const collect = (nodes: readonly RepairHost[], what: string, read: (node: RepairHost) => string | null) =>
    nodes.flatMap((node): Candidate[] => {
      const text = read(node);
      return text === null || text.trim() === '' ? [] : [{ node, text, source: `${what} on ${nameOf(node)}` }];
    });
  const loaded = (nodes: readonly RepairHost[]): Candidate[] =>
    collect(nodes, 'The running configuration', (node) => running.get(node.id) ?? null);
  const best = (candidates: readonly Candidate[]): Candidate | undefined =>
    rank(
      candidates.filter(({ text }) => isValid(text, evidence)),
      evidence.hosts,
    );

  // A node that was cut down to a cluster of its own has lost the other nodes, whatever its version is.
  const nodes = evidence.hosts.filter(
    (node) => !partitions.some((partition) => partition.isFork && isIn(partition, node)),
  );
  const [first, second] = partitions;
  const files = [
    ...collect(nodes, '/etc/corosync/corosync.conf', diskConfOf),
    ...collect(nodes, '/etc/pve/corosync.conf', sharedConfOf),
  ];
  const fixed = files.flatMap((file) => {
    if (isValid(file.text, evidence)) return [];
    const { fixes, text } = fixErrors(file.text, evidence);
    const how = fixes.length === 0 ? 'its syntax corrected' : `these quick fixes: ${fixes.join(', ')}`;
    return { ...file, text, source: text === file.text ? file.source : `${file.source}, with ${how}` };
  });
  // Two partitions may both have a majority by their own files, after a node was edited to stand alone.
  const isLeading = first?.hasMajority === true && (second?.hasMajority !== true || first.nodeIds.length > 1);
  const proven = isLeading ? best(loaded(nodes.filter((node) => isIn(first, node)))) : undefined;
  const [disk] = files;
  if (
    proven !== undefined &&
    disk !== undefined &&
    first !== undefined &&
    isAgreed(disk.text, proven.text, first, evidence)
  )
    return { text: disk.text, source: `${disk.source}.`, isAgreed: true };

  const resumed = best(
    collect(nodes, 'The file of an interrupted repair', (node) =>
      diskConfOf(node)?.startsWith(UNLISTED_NOTE) === true ? node.stagedConf : null,
    ),
  );
  const installed = files.find(({ node }) => isIn(first, node));
  if (proven && installed && first && listsMoreHosts(installed.text, proven.text, first, evidence))
    return { text: installed.text, source: `${installed.source}.`, isAgreed: false };
  if (resumed !== undefined) return { text: resumed.text, source: `${resumed.source}.`, isAgreed: false };

  const newest = best([...loaded(nodes), ...files, ...fixed]);
  // A newer file with an error that has no quick fix may hold changes that no older file has, unless Corosync never loaded them.
  const broken = rank(fixed, evidence.hosts);
  const isOutdated = running.size === 0 && versionOf(broken) > versionOf(newest);
  const current = proven ?? (isOutdated ? undefined : newest) ?? broken;
  const chosen =
    current ??
    best(collect(nodes, '/etc/corosync/corosync.conf.bak', ({ backupConf }) => backupConf)) ??
    best(
      collect(
        nodes,
        'Generated from the node list in the CIB, with default settings and no additional links or QDevice',
        ({ agent, observation }) => (agent === null && valueOf(observation.cib)?.draftedConf) || null,
      ),
    );
  if (chosen === undefined) return { text: '', source: 'No node has a corosync.conf.', isAgreed: false };
  const state = { isAgreed: false, isRunning: proven !== undefined, isFallback: current === undefined };
  return { text: chosen.text, source: `${chosen.source}.`, ...state };
}

/** All running nodes have this file, and it only adds reachable hosts to their nodelist. The reload is all that is missing. */
function listsMoreHosts(
  disk: string,
  loaded: string,
  { reporters }: RankedPartition,
  evidence: ClusterEvidence,
): boolean {
  if (!isValid(disk, evidence) || !reporters.every((host) => isCopyOf(diskConfOf(host), disk, evidence))) return false;
  const present = rosterOf(disk, evidence.hosts).members.map(({ nodeId }) => nodeId);
  const changes = listChanges(loaded, disk);
  return (
    changes.length > 0 &&
    changes.every((change) => change.kind === 'node-added' && present.includes(change.node.nodeId ?? 0))
  );
}

const versionOf = (candidate: Candidate | undefined): number => configVersionOf(candidate?.text ?? '') ?? 0;

/** A file with a slip in its nodelist has addresses that no host has, or that are in another subnet than the rest of their link. */
function countOddities(text: string, hosts: readonly RepairHost[]): number {
  const { members } = rosterOf(text, hosts);
  const subnets = members.flatMap(({ entry, node }) =>
    entry.addresses.map(({ address, link }) => {
      const own = addressesOf(node).find(
        (candidate) => plainAddress(candidate.address) === plainAddress(node.resolved.get(address) ?? address),
      );
      return `${link} ${own === undefined ? address : networkOf(own.address, own.prefix)}`;
    }),
  );
  return new Set(subnets).size - linksOf(text).length + hosts.length - members.length;
}

/** Our agent installs a repaired file without raising its version. */
const isRepaired = ({ node, text }: Candidate): boolean =>
  node.agent?.hasRepairedConf === true && text === diskConfOf(node);

/** The highest version wins. Files of pcs have none, and then the settings that most nodes have win. Of two nodes, one has missed the last change. */
function rank(candidates: readonly Candidate[], hosts: readonly RepairHost[]): Candidate | undefined {
  const countNodes = ({ text }: Candidate): number =>
    new Set(candidates.filter((other) => haveSameSettings(other.text, text)).map(({ node }) => node)).size;
  return candidates
    .map((candidate) => ({ candidate, version: versionOf(candidate), count: countNodes(candidate) }))
    .sort(
      (a, b) =>
        b.version - a.version ||
        Number(isRepaired(b.candidate)) - Number(isRepaired(a.candidate)) ||
        b.count - a.count ||
        countOddities(a.candidate.text, hosts) - countOddities(b.candidate.text, hosts) ||
        b.candidate.node.diskChangedAt - a.candidate.node.diskChangedAt,
    )[0]?.candidate;
}

/** A node that restarts with another value of these cannot rejoin the others. */
const ISOLATING = /^(transport|secauth|crypto_cipher|crypto_hash|mcastport|knet_transport|provider)$/;

function isAgreed(disk: string, loaded: string, { nodeIds }: RankedPartition, evidence: ClusterEvidence): boolean {
  return (
    isValid(disk, evidence) &&
    nodeIds.length === model(parse(loaded)).nodelist.length &&
    evidence.hosts.every((host) => isCopyOf(diskConfOf(host), disk, evidence)) &&
    listChanges(loaded, disk).every((change) => change.kind === 'value' && !ISOLATING.test(change.name))
  );
}

/** corosync-qdevice exits unless ffsplit has exactly one vote. */
export function fixQDeviceVotes(text: string): string {
  const { device } = model(parse(text)).quorum;
  return device?.algorithm === 'ffsplit' && device.votes !== 1 ? setValue(text, 'quorum.device', 'votes', '1') : text;
}

/**
 * pmxcfs installs its copy when the version is higher or equal, so the file must be above every different copy in /etc/pve. Corosync
 * exits when it joins nodes with a higher version. A cluster without config_version gets none.
 */
export function fitVersion(
  text: string,
  base: string,
  evidence: ClusterEvidence,
  hosts: readonly RepairHost[],
): string {
  const own = configVersionOf(text) ?? 0;
  const readVersion = (copy: string | null): number =>
    Math.max(configVersionOf(copy ?? '') ?? 0, (hasSharedConf(evidence) ? pmxcfsVersionOf(copy ?? '') : 0) ?? 0);
  const floors = hosts.flatMap((host) => [
    isCopyOf(diskConfOf(host), text, evidence) ? 0 : readVersion(diskConfOf(host)),
    engineOf(host)?.configVersion ?? 0,
    sharedConfOf(host) === null || isCopyOf(sharedConfOf(host), text, evidence)
      ? 0
      : readVersion(sharedConfOf(host)) + 1,
  ]);
  // Our agent raises the version of such a file itself, when the cluster has quorum.
  const isWaiting = hosts.every(
    (host) => host.agent?.hasRepairedConf === true && isCopyOf(diskConfOf(host), text, evidence),
  );
  if (isWaiting && hosts.length > 0) return text;
  const previous = configVersionOf(base) ?? 0;
  const isChanged = !haveSameSettings(base, text) && (previous > 0 || hasSharedConf(evidence));
  const needed = Math.max(...floors, isChanged ? previous + 1 : 0);
  if (needed <= own || findErrors(text, evidence).length > 0) return text;
  const highest = Math.max(needed - 1, ...hosts.map((host) => readVersion(diskConfOf(host))));
  const raised = setConfigVersion(text, Math.max(needed, highest + 1));
  return hasSharedConf(evidence) ? neutralizeVersionComments(raised) : raised;
}
