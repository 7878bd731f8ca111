/**
 * Adds hosts to a cluster that has neither pcs nor crmsh. The hosts are prepared first. Then the members load a file that
 * lists them, and keep it only when the hosts have joined.
 */
import { readScript } from '../../../../../agent/os/read-script.ts';
import { model, parse, type CorosyncConf } from '../../../../../agent/core/conf/index.ts';
import { listed } from '../../../../../agent/core/conf/named-node.ts';
import { quote, withValues } from '../../../../../agent/core/shell-word.ts';
import { MEMBERSHIP_SHELL } from '../../../node-scripts/scripts.ts';
import { backupStep } from '../../adopted/membership/backup.ts';
import type { PlanJoin } from '../../adopted/membership/operations.ts';
import { mergeInstallations, planInstallation } from '../../adopted/membership/packages.ts';
import { prepareProcedure, type HostStep } from '../../adopted/membership/procedure.ts';
import { describeOfflineNodes, planAdopted } from '../../adopted/plan.ts';
import { copyCertificatesStep } from '../../adopted/qdevice/certificates.ts';
import { OPENSSL_PACKAGE } from '../../adopted/qdevice/preparation.ts';
import { absentOf, digestOf } from '../../adopted/survey.ts';
import type { TrialHost } from '../../adopted/trial/trial-host.ts';
import { notSeen, until } from '../../adopted/wait.ts';
import { checkConfChange, planConfTrial, type ConfTrial } from './conf-trial.ts';
import { scriptStep, stopStackStep } from './host-steps.ts';
import { prepareJoinGuards, type JoinGuards } from './join-guards.ts';

/** Corosync needs up to 8 s for a membership of nine (measured). */
const SEEN_MS = 45_000;
const COPY_MS = 60_000;
const START_MS = 200_000;
const DEFAULT_KEY = '/etc/corosync/authkey';
const QDEVICE_CLIENT = { program: 'corosync-qdevice', package: 'corosync-qdevice' };

export const planOwnJoin: PlanJoin = async (fleet, clusterId, hosts, chosen) => {
  const guards = await prepareJoinGuards(fleet, clusterId, hosts, null, chosen);
  const { after, nodes, steps, survey } = guards;
  const [member] = survey.nodes;
  if (member === undefined) throw new Error('No member is responding.');
  const conf = model(parse(after));
  const needed = conf.quorum.device === null ? [] : nodes;
  const packages = mergeInstallations(
    await Promise.all(needed.map(({ host }) => planInstallation(host, [QDEVICE_CLIENT, OPENSSL_PACKAGE]))),
  );
  const wanted = {
    text: after,
    baseDigest: digestOf(survey.present),
    editedMs: null,
    joining: nodes.map(({ nodeId }) => nodeId),
  };
  const planned = planAdopted(survey, wanted, [], digestOf);
  const isRefused = guards.checks.some(({ state }) => state === 'fail');
  const text = planned.ok ? planned.value.text : after;
  const trial = planConfTrial(member.name, async () => {
    if (!planned.ok) throw new Error(planned.error);
    return { survey, plan: planned.value, quorumComesLater: guards.pausesQuorum };
  });
  const procedure = prepareProcedure({
    tool: null,
    checks: [...guards.checks, ...packages.checks, ...(isRefused ? [] : await checkConfChange(survey, planned))],
    confirmations: packages.confirmations,
    losses: [
      ...guards.losses,
      ...absentOf(survey).map(
        ({ name }) =>
          `${name} is offline and keeps its old corosync.conf. Copy the new file to that node before Corosync starts there.`,
      ),
      ...describeOfflineNodes(survey, text),
    ],
    tolerance: guards.tolerance,
    health: guards.health,
    steps: [
      ...packages.steps,
      ...steps.clear,
      ...nodes.flatMap(({ host }) => copyFilesSteps(member.host, host, conf, () => text)),
      ...steps.authkey,
      ...steps.hold,
      trial.install,
      ...planStart(guards, conf, trial),
      ...steps.boot.map((step) => withTimer(step, trial, START_MS)),
      trial.confirm,
      ...steps.release.filter(({ commits }) => commits !== true),
    ],
  });
  return { ...procedure, places: guards.places, apart: null };
};

