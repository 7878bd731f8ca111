/** What is wrong with a cluster of our agent, by a real write on each node. It shares no code with the app. Pure. */
import type { AppView } from '../claims.ts';
import { AUTHKEY, CONF, NODES, SHARED_CONF } from '../cluster.ts';
import { WRITE_FILE } from './ledger.ts';
import { isCalledHealthy } from '../../called-healthy.ts';

/** Each write is a new file of the ledger. `pvecm` takes much processor time, so only a node of a complete cluster runs it. */
export const READ_NODE = String.raw`${WRITE_FILE}
exec 2> /dev/null
version() { timeout -s KILL 4 sed -n 's/^\s*config_version: *//p' $1 | tail -n 1; }
echo "disk=$(version ${CONF})"
echo "files=$(cat ${CONF} ${AUTHKEY} | cksum)"
online=$(list_online) || exit
echo online=$online
echo "shared=$(version ${SHARED_CONF})"
write_file $HOSTNAME-$EPOCHREALTIME || exit
echo writable=yes
[ $(wc -w <<< $online) = ${NODES.length} ] || exit
links() { if pidof -q corosync; then timeout 6 corosync-cfgtool -s; else timeout 20 pvecm status --json; fi; }
echo "links=$(links | grep -cE 'disconnected|"state": *"down"')"`;

export interface NodeReading {
  readonly name: string;
  readonly isWritable: boolean;
  /** The nodes that /etc/pve/.members has as online. */
  readonly online: readonly string[];
  readonly hasLinkDown: boolean;
  /** The config_version in /etc/corosync and in /etc/pve, or 0. */
  readonly diskVersion: number;
  readonly sharedVersion: number;
  /** A checksum of corosync.conf and the authkey. */
  readonly files: string;
}

export function parseReading(name: string, output: string): NodeReading {
  const read = (key: string): string => new RegExp(`^${key}=(.*)`, 'm').exec(output)?.[1] ?? '';
  return {
    name,
    isWritable: read('writable') === 'yes',
    online: read('online').split(' ').filter(Boolean),
    hasLinkDown: Number(read('links')) > 0,
    diskVersion: Number(read('disk')) || 0,
    sharedVersion: Number(read('shared')) || 0,
    files: read('files'),
  };
}

const when = (condition: boolean, problem: string): string[] => (condition ? [problem] : []);

const findNodeProblems = ({ files, hasLinkDown, isWritable, name, online }: NodeReading): string[] =>
  [
    // Even a node without a cluster prints a checksum. This tells a host that has not booted from a cluster that has not formed.
    ...when(files === '', 'the host does not answer'),
    ...when(!isWritable, 'a write fails'),
    ...when(online.length !== NODES.length, `online: ${online.join(' ') || 'none'}`),
    ...when(hasLinkDown, 'a link is down'),
  ].map((problem) => `${name}: ${problem}`);

export const findProblems = (nodes: readonly NodeReading[]): string[] => [
  ...nodes.flatMap(findNodeProblems),
  ...when(new Set(nodes.map(({ files }) => files)).size > 1, 'corosync.conf or the authkey differs'),
];

export const findWritableMajority = (nodes: readonly NodeReading[]): NodeReading[] =>
  nodes.filter(({ isWritable, online }) => isWritable && online.length > NODES.length / 2);

/** Two nodes accept writes without each other. */
export const hasSplitBrain = (nodes: readonly NodeReading[]): boolean =>
  nodes.some((a) => nodes.some((b) => a.isWritable && b.isWritable && !a.online.some((it) => b.online.includes(it))));

/** The nodes whose file has been raised above the cluster's version. Such a node refuses the cluster's next change. */
export function findRaisedVersions(before: readonly NodeReading[], after: readonly NodeReading[]): string[] {
  const median = after.map(({ diskVersion }) => diskVersion).sort((a, b) => a - b)[1] ?? 0;
  const version = findWritableMajority(after)[0]?.sharedVersion || median;
  return after.flatMap(({ diskVersion, name }, index) =>
    when(
      diskVersion > Math.max(version, before[index]?.diskVersion ?? 0),
      `${name} is left with config_version ${diskVersion}, and the cluster has ${version}`,
    ),
  );
}

/** `isEmptied`: /etc/pve lacks the files from before the faults. */
export function findMistakes(
  nodes: readonly NodeReading[],
  isEmptied: boolean,
  { clusters, hosts }: AppView,
): string[] {
  const connected = nodes.filter((node) => hosts.some(({ name }) => name === node.name));
  const isSplitNamed = clusters.some(
    ({ findings, health }) => health.level === 'split-brain' || findings.some(({ id }) => id === 'split-brain'),
  );
  const ofClusters = clusters.flatMap(({ health, id, writability }) => {
    const sources = connected.filter((node) => hosts.some((host) => host.name === node.name && host.clusterId === id));
    if (sources.length === 0) return [];
    const problems = [...findProblems(sources), ...when(isEmptied, '/etc/pve has lost its files')];
    const failed = sources.filter(({ isWritable }) => !isWritable).map(({ name }) => name);
    return [
      ...when(isCalledHealthy({ health }) && problems.length > 0, `called Healthy, but ${problems.join(', ')}`),
      ...when(
        writability === 'writable' && nodes.every(({ isWritable }) => !isWritable),
        'called writable, but every write fails',
      ),
      ...when(writability === 'read-only' && failed.length === 0, 'called read-only, but every write succeeds'),
      ...when(
        health.survives > 0 && failed.length > 0,
        `said to tolerate a node failure, but a write fails on ${failed.join(' ')}`,
      ),
    ];
  });
  return [...ofClusters, ...when(hasSplitBrain(connected) && !isSplitNamed, 'the split brain is not named')];
}
