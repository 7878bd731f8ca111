/** Plans the removal of nodes from a cluster that crmsh manages. Where crmsh cannot do it, the app's own removal takes its place. */
import { listed } from '../../../../../agent/core/conf/named-node.ts';
import { runsPacemaker } from '../../../../../agent/core/health/observation/host-state.ts';
import { allIn, readXml, valueOf } from '../../../../../agent/core/pacemaker/xml.ts';
import { quote } from '../../../../../agent/core/shell-word.ts';
import type { Fleet } from '../../../fleet/fleet.ts';
import { BACKUP_DIRECTORY, backupStep } from '../../adopted/membership/backup.ts';
import type { PlanRemoval } from '../../adopted/membership/operations.ts';
import {
  commandStep,
  prepareProcedure,
  type HostStep,
  type ProcedureParts,
} from '../../adopted/membership/procedure.ts';
import { planSshTrust } from '../../adopted/membership/ssh-trust.ts';
import { absentOf } from '../../adopted/survey.ts';
import type { TrialHost } from '../../adopted/trial/trial-host.ts';
import { CLUSTER_FILES, scriptStep, STOP_MS } from '../membership/host-steps.ts';
import { planOwnRemovalParts } from '../membership/own-removal.ts';
import { prepareRemovalGuards, type RemovalGuards } from '../membership/removal-guards.ts';
import { formatHold, queryCib } from '../membership/standby-steps.ts';
import { CRM_OPTIONS, CSYNC2_PATHS, inspectCrmHost, isAtLeast, QDEVICE_DIRECTORY, type CrmHost } from './facts.ts';
import { describeRewrites, isPair } from './join-rules.ts';
import { findRemovalProblems, isHostLine } from './removal-rules.ts';
import { describeDelayChanges, predictFenceDelays, readSettings, toCommand, type Setting } from './settings.ts';
import { chainActions, CONF, crmStep, listLoginsOf, reloadStep, restoreSettingsStep, saveFiles } from './steps.ts';

interface Removal {
  readonly guards: RemovalGuards;
  /** The first one runs the commands. */
  readonly staying: readonly [CrmHost, ...CrmHost[]];
  /** Those that are reachable and run Pacemaker. */
  readonly leaving: readonly CrmHost[];
  readonly cib: string;
  readonly settings: readonly Setting[];
}

const CHECK = { id: 'crm', title: 'crmsh can remove the node' };

/** crmsh deletes or resets these on the node, besides its CIB. */
const DELETED_PATHS = [
  ...CLUSTER_FILES,
  ...CSYNC2_PATHS,
  CRM_OPTIONS,
  QDEVICE_DIRECTORY,
  '/etc/sysconfig/sbd',
  '/etc/default/sbd',
  '/var/lib/corosync',
  '/var/lib/pacemaker/pengine',
  '/var/lib/csync2',
  '/var/lib/crmsh',
];

export const planCrmRemoval: PlanRemoval = async (fleet, clusterId, nodeIds) => {
  const guards = await prepareRemovalGuards(fleet, clusterId, nodeIds, 'crm');
  const { survey } = guards;
  const running = survey.nodes.filter(({ facts }) => runsPacemaker(facts.observation));
  const names = running.map(({ name }) => name);
  const hosts = await Promise.all(running.map(({ host }) => inspectCrmHost(host, names)));
  const leaving = hosts.filter(({ host }) => nodeIds.includes(host.nodeId));
  const remaining = hosts.filter((host) => !leaving.includes(host));
  const runner = remaining.find(({ crm }) => crm.version !== null);
  if (runner === undefined)
    return { ...prepareProcedure(await planOwnRemovalParts(fleet, guards)), removal: guards.removal };
  const others = remaining.filter((host) => host !== runner);
  const cib = await queryCib(runner.host);
  const removal = { guards, staying: [runner, ...others], leaving, cib, settings: readSettings(cib) } as const;
  const problems = findRemovalProblems({
    conf: survey.present,
    runner: runner.crm,
    others: others.map(({ crm }) => crm),
    offline: [...absentOf(survey), ...survey.nodes.filter((node) => !running.includes(node))]
      .filter(({ nodeId }) => !nodeIds.includes(nodeId))
      .map(({ name }) => name),
    leaving: guards.leaving.map(({ name, nodeId }) => ({
      name,
      nodeId,
      crm: leaving.find(({ host }) => host.nodeId === nodeId)?.crm ?? null,
    })),
  });
  const parts = problems.length === 0 ? await planWithCrm(removal) : await planWithoutCrm(fleet, removal, problems);
  const keys = `The SSH keys of root and hacluster on ${listed(guards.leaving.map(({ name }) => name))} stay authorized on the other nodes. Remove them from authorized_keys there.`;
  return { ...prepareProcedure({ ...parts, losses: [...(parts.losses ?? []), keys] }), removal: guards.removal };
};

async function planWithCrm({ cib, guards, leaving, settings, staying }: Removal): Promise<ProcedureParts> {
  const [runner, ...others] = staying;
  const from = runner.host;
  const trust = await planSshTrust(listLoginsOf(runner, [...others, ...leaving]));
  const removals = leaving.flatMap((node, index) =>
    planNodeRemoval(node, { cib, guards }, [from, ...[...others, ...leaving.slice(index + 1)].map(({ host }) => host)]),
  );
  const [saveCib, ...backups] = guards.steps.backup;
  return {
    tool: 'crm',
    checks: [...guards.checks, { ...CHECK, state: 'pass', detail: `crmsh runs on ${from.name}.` }, ...trust.checks],
    confirmations: guards.confirmations,
    losses: [
      ...guards.losses,
      `On ${listed(leaving.map(({ host }) => host.name))}, crmsh also deletes the configuration of sbd, csync2 and the QDevice client, and the scheduler's history. A backup is kept in ${BACKUP_DIRECTORY} there.`,
      ...describeRewrites(runner.crm, settings, guards.after),
    ],
    tolerance: guards.tolerance,
    health: guards.health,
    steps: [
      ...trust.steps,
      ...(saveCib === undefined ? [] : [{ ...saveCib, undo: restoreSettingsStep(from, settings) }]),
      ...backups,
      ...removals,
    ],
  };
}