/** The rollback timers of the members must outlast the step. */
const withTimer = (step: HostStep, trial: ConfTrial, timeoutMs: number): HostStep => ({
  ...step,
  commits: false,
  async run(context) {
    await trial.extend(timeoutMs / 1000 + 30);
    await step.run(context);
  },
});

/** Pacemaker starts only when the node is a member. Alone it would elect itself, and write a CIB of its own. */
function planStart(guards: JoinGuards, { quorum }: CorosyncConf, trial: ConfTrial): HostStep[] {
  const { nodes, startTimeoutMs, steps, survey, withPacemaker } = guards;
  const units = ['corosync', ...(quorum.device === null ? [] : ['corosync-qdevice'])];
  const start = (host: TrialHost, id: string, names: readonly string[]): HostStep =>
    scriptStep(host, {
      id: `${id}-${host.name}`,
      title: `Start ${listed(names)} on ${host.name}`,
      command: `systemctl start ${names.join(' ')}`,
      script: names.map((unit) => `start_and_check ${unit} ${Math.ceil(startTimeoutMs / 1000)}`).join(' && '),
      timeoutMs: 2 * startTimeoutMs + 30_000,
    });
  const verify: HostStep = {
    id: 'verify',
    title: `Check that every member reports ${listed(nodes.map(({ name }) => name))} as online`,
    where: survey.nodes[0]?.name ?? '',
    command: 'corosync-quorumtool -l',
    async run() {
      const members = survey.nodes.filter(({ nodeId }) => !absentOf(survey).some((absent) => absent.nodeId === nodeId));
      for (const { name, nodeId } of nodes) await until(SEEN_MS, () => notSeen(members, nodeId, name));
    },
  };
  return [
    ...nodes.map(({ host, name }) => ({ ...start(host, 'start', units), undo: stopStackStep(host, `stop-${name}`) })),
    verify,
    ...withPacemaker.map(({ host }) => start(host, 'start-pacemaker', ['pacemaker'])),
    ...steps.release.filter(({ commits }) => commits === true),
  ].map((step) => withTimer(step, trial, startTimeoutMs));
}

const UNPACK_JOIN_SCRIPT = readScript('unpack-join.sh', import.meta.url);

/** The files pass through the app's memory and the host's standard input only. `readConf` is called when the step runs. */
export function copyFilesSteps(
  member: TrialHost,
  host: TrialHost,
  { quorum, totem }: CorosyncConf,
  readConf: () => string,
  more: readonly string[] = [],
): HostStep[] {
  const key = totem.keyFile ?? DEFAULT_KEY;
  const paths = [key, ...more];
  const copy: HostStep = {
    id: `copy-${host.name}`,
    title: `Copy corosync.conf and the key${more.length === 0 ? '' : 's'} to ${host.name}`,
    where: host.name,
    command: `ssh ${quote(member.name)} tar -C / -ch ${paths.map(quote).join(' ')} | tar -C / -xp`,
    async run() {
      const pack = `set --
for path in ${paths.map(quote).join(' ')}; do [ ! -e "$path" ] || set -- "$@" "\${path#/}"; done
[ $# = 0 ] || tar -C / -chf - "$@" | base64 -w 0`;
      const archive = await member.shell(pack, COPY_MS);
      const unpack = withValues(`${MEMBERSHIP_SHELL}\n${UNPACK_JOIN_SCRIPT}`, { key_file: key });
      await host.shell(unpack, COPY_MS, `${Buffer.from(readConf()).toString('base64')}\n${archive}\n`);
    },
  };
  return [
    ...(key === DEFAULT_KEY ? [] : [backupStep(host, 'key-before-join', [key])]),
    copy,
    ...(quorum.device === null ? [] : [copyCertificatesStep(member, host)]),
  ];
}
