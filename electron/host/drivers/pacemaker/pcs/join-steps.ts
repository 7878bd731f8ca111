/** The steps of a join with pcs, in order. */
import { deviceOf, model, parse } from '../../../../../agent/core/conf/index.ts';
import { predictJoin } from '../../../../../agent/core/conf/predicted-conf.ts';
import { runsCorosync } from '../../../../../agent/core/health/observation/host-state.ts';
import { valueOf } from '../../../../../agent/core/health/observation/observation.ts';
import { messageOf } from '../../../../../agent/core/result.ts';
import { quote, quoteAll } from '../../../../../agent/core/shell-word.ts';
import { SBD_FILES } from '../../../../../agent/core/pacemaker/fencing/sbd.ts';
import { backupStep, backupWithUndo } from '../../adopted/membership/backup.ts';
import { commandStep, type HostAction, type HostStep } from '../../adopted/membership/procedure.ts';
import type { NewNode } from '../../adopted/new-node.ts';
import { voteStep } from '../../adopted/qdevice/clients.ts';
import { notSeen, until } from '../../adopted/wait.ts';
import { stopStackStep } from '../membership/host-steps.ts';
import type { JoinGuards } from '../membership/join-guards.ts';
import { copyFilesSteps } from '../membership/own-join.ts';
import type { PcsHost } from './facts.ts';
import { commandOnEach, CONF_FILE, PCS_MS, readConf, restoreConf, withAdvice } from './steps.ts';
import type { Trust } from './trust.ts';

interface JoiningHost extends PcsHost {
  readonly node: NewNode;
}

interface Join {
  readonly guards: JoinGuards;
  readonly members: readonly [PcsHost, ...PcsHost[]];
  readonly joining: readonly JoiningHost[];
  readonly trust: Trust;
  /** Further options for `pcs cluster node add`. */
  readonly flags: readonly string[];
  /** False with a QDevice server that has no pcsd. The app then does the work of `pcs cluster node add`. */
  readonly canPcsAdd: boolean;
}

/** The pcsd of every node adopts the copy with the highest version, so old ones could replace those of the cluster. */
const SYNCED_FILES = ['/var/lib/pcsd/known-hosts', '/var/lib/pcsd/pcs_settings.conf'];
const ACCEPTED_TOKENS = '/var/lib/pcsd/pcs_users.conf';

const SEEN_MS = 45_000;

export function listJoinSteps(join: Join): HostStep[] {
  const { guards, joining, members, trust } = join;
  const { boot, clear, hold, release } = guards.steps;
  const hosts = joining.map(({ host }) => host);
  const replaced = [...SYNCED_FILES, ACCEPTED_TOKENS, ...(guards.usesSbd ? SBD_FILES : [])];
  return [
    ...hosts.map((host) => backupWithUndo(host, 'pcsd-before-join', replaced)),
    ...trust.steps,
    backupStep(members[0].host, 'before-join', [CONF_FILE]),
    ...clear,
    commandOnEach(hosts, {
      id: 'clear-pcsd',
      title: 'Remove the pcsd settings of earlier clusters',
      command: `rm -f ${SYNCED_FILES.join(' ')}`,
    }),
    ...trust.stepsOnJoining,
    ...hold,
    ...(join.canPcsAdd ? [] : guards.steps.authkey),
    // One at a time, because each node that is listed and has not started raises the quorum.
    ...joining.flatMap((host, index) => [
      ...(join.canPcsAdd ? [] : copyFiles(join, host, joining.slice(0, index + 1))),
      addNode(join, host, joining.slice(0, index)),
      ...startCorosync(join, host),
    ]),
    // Pacemaker starts only now, so it never runs on a host that is cut off from the members.
    commandOnEach(hosts, {
      id: 'start-pacemaker',
      title: 'Start Pacemaker',
      command: 'pcs cluster start',
      timeoutMs: guards.startTimeoutMs + PCS_MS,
    }),
    ...boot,
    ...release,
  ];
}

function predictConf({ survey }: JoinGuards, added: readonly JoiningHost[]): string {
  const nodes = added.map(({ node }) => node);
  const text = predictJoin(survey.present, nodes);
  if (!text.ok) throw new Error(text.error);
  return text.value;
}

