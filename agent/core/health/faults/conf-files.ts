/** Faults of corosync.conf: copies that are invalid or differ, a file that differs from what runs, an old dialect. */
import { isOldDialect } from '../../conf/index.ts';
import { listed } from '../../conf/named-node.ts';
import { versionOf } from '../../conf/read-model.ts';
import { visibleLine } from '../../visible-text.ts';
import { listAnswering, groupsBy, isAgentCluster } from '../cluster/hosts.ts';
import { hasSettled } from '../observation/settled.ts';
import { isExamined } from './on-demand.ts';
import {
  describeCorrection,
  findOutdatedNodes,
  hasInvalidCopy,
  listInvalidCopies,
  SHARED_CONF,
  withReason,
} from '../cluster/conf-faults.ts';
import type { Facts, HostFacts } from '../cluster/facts.ts';
import { valueOf, statusOf, type Observation } from '../observation/observation.ts';
import {
  runsDaemon,
  clusterConfOf,
  runningKeysOf,
  corosyncMajorOf,
  hasAgent,
  isQuorateHost,
  usesBundledEngine,
} from '../observation/host-state.ts';
import { onNodes, type Occurrence, type Fault } from './fault.ts';
import { describeUnloadedSettings, whyRestartFails } from '../cluster/next-restart.ts';
import { strandedOf } from '../cluster/stranded.ts';
import type { FaultId } from '../finding-ids.ts';

/** A running Corosync keeps its configuration, so nothing else shows the error before the next start. */
function findInvalidFiles(hosts: readonly HostFacts[], facts: Facts): Occurrence[] {
  const faults = hosts.flatMap((host) => listInvalidCopies(host.observation).map((copy) => ({ host, ...copy })));
  const isOnlyShared = ({ fault, host }: (typeof faults)[number]): boolean =>
    !faults.some((copy) => copy.host === host && copy.fault === fault && copy.path !== SHARED_CONF);
  return [...Map.groupBy(faults, (copy) => `${isOnlyShared(copy)} ${copy.fault}`).values()].flatMap((found) => {
    const [first] = found;
    if (first === undefined) return [];
    const nodes = [...new Set(found.map(({ host }) => host.name))];
    const evidence = found.map(({ fault, host, path }) => ({ node: host.name, text: `${path} ${fault}` }));
    const correction = describeCorrection(facts, first.host);
    if (isOnlyShared(first)) {
      const remedy = withReason(
        'The Proxmox VE tools read this file, and pmxcfs can install it on every node. Corosync could not start with it.',
        correction,
      );
      return {
        message: `${SHARED_CONF} ${first.fault}`,
        nodes,
        summary: `${SHARED_CONF} is invalid`,
        evidence,
        remedy,
      };
    }
    const isRunning = found.some(({ host }) => runsDaemon(host.observation, 'corosync'));
    return {
      message: `corosync.conf on ${listed(nodes)} ${first.fault}`,
      nodes,
      summary: `corosync.conf is invalid on ${listed(nodes)}`,
      evidence,
      remedy: {
        ...withReason('Corosync cannot start with this file.', correction),
        ...(isRunning && { doNot: 'Do not restart Corosync or reboot before the file is fixed.' }),
      },
    };
  });
}

/**
 * An apply does not help a stranded node, and advice to apply or load an invalid file would spread its error. A node that does not
 * answer may have got the file since, and our agent fetches it before its node rejoins. A health check still names that node.
 */
function listComparable(facts: Facts): HostFacts[] {
  const stranded = strandedOf(listAnswering(facts)).map(({ node }) => node);
  const isRejoining = ({ observation }: HostFacts): boolean => hasAgent(observation) && !isQuorateHost(observation);
  return listAnswering(facts).filter(
    (host) => !stranded.includes(host) && !hasInvalidCopy(host.observation) && (isExamined(host) || !isRejoining(host)),
  );
}

const CHOOSE_FILE =
  'A node that restarts with a different file may fail to rejoin the cluster. The repair shows the differences, and installs one file on all nodes.';

const findUninstalledCopies = (facts: Facts): Occurrence[] =>
  listComparable(facts).flatMap((host) => {
    const { name, observation } = host;
    const conf = valueOf(observation.diskConf);
    const shared = valueOf(observation.sharedConf);
    if (shared === null || conf === null || shared === conf) return [];
    const tree = versionOf(shared) ?? 0;
    const local = versionOf(conf) ?? 0;
    // Our agent installs a file from /etc/pve in a trial, or reports why it has rejected it.
    if (hasAgent(observation) && tree >= local && !isExamined(host)) return [];
    const how =
      tree === local
        ? `differs from /etc/pve/corosync.conf (both version ${local})`
        : `is ${tree > local ? 'older' : 'newer'} than /etc/pve/corosync.conf (version ${local} and ${tree})`;
    return {
      message: `On ${name} /etc/corosync/corosync.conf ${how}.`,
      nodes: [name],
      evidence: [{ node: name, text: `/etc/corosync/corosync.conf: ${firstLineNotIn(conf, shared)}` }],
      remedy: CHOOSE_FILE,
    };
  });