/** `members`: the nodes that remain after this one has left. The first one runs crmsh. */
function planNodeRemoval(
  { crm, host }: CrmHost,
  { cib, guards }: Pick<Removal, 'cib' | 'guards'>,
  members: readonly [TrialHost, ...TrialHost[]],
): HostStep[] {
  const { name } = host;
  const label = `before-crm-remove-${name}`;
  const saved = [
    ...members.map((member) => saveFiles(member, label, [CONF, ...CSYNC2_PATHS])),
    saveFiles(host, label, DELETED_PATHS),
  ];
  const units = ['corosync', 'corosync-qdevice', 'pacemaker', 'csync2.socket', 'hawk'];
  const commands = [
    `systemctl enable ${units.filter((unit) => crm.enabledUnits.includes(unit)).join(' ')}`,
    `systemctl start ${units.filter((unit) => crm.activeUnits.includes(unit)).join(' ')}`,
  ].filter((command) => !command.endsWith(' '));
  const entry = allIn(readXml(cib, 'The CIB'), 'node').find((node) => valueOf(node, 'uname') === name);
  // The entry has the node's attributes, such as standby. The node is first recorded as down, so that it is not fenced.
  const restoreEntry = (member: TrialHost): HostStep =>
    scriptStep(member, {
      id: `entry-${name}`,
      title: `Restore the entry of ${name} in the CIB if crmsh has deleted it`,
      command: null,
      script: `limited 30 cibadmin --query --scope nodes | grep -qF ${quote(`uname="${name}"`)} ||
  { ${formatHold(name, host.nodeId, ['status'])} 2>&1 && put_in_cib nodes ${quote(String(entry))}; }`,
    });
  const start = scriptStep(host, {
    id: `start-${name}`,
    title: 'Start the cluster services again',
    command: null,
    script: `{ ${commands.join(' && ')}; } 2>&1`,
    timeoutMs: STOP_MS + guards.startDelayMs,
  });
  return [
    ...saved.map(({ backup }) => backup),
    {
      ...crmStep(members[0], {
        id: `crm-remove-${name}`,
        title: `Move the resources off ${name}, and remove it with crmsh`,
        command: `crm cluster remove -y -c ${quote(name)}`,
        timeoutS: STOP_MS / 1000,
      }),
      undo: chainActions(
        { id: `undo-crm-remove-${name}`, title: `Return ${name} to the cluster`, where: name },
        members,
        (survivors) => [
          ...saved.map(({ restore }) => restore),
          reloadStep(`undo-reload-${name}`, survivors),
          restoreEntry(survivors[0]),
          start,
        ],
      ),
    },
    { ...reloadStep(`reload-${name}`, members), commits: true },
    // Without csync2, crmsh 5.0 copies the new file to the removed node too. Every version leaves Pacemaker enabled there.
    commandStep(host, {
      id: `clear-${name}`,
      title: `Remove corosync.conf and disable Pacemaker, which crmsh leaves enabled, on ${name}`,
      command: `rm -f ${CONF} && systemctl disable pacemaker`,
    }),
  ];
}

/** Adds what crmsh would do besides the change of corosync.conf and of Pacemaker's node list. */
async function planWithoutCrm(fleet: Fleet, removal: Removal, problems: readonly string[]): Promise<ProcedureParts> {
  const { guards, settings, staying } = removal;
  const [runner] = staying;
  const own = await planOwnRemovalParts(fleet, guards);
  const changes = isAtLeast(runner.crm, 4, 5) ? predictFenceDelays(settings, isPair(guards.after)) : [];
  const adjust = commandStep(runner.host, {
    id: 'fence-delays',
    title: 'Adjust the fencing delays to the number of nodes',
    command: changes.map(toCommand).join(' && '),
  });
  const names = guards.leaving.map(({ name }) => name);
  const detail = `${problems.join(' ')} The app therefore makes the changes without crmsh.`;
  return {
    ...own,
    checks: [...(own.checks ?? []), { ...CHECK, state: 'warn', detail }],
    losses: [...(own.losses ?? []), ...describeDelayChanges(changes)],
    steps: [
      ...own.steps,
      ...(changes.length === 0 ? [] : [adjust]),
      ...staying.flatMap((node) => csync2Steps(node, names)),
    ],
  };
}

/** csync2 reports an error at every run while it lists a host that is gone. */
function csync2Steps({ crm, host }: CrmHost, names: readonly string[]): HostStep[] {
  const { lines, path } = crm.csync2;
  const removed = (lines ?? []).filter((line) => names.some((name) => isHostLine(line, name)));
  if (removed.length === 0) return [];
  const patterns = removed.map((line) => `-e ${quote(line)}`).join(' ');
  return [
    backupStep(host, 'csync2', [path]),
    commandStep(host, {
      id: `csync2-${host.name}`,
      title: `Remove ${listed(names)} from the csync2 hosts`,
      command: `kept=$(grep -vxF ${patterns} ${quote(path)}) && printf '%s\\n' "$kept" > ${quote(path)}`,
    }),
  ];
}
