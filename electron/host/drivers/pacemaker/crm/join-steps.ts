/** The steps that add one host with `crm cluster join`, and their rollback. */
import { model, parse } from '../../../../../agent/core/conf/index.ts';
import { quote } from '../../../../../agent/core/shell-word.ts';
import { commandStep, type HostAction, type HostStep } from '../../adopted/membership/procedure.ts';
import type { TrialHost } from '../../adopted/trial/trial-host.ts';
import { scriptStep, stopStackStep } from '../membership/host-steps.ts';
import { formatHold, holdStep } from '../membership/standby-steps.ts';
import { CRM_LOCK, CRM_OPTIONS, CSYNC2_PATHS, QDEVICE_DIRECTORY, SYNCED_PATHS, usesCsync2 } from './facts.ts';
import type { CrmFacts, CrmHost } from './facts.ts';
import { findCertificateSource } from './join-rules.ts';
import { chainActions, CONF, crmStep, reloadStep, saveFiles } from './steps.ts';

interface HostJoin {
  readonly joining: CrmHost;
  readonly seed: CrmHost;
  /** The other nodes at this point, which include the hosts that have joined just before. */
  readonly others: readonly CrmHost[];
  /** corosync.conf before the first host joins. */
  readonly conf: string;
  readonly command: string;
  readonly startTimeoutMs: number;
}

/** crmsh waits up to 120 s for its lock, and runs some hundred commands over SSH. */
const JOIN_S = 480;
const OTHER_UNITS = ['csync2.socket', 'hawk', 'sbd'];
const ROOT_SSH_FILES = ['/root/.ssh/authorized_keys', '/root/.ssh/known_hosts'];

/** The user does not exist until Pacemaker is installed. */
const sshDirectoryOf = ({ hacluster }: CrmFacts): string => `${hacluster.home || '/var/lib/pacemaker'}/.ssh`;

/**
 * The node must not be in the CIB yet: crmsh would take it for a member, and copy its authorized_keys to all nodes.
 * The step that lifts the ban puts the node into standby first if it cannot be fenced.
 */
export const banStep = (member: TrialHost, host: TrialHost): HostStep => ({
  ...holdStep([member], host),
  ...commandStep(member, {
    id: `hold-${host.name}`,
    title: `Keep all resources off ${host.name} with a temporary constraint`,
    command: formatHold(host.name, host.nodeId, ['constraints']),
  }),
});

/** A password of "linux" and a login shell would let anybody in who reaches sshd or Hawk, and hacluster may change the CIB. */
function prepareUserStep({ crm, host }: CrmHost): HostStep {
  const { hasPassword, shell } = crm.hacluster;
  const setPassword = 'echo "hacluster:$(head -c 30 /dev/urandom | base64)" | chpasswd';
  // The home directory belongs to root until Pacemaker has started once.
  const createDirectory = 'install -d -m 700 -o hacluster -g haclient ~hacluster/.ssh';
  const restoreUnits = OTHER_UNITS.flatMap((unit) => {
    const isEnabled = crm.enabledUnits.includes(unit);
    // sbd refuses a manual start or stop. It follows Corosync.
    const run = unit === 'sbd' ? [] : [`systemctl ${crm.activeUnits.includes(unit) ? 'start' : 'stop'} ${unit}`];
    const commands = [`systemctl --quiet ${isEnabled ? 'enable' : 'disable'} ${unit}`, ...run];
    return `{ ! systemctl cat ${unit} >/dev/null 2>&1 || { ${commands.join(' && ')}; }; }`;
  });
  const restoreUser = `usermod -s ${quote(shell || '/usr/sbin/nologin')}${hasPassword ? '' : " -p '!'"} hacluster`;
  return {
    ...commandStep(host, {
      id: `hacluster-${host.name}`,
      title: hasPassword
        ? 'Create the SSH directory of hacluster'
        : 'Give hacluster a random password and an SSH directory',
      command: hasPassword ? createDirectory : `${setPassword} && ${createDirectory}`,
    }),
    undo: scriptStep(host, {
      id: `undo-hacluster-${host.name}`,
      title: 'Undo the changes that crmsh made to the hacluster account and the services',
      command: restoreUser,
      script: [restoreUser, ...restoreUnits].join(' &&\n'),
    }),
  };
}