/** `added`: the hosts that have joined by then, with this one. */
function copyFiles(
  { guards, members: [leader] }: Join,
  { host, name }: JoiningHost,
  added: readonly JoiningHost[],
): HostStep[] {
  const more = [...SYNCED_FILES, ...(guards.usesSbd ? SBD_FILES : [])];
  const conf = model(parse(guards.survey.present));
  // pcs writes the name of each node into its own file.
  const rename = `s/^\\(SBD_OPTS=.*-n \\)[^ "']*/\\1${name}/`;
  const command = `for file in ${SBD_FILES.join(' ')}; do [ ! -e "$file" ] || sed -i ${quote(rename)} "$file"; done && systemctl enable sbd`;
  return [
    ...copyFilesSteps(leader.host, host, conf, () => predictConf(guards, added), more),
    ...(guards.usesSbd ? [commandStep(host, { id: `sbd-${name}`, title: 'Enable sbd', command })] : []),
  ];
}

/** `earlier`: the hosts that this procedure has added before. */
function addNode(
  { canPcsAdd, flags, guards, members }: Join,
  joining: JoiningHost,
  earlier: readonly JoiningHost[],
): HostStep {
  const [leader] = members;
  const { host, name, node } = joining;
  const { devices, watchdog } = leader.facts.sbd;
  const sbd = [...(watchdog === null ? [] : [`watchdog=${watchdog}`]), ...devices.map((device) => `device=${device}`)];
  const addresses = node.addresses.toSorted((a, b) => a.link - b.link).map(({ address }) => `addr=${address}`);
  const add = commandStep(leader.host, {
    id: `add-${name}`,
    title: `Add ${name} to the cluster`,
    command: `pcs cluster node add ${quoteAll([name, ...addresses, ...(guards.usesSbd ? sbd : []), ...flags])}`,
    timeoutMs: PCS_MS,
  });
  const hosts = [...members, ...earlier].map((member) => member.host);
  let before = guards.survey.present;
  const undo: HostAction = {
    id: `undo-add-${name}`,
    title: `Stop ${name}, and restore corosync.conf on the other nodes`,
    where: leader.name,
    command: null,
    async run(context) {
      // The members must get their quorum back even when the host has become unreachable.
      await stopStackStep(host, '')
        .run(context)
        .catch((error: unknown) => context.log(`${name} could not be stopped: ${messageOf(error)}`));
      await restoreConf(hosts, before);
      if (guards.usesSbd && valueOf(node.facts?.observation.sbd)?.isEnabled !== true)
        await host.shell('systemctl disable sbd 2>&1', 60_000);
    },
  };
  return {
    ...add,
    ...(!canPcsAdd && { command: 'editor corosync.conf && pcs cluster sync && pcs cluster reload corosync' }),
    undo,
    async run(context) {
      if (earlier.length > 0) before = await readConf(hosts);
      await (canPcsAdd ? add.run(context) : restoreConf(hosts, predictConf(guards, [...earlier, joining])));
    },
  };
}

function startCorosync({ guards: { startTimeoutMs, survey } }: Join, { host, name, node }: JoiningHost): HostStep[] {
  const start = (unit: string, title: string): HostAction =>
    withAdvice(
      commandStep(host, {
        id: `start-${unit}-${name}`,
        title,
        command: `systemctl start ${unit}`,
        timeoutMs: startTimeoutMs,
      }),
      `See "journalctl -u ${unit}" on ${name}.`,
    );
  const running = survey.nodes.filter(({ facts }) => runsCorosync(facts.observation));
  const seen: HostAction = {
    id: `seen-${name}`,
    title: `Wait until ${name} is visible to every member`,
    where: running[0]?.name ?? '',
    command: 'corosync-quorumtool -l',
    run: () => until(SEEN_MS, () => notSeen(running, node.nodeId, name)),
  };
  return [
    start('corosync', 'Start Corosync'),
    withAdvice(seen, `Check that the firewalls allow Corosync's UDP ports between ${name} and the members.`),
    // A host that is cut off would compete with the members for the vote, so its client starts only now.
    ...(deviceOf(survey.present) === null
      ? []
      : [
          start('corosync-qdevice', 'Start the QDevice client'),
          { ...voteStep([host]), id: `vote-${name}`, title: 'Wait for the QDevice vote', commits: false },
        ]),
  ];
}