function findDifferingFiles(facts: Facts): Occurrence[] {
  const found = differingFiles(
    listComparable(facts).map(({ name, observation }) => ({ name, text: clusterConfOf(observation) })),
  );
  if (found.length === 0) return [];
  const remedy = findOutdatedNodes(facts)?.remedy ?? CHOOSE_FILE;
  return found.map((drift) => ({ ...drift, remedy }));
}

function differingFiles(files: readonly { readonly name: string; readonly text: string | null }[]): Occurrence[] {
  const [most, ...others] = groupsBy(files, ({ text }) => text);
  if (most === undefined) return [];
  return others.map(([text, nodes]) => {
    const own = versionOf(text) ?? 'none';
    const usual = versionOf(most[0]) ?? 'none';
    const versions =
      own === usual
        ? own === 'none'
          ? 'neither has a config_version'
          : `both are version ${own}`
        : `version ${own} and ${usual}`;
    const message = `${listed(nodes)} ${nodes.length === 1 ? 'has' : 'have'} a different corosync.conf than ${listed(most[1])}: ${versions}.`;
    return {
      message,
      nodes,
      evidence: [
        { node: listed(nodes), text: firstLineNotIn(text, most[0]) },
        { node: listed(most[1]), text: firstLineNotIn(most[0], text) },
      ],
    };
  });
}

function firstLineNotIn(text: string, other: string): string {
  const lines = text.split('\n');
  const others = other.split('\n');
  const index = lines.findIndex((line, at) => line !== others[at]);
  return index < 0
    ? `The file ends after line ${lines.length}.`
    : `Line ${index + 1}: ${visibleLine(
        lines[index]
          ?.trim()
          .replace(/^(key\s*:).*/, '$1 hidden')
          .slice(0, 200) ?? '',
      )}`;
}

const APPLY_FILE = {
  fix: 'remedy',
  remedy: {
    text: 'Apply the file under Configuration: all nodes load it, and Ringmaster verifies the result.',
    action: { kind: 'edit-conf' },
  },
} as const;

const LOAD_FILE = { remedy: 'The repair loads the file, or restores the running settings.' };

/** Null unless the engine runs another config_version than the file on the disk has. */
function compareVersions(host: Observation): { running: number; disk: number } | null {
  const status = statusOf(host);
  const isAgent = host.source === 'agent';
  const disk = isAgent ? (valueOf(host.agent)?.diskVersion ?? null) : versionOf(valueOf(host.diskConf));
  const hasVersion =
    status !== null && status.state.kind !== 'down' && (isAgent || runningKeysOf(host).has('totem.config_version'));
  return hasVersion && disk !== null && disk !== status.configVersion ? { running: status.configVersion, disk } : null;
}

/** A file that was changed and never loaded comes into effect at the next restart, when nobody thinks of it. */
function findUnloadedFiles(facts: Facts): Occurrence[] {
  const hosts = facts.hosts
    // A file that cannot work has its own finding.
    .filter(
      ({ isLive, observation }) => isLive && !hasInvalidCopy(observation) && whyRestartFails(observation) === null,
    )
    .map((host) => ({ ...host, versions: compareVersions(host.observation) }));
  // The repair has nothing to do for a file that all nodes have, as long as they are online and run its config_version.
  const copies = hosts.flatMap(({ observation }) => [valueOf(observation.diskConf), clusterConfOf(observation)]);
  const isAgreed =
    new Set(copies).size === 1 &&
    hosts.every(({ versions }) => versions === null) &&
    facts.cluster.nodes.every(({ state }) => state !== 'absent');
  const fix = isAgentCluster(facts) || (isAgreed && facts.cluster.quorum.quorate) ? APPLY_FILE : LOAD_FILE;
  const outdated = hosts.flatMap(({ name, observation, versions }) => {
    if (versions === null) return [];
    const message = `${observation.source === 'agent' ? 'The cluster engine' : 'Corosync'} on ${name} is running version ${versions.running}, but the file on disk is version ${versions.disk}.`;
    const text = `/etc/corosync/corosync.conf has config_version ${versions.disk}, but the cluster engine reports ${versions.running}.`;
    return { message, nodes: [name], evidence: [{ node: name, text }], ...fix };
  });
  const edited = hosts.flatMap((host) => {
    const clauses = host.versions === null ? describeUnloadedSettings(host.observation) : [];
    return clauses.length === 0 ? [] : { name: host.name, clauses };
  });
  const evidence = edited.flatMap(({ clauses, name }) =>
    clauses.slice(0, 2).map((clause) => ({ node: name, text: `In the engine, ${clause}.` })),
  );
  return [
    ...outdated,
    ...onNodes(edited, (names) => ({
      message: `${names} ${edited.length === 1 ? 'runs' : 'run'} with settings that differ from the local corosync.conf.`,
      detail: 'The settings in the file take effect at the next restart.',
      evidence,
      ...fix,
    })),
  ];
}

