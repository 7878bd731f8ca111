/** Faults of hosts on which a cluster service is not running, or cannot start. */
import { quote } from '../../shell-word.ts';
import { deviceOf } from '../../conf/index.ts';
import { listed } from '../../conf/named-node.ts';
import { describeStoreFaults, adviseOnStoreFaults, storeFixOf } from '../node/store-fault.ts';
import { listStoreFaults } from '../cluster/store-faults.ts';
import { strandedOf } from '../cluster/stranded.ts';
import { lacksAgent } from './agent.ts';
import { startCorosyncInTime } from './avert-reset.ts';
import { listProxmoxNodes } from '../cluster/live-nodes.ts';
import { findQuote, quoteLog } from '../cluster/tool-output.ts';
import { listOmittedNodes } from './partitions.ts';
import { startPveCluster, restartPveCluster } from './pmxcfs-fixes.ts';
import { PMXCFS_EFFECTS } from './pmxcfs.ts';
import { describeBoot, describeExecutor, findCauseOfBoot } from './fencing-story.ts';
import { awaitsManualStart, bootTimeOf } from '../observation/boots.ts';
import { formatEventTime } from '../past-events.ts';
import { onNodes, type Fault } from './fault.ts';
import type { Details, Evidence, Remedy } from '../finding.ts';
import {
  corosyncMajorOf,
  hasSystemd,
  quoteStop,
  runsDaemon,
  managerOfHost,
  runningKeysOf,
  isProxmox,
  hasAgent,
  usesBundledEngine,
  usesPacemaker,
} from '../observation/host-state.ts';
import { valueOf, type Observation } from '../observation/observation.ts';
import {
  findOutdatedNodes,
  hasInvalidCopy,
  describeCorrection,
  describeFirstError,
  withReason,
} from '../cluster/conf-faults.ts';
import type { Facts, HostFacts } from '../cluster/facts.ts';
import { toRemedy } from './reported-by-nodes.ts';

const INSTALL_COROSYNC: Remedy = {
  text: 'Corosync is not installed there. Install it, or remove the node from the cluster.',
};

const adviseManualStart = (units: readonly string[]): Remedy => ({
  text: '',
  byHand: 'For an automatic start at boot, enable the services on all nodes. Start them now on the affected nodes.',
  commands: [`systemctl start ${units.join(' ')}`],
});

const adviseStartAfterLog = (units: readonly string[]): Remedy => ({
  text: '',
  byHand: 'Check the log on the affected nodes, and then start the services there.',
  commands: [`journalctl -b -u ${units[0]}`, `systemctl start ${units.join(' ')}`],
});

/** Says why a service that is disabled at boot is not running on a node. Null if it has run since the boot. */
function explainManualStart(facts: Facts, { name, observation }: HostFacts, unit: string) {
  const bootMs = bootTimeOf(observation);
  if (bootMs === null || !awaitsManualStart(observation, unit)) return null;
  const fencing = findCauseOfBoot(facts, name);
  if (fencing === undefined)
    return {
      because: '',
      detail: `${unit}.service is disabled at boot.`,
      evidence: [],
    };
  return {
    because: `: the node was fenced at ${formatEventTime(fencing.atMs)}, and has booted with the service disabled`,
    detail: [...describeExecutor(fencing), describeBoot(fencing)].join(' '),
    evidence: [fencing.evidence],
  };
}

/** Advises a plain start only where nothing is known to prevent it. */
function describeStart(facts: Facts, host: HostFacts): Remedy {
  const { name, observation } = host;
  if (
    observation.software.state === 'known' &&
    observation.partial === undefined &&
    corosyncMajorOf(observation) === null &&
    valueOf(observation.units)?.['corosync'] === undefined
  )
    return INSTALL_COROSYNC;
  const outdated = findOutdatedNodes(facts);
  if (outdated?.names.includes(name) === true)
    return withReason('corosync.conf differs from the cluster’s version.', outdated.remedy);
  if (hasInvalidCopy(observation)) return withReason('corosync.conf is invalid.', describeCorrection(facts, host));
  const error = corosyncMajorOf(observation) === 3 ? describeFirstError(observation) : null;
  if (error !== null) return withReason(`corosync.conf has an error in ${error}`, describeCorrection(facts, host));
  // Corosync alone would leave the node without its resources and its QDevice vote.
  const units = [
    'corosync',
    ...(hasQDevice(observation) === true ? ['corosync-qdevice'] : []),
    ...(facts.hosts.some((other) => usesPacemaker(other.observation)) ? ['pacemaker'] : []),
  ];
  const unmask = units.flatMap((unit) => {
    const boot = valueOf(observation.units)?.[unit]?.boot ?? '';
    return boot.startsWith('masked') ? `systemctl unmask ${boot === 'masked-runtime' ? '--runtime ' : ''}${unit}` : [];
  });
  if (unmask.length === 0 && !isProxmox(observation) && awaitsManualStart(observation, 'corosync'))
    return adviseManualStart(units);
  if (!hasSystemd(observation)) {
    const commands = units.map((unit) => `service ${unit} start`);
    return { text: '', byHand: 'Start the services on the affected nodes.', commands };
  }
  if (unmask.length === 0) return adviseStartAfterLog(units);
  const commands = [...unmask, `systemctl start ${units.join(' ')}`];
  return { text: '', byHand: 'Unmask and start the services on the affected nodes.', commands };
}