/** crmsh uses certificates that are left from an earlier cluster instead of fetching the present ones. */
function certificateSteps({ conf, joining: { host }, seed }: HostJoin): HostStep[] {
  const source = findCertificateSource(conf);
  if (source === null) return [];
  const clear = `rm -rf ${QDEVICE_DIRECTORY} && mkdir -p ${QDEVICE_DIRECTORY}`;
  const fetch = `ssh -o BatchMode=yes ${quote(`root@${seed.host.name}`)} tar -cf - -C ${QDEVICE_DIRECTORY} nssdb`;
  const step =
    source === 'crm'
      ? { title: 'Remove old QDevice certificates', command: clear }
      : {
          title: 'Copy the QDevice certificates',
          command: `${clear} && ${fetch} | tar -xpf - -C ${QDEVICE_DIRECTORY}`,
        };
  return [commandStep(host, { id: `certificates-${host.name}`, ...step })];
}

/** crmsh 5 reloads the node list before it sets two_node. The only member would lose quorum, and stop all its resources. */
function twoNodeSteps({ conf, others, seed }: HostJoin): HostStep[] {
  if (others.length > 0 || model(parse(conf)).quorum.device !== null) return [];
  const title = 'Set two_node, so that the cluster keeps quorum during the join';
  return [crmStep(seed.host, { id: 'two-node', title, command: 'crm corosync set quorum.two_node 1', timeoutS: 60 })];
}

export function planHostJoin(join: HostJoin): HostStep[] {
  const { command, joining, others, seed, startTimeoutMs } = join;
  const { host } = joining;
  const { name } = host;
  const label = `before-crm-join-${name}`;
  const shared = [...ROOT_SSH_FILES, CRM_OPTIONS, ...CSYNC2_PATHS];
  const own = saveFiles(host, label, [...shared, sshDirectoryOf(joining.crm), ...SYNCED_PATHS, QDEVICE_DIRECTORY]);
  const onMembers = [seed, ...others].map((member) =>
    saveFiles(member.host, label, [
      CONF,
      ...shared,
      `${sshDirectoryOf(member.crm)}/authorized_keys`,
      ...(usesCsync2(seed.crm) ? SYNCED_PATHS : []),
    ]),
  );
  const members: [TrialHost, ...TrialHost[]] = [seed.host, ...others.map((member) => member.host)];
  // A running node that vanishes from the node list looks lost. Pacemaker would block until it is fenced.
  const waitUntilLeft = (member: TrialHost): HostAction =>
    scriptStep(member, {
      id: `left-${name}`,
      title: `Wait until ${name} has left`,
      command: null,
      script: `wait_until_left ${quote(name)} && rm -rf ${CRM_LOCK}`,
    });
  const restoreMembers: HostAction = chainActions(
    {
      id: `undo-members-${name}`,
      title: 'Restore the saved files on the existing cluster nodes and reload corosync.conf',
      where: seed.host.name,
    },
    members,
    (survivors) => [
      waitUntilLeft(survivors[0]),
      ...onMembers.map(({ restore }) => restore),
      reloadStep(`undo-reload-${name}`, survivors),
    ],
  );
  const timeoutS = JOIN_S + Math.ceil(startTimeoutMs / 1000);
  return [
    { ...own.backup, undo: own.restore },
    prepareUserStep(joining),
    ...certificateSteps(join),
    ...onMembers.map(({ backup }, index) => (index === others.length ? { ...backup, undo: restoreMembers } : backup)),
    ...twoNodeSteps(join),
    {
      ...crmStep(host, { id: `crm-join-${name}`, title: `Join ${name} with crmsh`, command, timeoutS }),
      undo: stopStackStep(host, `undo-crm-join-${name}`),
    },
    reloadStep(`reload-${name}`, [...members, host]),
  ];
}