const findRestartRisks = (hosts: readonly HostFacts[]): Occurrence[] =>
  groupsBy(hosts, ({ observation }) => (hasInvalidCopy(observation) ? null : whyRestartFails(observation))).map(
    ([reason, nodes]) => ({
      message: `After a restart of Corosync or a reboot, ${listed(nodes)} could not rejoin the running nodes: corosync.conf ${reason}`,
      nodes,
      evidence: nodes.map((node) => ({ node, text: `/etc/corosync/corosync.conf ${reason}` })),
      remedy: {
        text: '',
        doNot: 'Do not restart Corosync or reboot yet.',
        byHand:
          'Undo the edit in corosync.conf, so that it matches "corosync-cmapctl" again. To keep the edit, stop Corosync on all nodes and start it with one valid file.',
      },
    }),
  );

function findOldDialect(facts: Facts): Occurrence[] {
  const old = listAnswering(facts).find(
    // The bundled engine uses redundant rings for its links.
    ({ observation }) => !usesBundledEngine(observation) && isOldDialect(clusterConfOf(observation) ?? ''),
  );
  if (old === undefined) return [];
  if (corosyncMajorOf(old.observation) === 3) {
    const message =
      'corosync.conf is written for Corosync 2: its redundant rings (rrp_mode, ringnumber) are not supported by Corosync 3.';
    const remedy =
      'Open Configuration and click Convert to links: the rings become knet links, and each step is explained.';
    return [{ message, remedy }];
  }
  const remedy =
    'The rings need no changes for now. When you upgrade to Corosync 3, convert them to knet links under Configuration, and restart all nodes together with the new file.';
  return [{ message: 'This cluster uses the redundant rings of Corosync 2.', severity: 'info', remedy }];
}

/** pmxcfs copies a new corosync.conf to each node and reloads it, and the app reads the two files at different times. Seconds. */
const SPREAD_S = 8;

/** While a change from /etc/pve spreads, only a finding from before it counts. */
const onceSpread =
  (id: FaultId, find: (facts: Facts, hosts: readonly HostFacts[]) => Occurrence[]): NonNullable<Fault['find']> =>
  (hosts, facts) => {
    const isSpreading = hosts.some(
      ({ observation: { atMs, diskConf, sharedConf } }) =>
        sharedConf.state === 'known' && [diskConf, sharedConf].some((file) => !hasSettled(file, SPREAD_S, atMs)),
    );
    return isSpreading && !facts.shownBefore.some((found) => found.id === id) ? [] : find(facts, hosts);
  };

const FILE = {
  check: 'reboot',
  needs: ['diskConf'],
  healthCheck: 'too',
  severity: 'error',
  impact: 'redundancy',
  during: ['files'],
  fix: 'repair',
} as const;
const WARNING = { ...FILE, severity: 'warning', impact: 'advice' } as const;

export const CONF_FAULTS: readonly Fault[] = [
  {
    ...FILE,
    id: 'invalid-conf',
    during: ['host'],
    explanation: 'corosync.conf is missing or has a syntax error, so Corosync cannot start.',
    fixSummary: 'Do not restart Corosync or reboot yet. *Repair* installs a valid file on the affected nodes.',
    find: findInvalidFiles,
  },
  {
    ...FILE,
    id: 'restart-risk',
    explanation: 'corosync.conf was edited so that the node could not rejoin the running nodes after a restart.',
    fixSummary: 'Do not restart Corosync or reboot yet. *Repair* lets you undo the edit or complete it on all nodes.',
    find: onceSpread('restart-risk', (_facts, hosts) => findRestartRisks(hosts)),
  },
  {
    ...WARNING,
    id: 'tree-drift',
    explanation: 'The local corosync.conf of a node differs from the one in /etc/pve.',
    fixSummary: '*Repair* shows the differences, and installs one file on all nodes.',
    find: onceSpread('tree-drift', findUninstalledCopies),
  },
  {
    ...FILE,
    id: 'drift',
    explains: ['tree-drift'],
    explanation: 'The nodes have different copies of corosync.conf.',
    fixSummary: '*Repair* shows the differences, and installs one file on all nodes.',
    find: onceSpread('drift', findDifferingFiles),
  },
  {
    ...WARNING,
    id: 'stale',
    explanation: 'corosync.conf was changed, but Corosync or the Ringmaster agent’s bundled engine has not loaded it.',
    fixSummary:
      '*Repair* either loads the file on all nodes or restores the settings that are running, as you choose. If the finding offers to apply the file under *Configuration*, do that instead.',
    find: onceSpread('stale', findUnloadedFiles),
  },
  {
    ...WARNING,
    id: 'old-dialect',
    during: [],
    explanation: 'corosync.conf uses the redundant rings of Corosync 2.',
    fixSummary:
      'Nothing is needed while the cluster runs Corosync 2. For Corosync 3, open *Configuration* and click *Convert to links*.',
    fix: 'remedy',
    find: (_hosts, facts) => findOldDialect(facts),
  },
];