/** The lines with which Corosync and pmxcfs give up. */
const LAST_WORDS = {
  corosync: [
    'corosync',
    /parser? error|failed to parse node address|appears twice|Can't read file|Could not (?:open|read) \S*authkey|Could only read|Received config version/,
  ],
  'pve-cluster': ['pmxcfs', /\[(?:main|database)\] crit: (?!memdb_open failed)/],
} as const;

/** The log of a unit that was stopped on purpose may still have an earlier failure. */
function quoteFailure(
  hosts: readonly Pick<HostFacts, 'name' | 'observation'>[],
  unit: keyof typeof LAST_WORDS,
): Pick<Details, 'quote'> {
  const [tool, pattern] = LAST_WORDS[unit];
  const [quote] = hosts
    .filter(({ observation }) => valueOf(observation.units)?.[unit]?.state === 'failed')
    .flatMap((host) => findQuote(host, unit, tool, pattern) ?? []);
  return quote === undefined ? {} : { quote };
}

const seenOn = (hosts: readonly HostFacts[], daemon: string, text: string): Evidence[] =>
  hosts.map(({ name, observation }) => ({ node: name, text: quoteStop(observation, daemon) ?? text }));

const hasQDevice = ({ diskConf }: Observation): boolean | null =>
  diskConf.state === 'known' ? deviceOf(diskConf.value) !== null : null;

const OUTAGE = { severity: 'error', impact: 'redundancy', fix: 'repair' } as const;

