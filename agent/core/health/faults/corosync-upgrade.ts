/** A corosync.conf that Corosync 3.2 refuses or reads differently: before the upgrade, and after a node has got it. */
import { requiresEncryption, type CorosyncBuild } from '../../conf/builds.ts';
import type { Diagnostic } from '../../conf/index.ts';
import { listed } from '../../conf/named-node.ts';
import { findUpgradeObstacle, listUpgradeWarnings, MOVE_FIRST } from '../../conf/upgrade.ts';
import { lowerFirst } from '../../typography.ts';
import type { HostFacts } from '../cluster/facts.ts';
import { namesOf } from '../cluster/hosts.ts';
import type { Remedy } from '../finding.ts';
import {
  corosyncMajorOf,
  installedBuildOf,
  isQuorateHost,
  runningBuildOf,
  runsCorosync,
} from '../observation/host-state.ts';
import { valueOf } from '../observation/observation.ts';
import type { Fault, Occurrence } from './fault.ts';
import { confTextOf, type Hosts } from './on-demand.ts';

interface Blocked extends HostFacts {
  readonly build: CorosyncBuild;
  readonly obstacle: Diagnostic;
}

/** The hosts that would not rejoin the running ones with the build that `nextOf` returns. */
function listBlocked(hosts: Hosts, nextOf: (host: HostFacts) => CorosyncBuild | null): Blocked[] {
  const running = hosts.flatMap(({ name, observation }) =>
    runsCorosync(observation) ? (runningBuildOf(observation, name) ?? []) : [],
  );
  return hosts.flatMap((host) => {
    const build = nextOf(host);
    if (build === null || listUpgradeWarnings(confTextOf(host)).length === 0) return [];
    const isSame = ({ hasUdpu, version }: CorosyncBuild): boolean =>
      version === build.version && hasUdpu === build.hasUdpu;
    // This spares a validation for each node at every assessment.
    if (build.hasUdpu && running.length > 0 && running.every(isSame)) return [];
    const obstacle = findUpgradeObstacle(confTextOf(host), running, build);
    // Of two builds that disagree, the newer one is named.
    const isOlder = obstacle?.rule === 'encryption-differs' && !requiresEncryption(build);
    return obstacle === null || isOlder ? [] : { ...host, build, obstacle };
  });
}

const listInstalled = (hosts: Hosts): Blocked[] =>
  listBlocked(hosts, ({ name, observation }) => installedBuildOf(observation, name));

const listPending = (hosts: Hosts): Blocked[] =>
  listBlocked(hosts, ({ observation }) => valueOf(observation.pendingCorosync));

/** A Corosync that runs although its build refuses the file was started before the update. */
const hasStarted = ({ name, observation, obstacle }: Blocked): boolean =>
  !runsCorosync(observation) ||
  (obstacle.rule === 'encryption-differs' && runningBuildOf(observation, name)?.allowsUnencrypted === false);

function describe(blocked: readonly Blocked[], lead: (names: string, version: string) => string): Occurrence[] {
  const [first] = blocked;
  if (first === undefined) return [];
  const nodes = namesOf(blocked);
  const evidence = blocked.map(({ name, obstacle }) => ({
    node: name,
    text: `corosync.conf, line ${obstacle.line}: ${obstacle.message}`,
  }));
  const lacksKey = first.obstacle.rule === 'encryption-differs' && first.observation.keyDigest.state === 'absent';
  const detail = `${first.obstacle.message}${lacksKey ? ' Without an authkey, it does not start.' : ''}`;
  return [{ nodes, message: lead(listed(nodes), first.build.version), detail, evidence }];
}

function adviseOnReturn(blocked: readonly Blocked[], hosts: Hosts): Remedy {
  const names = namesOf(blocked);
  const older = namesOf(hosts).filter((name) => !names.includes(name));
  // The nodes that have quorum must not be restarted for the sake of the others.
  const quorate = hosts.filter(({ observation }) => isQuorateHost(observation));
  if (quorate.length > 0 && quorate.every(({ name }) => names.includes(name)))
    return {
      text: `The upgraded nodes have quorum. Copy /etc/corosync/authkey from ${quorate[0]?.name} to ${listed(older)}, and upgrade Corosync there too.`,
    };
  return {
    text: `Install the previous Corosync package on ${listed(names)}, and restart the cluster services there. When all nodes are online, ${lowerFirst(MOVE_FIRST)}`,
    doNot: 'Do not upgrade further nodes, and do not change corosync.conf on one node only.',
  };
}