export const SERVICE_FAULTS: readonly Fault[] = [
  {
    ...OUTAGE,
    id: 'stranded',
    check: 'quorum',
    needs: ['diskConf'],
    explains: ['stopped', 'node-absent'],
    explanation: 'A node has missed a change of corosync.conf, and its Corosync exits when it meets the others.',
    fixSummary:
      "Use *Repair*. On Proxmox VE, do not just copy the file, because the node's outdated `/etc/pve` could then replace the cluster's.",
    find: (hosts) =>
      strandedOf(hosts).map(({ node: { name }, source, version, hasMoved, clusterVersion }) => {
        const loaded = runningKeysOf(source.observation).get('totem.config_version');
        // A reload fails where an address has changed. A restart of this node alone then does not bring it back.
        const canRejoin = !hasMoved || loaded === undefined || Number(loaded) >= clusterVersion;
        const isShared = isProxmox(source.observation);
        return {
          message: `${name} cannot rejoin the cluster: it has version ${version} of corosync.conf, and the cluster has version ${clusterVersion}.`,
          nodes: [name],
          evidence: [
            { node: name, text: `/etc/corosync/corosync.conf has config_version ${version}.` },
            {
              node: source.name,
              text: `The node has quorum, and /etc/${isShared ? 'pve' : 'corosync'}/corosync.conf has config_version ${clusterVersion}.`,
            },
          ],
          // Proxmox VE keeps the config.db with the most changes, which may be that of this node. The repair compares them first.
          remedy: !isShared
            ? {
                text: `Corosync exits on ${name} whenever it meets the other nodes.`,
                byHand: `Copy /etc/corosync/corosync.conf from ${source.name} to ${name}, and then start or restart the cluster services there.`,
              }
            : {
                text: canRejoin ? '' : `Corosync on ${source.name} still uses the old address of ${name}.`,
                doNot: "Do not just copy the file: the node's /etc/pve could then replace the cluster's.",
              },
        };
      }),
  },
  {
    ...OUTAGE,
    id: 'stopped',
    check: 'quorum',
    needs: [],
    during: ['restart'],
    explains: ['node-failed', 'node-absent'],
    explanation: 'Corosync is not running on a node.',
    fixSummary:
      '*Repair* corrects what keeps Corosync from starting, and starts it. On the node, `journalctl -b -u corosync` shows why it stopped. While quorum is forced, [protect the data first](guides/lost-quorum.md#bring-the-other-nodes-back).',
    find(hosts, facts) {
      // Our agent knows why its engine is down, and faults/agent.ts reports an agent that cannot tell.
      const stopped = hosts.filter(
        ({ observation: host }) =>
          runsDaemon(host, 'corosync') === false && !hasAgent(host) && !lacksAgent(host, facts),
      );
      // A stranded node needs more than a start, so it is kept apart from the others.
      const stranded = stopped.length === 0 ? [] : strandedOf(hosts).map(({ node }) => node);
      const urgent = stopped.length === 0 ? null : startCorosyncInTime(facts);
      const adviseOn = (host: HostFacts): Remedy | null => {
        if (urgent?.names.includes(host.name) === true) return urgent.remedy;
        return stranded.includes(host) ? null : describeStart(facts, host);
      };
      const advised = stopped.map((host) => ({
        ...host,
        remedy: adviseOn(host),
        // On Proxmox VE, pve-cluster starts Corosync.
        reason: isProxmox(host.observation) ? null : explainManualStart(facts, host, 'corosync'),
      }));
      return [...Map.groupBy(advised, ({ reason, remedy }) => JSON.stringify([reason, remedy])).values()].flatMap(
        (some) =>
          onNodes(some, (names) => ({
            message: `Corosync is not running on ${names}${some[0]?.reason?.because ?? ''}.`,
            ...(some[0]?.reason && { detail: some[0].reason.detail }),
            evidence: [
              ...(some[0]?.reason?.evidence ?? []),
              ...seenOn(some, 'corosync', 'No corosync process was found.'),
              ...some.flatMap((host) => quoteLog(host, 'corosync')),
            ],
            ...quoteFailure(some, 'corosync'),
            remedy: some[0]?.remedy ?? null,
            ...(some[0]?.remedy === INSTALL_COROSYNC && { fix: 'remedy' }),
          })),
      );
    },
  },
  {
    ...OUTAGE,
    id: 'pacemaker-stopped',
    healthCheck: 'too',
    check: 'recovery',
    needs: [],
    during: ['restart'],
    explains: ['ha-stopped'],
    explanation:
      'Corosync is running on a node, but Pacemaker is not. The others list it as pending, and do not recover its resources.',
    fixSummary: 'Check `journalctl -b -u pacemaker` on that node. *Repair* starts Pacemaker.',
    find(hosts, facts) {
      const { cluster } = facts;
      const omitted = listOmittedNodes(facts);
      if (!hosts.some(({ observation }) => !isProxmox(observation) && usesPacemaker(observation))) return [];
      const nodeOf = ({ nodeId }: HostFacts) => cluster.nodes.find((node) => node.nodeId === nodeId);
      const stopped = hosts
        .filter((host) => nodeOf(host) !== undefined && nodeOf(host)?.isChanging !== true)
        .filter(
          ({ observation: host }) =>
            managerOfHost(host) === 'pacemaker' &&
            runsDaemon(host, 'corosync') !== false &&
            runsDaemon(host, 'pacemakerd') === false,
        );
      const [only, ...others] = stopped;
      const reason = only === undefined || others.length > 0 ? null : explainManualStart(facts, only, 'pacemaker');
      const isManual = stopped.every(({ observation }) => awaitsManualStart(observation, 'pacemaker'));
      return onNodes(stopped, (names) => ({
        message: `Pacemaker is not running on ${names}${reason?.because ?? ''}.`,
        detail: `${reason?.detail ?? ''} Resources cannot run there, and failover may be blocked.`.trim(),
        severity: stopped.every((host) => nodeOf(host)?.inStandby === true) ? 'warning' : 'error',
        evidence: [
          ...seenOn(stopped, 'pacemakerd', 'corosync is running, but pacemakerd is not.'),
          ...stopped.flatMap((host) => quoteLog(host, 'pacemaker')),
        ],
        remedy:
          omitted.length > 0
            ? {
                text: 'Correct the nodelist first.',
                doNot: `Do not start Pacemaker yet: the running nodelist lacks ${listed(omitted)}, which Pacemaker may then fence.`,
              }
            : isManual
              ? adviseManualStart(['pacemaker'])
              : adviseStartAfterLog(['pacemaker']),
      }));
    },
  },
  {
    ...OUTAGE,
    id: 'no-tree',
    check: 'configuration',
    needs: ['pmxcfs'],
    during: ['restart'],
    explains: PMXCFS_EFFECTS,
    explanation: 'pve-cluster is not running on a node, so it has no /etc/pve.',
    fixSummary: '*Repair* starts `pve-cluster`. If it does not start, `journalctl -b -u pve-cluster` shows why.',
    precedesRepair: true,
    find: (_hosts, { nodes }) => [
      ...listProxmoxNodes({ nodes })
        .filter(({ observation }) => observation.pmxcfs.state === 'absent')
        .map(({ name, observation, state }) => ({
          message: `/etc/pve is not mounted on ${name}: pve-cluster is not running.`,
          detail: 'No guest can be started or changed there.',
          nodes: [name],
          evidence: [
            { node: name, text: quoteStop(observation, 'pmxcfs') ?? 'No running pmxcfs serves /etc/pve.' },
            ...quoteLog({ name, observation }, 'pve-cluster'),
          ],
          ...quoteFailure([{ name, observation }], 'pve-cluster'),
          remedy: startPveCluster({ nodes }, { name, observation, state }),
        })),
      // Root's authorized_keys is a link into /etc/pve, so the app is often locked out of such a node.
      ...nodes
        .filter(({ faults, host, storeFault }) => host?.isLive !== true && faults[0]?.part === 'files' && !storeFault)
        .map(({ name }) => ({
          message: `pve-cluster is not running on ${name}, or has not joined the cluster.`,
          nodes: [name],
          evidence: [{ node: name, text: '/etc/pve/.members on the other nodes lists it with "online": 0.' }],
          remedy: restartPveCluster(
            { nodes },
            [name],
            'If it does not start, "journalctl -b -u pve-cluster" tells why.',
          ),
        })),
    ],
  },
  {
    ...OUTAGE,
    id: 'store-failed',
    during: ['host'],
    check: 'configuration',
    needs: ['agent'],
    explanation: 'A node is online, but cannot store changes to /etc/pve.',
    fixSummary:
      'Follow the finding, which names the reason. If the disk is full, free some space, and the node resumes by itself.',
    fix: 'remedy',
    find: (_hosts, { cluster, hosts }) =>
      listStoreFaults(cluster.nodes)
        // A node that reports the fault itself has a finding of its own.
        .filter(({ nodeId }) => !hosts.some((host) => host.nodeId === nodeId && host.findings[0]?.part === 'files'))
        .map((fault) => {
          const fix = storeFixOf(fault);
          const remedy = fix === undefined ? adviseOnStoreFaults([fault]) : toRemedy(fix, fault.name);
          return { message: describeStoreFaults([fault]), nodes: [fault.name], remedy };
        }),
  },
  {
    id: 'qdevice-leftover',
    check: 'quorum',
    needs: ['diskConf', 'units'],
    severity: 'warning',
    impact: 'advice',
    during: ['membership'],
    explanation:
      'A QDevice was only partly removed: its client is still set up on a node, but corosync.conf no longer has a QDevice.',
    fixSummary: '*Repair* disables the client and deletes its certificates.',
    fix: 'repair',
    find(hosts) {
      // Outside Proxmox VE the package is often installed with the others, and its service fails at every boot.
      const hasCertificates = hosts.some(({ observation }) =>
        valueOf(observation.software)?.toolSigns.includes('qdevice-certificates'),
      );
      const left = hosts.filter(({ observation: host }) => {
        const { boot, state } = valueOf(host.units)?.['corosync-qdevice'] ?? {};
        const isLeft = state === 'failed' ? hasCertificates || isProxmox(host) : hasCertificates && boot === 'enabled';
        return isLeft && hasQDevice(host) === false && !hasAgent(host);
      });
      return onNodes(left, (names) => ({
        message: `corosync-qdevice.service is still set up on ${names}, but corosync.conf has no QDevice.`,
        remedy: {
          text: 'A QDevice was only half removed, or never set up.',
          byHand: 'Delete /etc/corosync/qdevice/net/nssdb on all nodes, and disable the service on the affected nodes.',
          commands: ['systemctl disable corosync-qdevice', 'systemctl reset-failed corosync-qdevice'],
        },
      }));
    },
  },
  {
    ...OUTAGE,
    id: 'masked',
    check: 'reboot',
    needs: ['units'],
    severity: 'warning',
    during: ['membership'],
    explanation: 'A cluster service is masked. It keeps running, but systemd cannot start it again.',
    fixSummary: '*Repair* unmasks the service.',
    find: (hosts) =>
      Object.entries({
        corosync: (host: Observation) => !usesBundledEngine(host),
        'ringmaster-pmxcfs': hasAgent,
        'corosync-qdevice': hasQDevice,
        pacemaker: usesPacemaker,
        'pve-cluster': isProxmox,
      }).flatMap(([unit, isNeeded]) =>
        onNodes(
          hosts.filter(
            ({ observation }) => valueOf(observation.units)?.[unit]?.boot.startsWith('masked') && isNeeded(observation),
          ),
          (names) => ({
            message: `${unit}.service is masked on ${names}, so systemd cannot start it.`,
            remedy: {
              text: '',
              byHand: `Unmask the service on ${names}.`,
              commands: [`systemctl unmask ${quote(unit)}`, `systemctl unmask --runtime ${quote(unit)}`],
            },
          }),
        ),
      ),
  },
];