function findLockedOut(hosts: Hosts): Occurrence[] {
  const blocked = listInstalled(hosts).filter(hasStarted);
  const remedy = adviseOnReturn(blocked, hosts);
  const hasQuorum = remedy.doNot === undefined;
  const others = namesOf(hosts).filter((name) => !namesOf(blocked).includes(name));
  return describe(blocked, (names, version) =>
    hasQuorum
      ? `${listed(others)} cannot join the cluster since the upgrade of ${names} to Corosync ${version}.`
      : `${names} cannot join the cluster since the upgrade to Corosync ${version}.`,
  ).map((found) => ({ ...found, remedy, ...(hasQuorum && { nodes: others }) }));
}

const MOVE: Remedy = { text: MOVE_FIRST, action: { kind: 'edit-conf' } };

function findAdvice(hosts: Hosts): Occurrence[] {
  const [warning] = hosts.flatMap((host) => {
    const { name, observation } = host;
    const build = installedBuildOf(observation, name);
    const isUpgraded = build !== null && requiresEncryption(build);
    // Pasted output may not tell the version.
    const major = corosyncMajorOf(observation) ?? (observation.partial === undefined ? null : 3);
    return major !== 3 || isUpgraded ? [] : listUpgradeWarnings(confTextOf(host));
  });
  if (warning === undefined || listInstalled(hosts).length + listPending(hosts).length > 0) return [];
  return [{ message: 'corosync.conf is not ready for Corosync 3.2.', detail: warning.message, remedy: MOVE }];
}

const UPGRADE = { check: 'reboot', needs: ['diskConf'], impact: 'redundancy' } as const;
const GUIDE = '[Move to encrypted knet](guides/encrypted-knet.md)';

export const UPGRADE_FAULTS: readonly Fault[] = [
  {
    ...UPGRADE,
    id: 'corosync-upgraded',
    check: 'quorum',
    severity: 'error',
    explains: ['stopped', 'node-absent', 'no-quorum', 'link-down'],
    explanation:
      'A node has got Corosync 3.2, which rejects this corosync.conf or encrypts while the other nodes do not.',
    fixSummary: `Install the previous package on that node, and restart its cluster services. Then follow ${GUIDE}, and upgrade again.`,
    find: findLockedOut,
  },
  {
    ...UPGRADE,
    id: 'corosync-installed',
    severity: 'error',
    explanation: 'Corosync 3.2 is installed, but not running yet. The node would not rejoin after a restart.',
    fixSummary: `Do not restart Corosync or reboot yet. Follow ${GUIDE}.`,
    find: (hosts) =>
      describe(
        listInstalled(hosts).filter((host) => !hasStarted(host)),
        (names, version) => `${names} would not rejoin after a reboot, because Corosync ${version} is installed.`,
      ).map((found) => ({ ...found, remedy: { ...MOVE, doNot: 'Do not restart Corosync or reboot yet.' } })),
  },
  {
    ...UPGRADE,
    id: 'corosync-pending',
    healthCheck: 'only',
    isLasting: true,
    severity: 'warning',
    explanation: 'The package lists offer Corosync 3.2, with which the node would not rejoin.',
    fixSummary: `Follow ${GUIDE} before you update. Until then, hold the corosync package.`,
    find: (hosts) =>
      describe(
        listPending(hosts),
        (names, version) => `${names} would not rejoin after the pending update to Corosync ${version}.`,
      ).map((found) => ({ ...found, remedy: { ...MOVE, doNot: 'Do not update Corosync yet.' } })),
  },
  {
    ...UPGRADE,
    id: 'corosync-not-ready',
    severity: 'info',
    impact: 'advice',
    explanation: 'Corosync 3.2 would reject this corosync.conf, or read it differently.',
    fixSummary: `Follow ${GUIDE} before the upgrade.`,
    find: findAdvice,
  },
];
