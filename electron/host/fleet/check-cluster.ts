/** The check-up as the app makes it: through the connection that it has to each member, with or without our agent. */
import { randomBytes } from 'node:crypto';
import { checkUp, listNews, type ExaminedNode } from '../../../agent/core/health/full-check/checkup.ts';
import { hasAgent, hasHungMount } from '../../../agent/core/health/observation/host-state.ts';
import { valueOf } from '../../../agent/core/health/observation/observation.ts';
import { askScript, readSections, textOf, type Question } from '../../../agent/core/tool-output/sections.ts';
import { askNode, CLOCK_ROUNDS, ClockBounds, type OpenScript } from '../../../agent/os/ask-node.ts';
import { questionsFor, QUESTION_S, type NodeAnswers } from '../../../agent/core/read-host/full-check/questions.ts';
import { withOnDemandFacts } from '../../../agent/core/read-host/full-check/read-answers.ts';
import { pickQuestions } from '../../../agent/core/read-host/observation/questions.ts';
import { readObservation } from '../../../agent/core/read-host/observation/read-observation.ts';
import { withAgentFacts } from '../../../agent/core/health/observation/from-agent.ts';
import { until, withinOr } from '../../../agent/os/wait.ts';
import { err, messageOf, ok, type Result } from '../../../agent/core/result.ts';
import { sanitized } from '../agent/received.ts';
import type { ClusterCheckup, ClusterMember, ClusterView } from '../api.ts';
import type { SshConnection } from '../ssh/connection.ts';
import type { CheckupOptions } from './checkups.ts';
import type { Fleet } from './fleet.ts';
import type { RemoteHost } from './remote-host.ts';

/** A host whose Corosync hangs takes longer to inspect; then its last facts count. Milliseconds. */
const INSPECT_MS = 10_000;
const MEASURE_MS = 45_000;

/** The app does not watch a simulated host, whose shell can answer only these questions of the observation. */
const OF_SIMULATED = pickQuestions('now', 'installation', 'conf', 'key', 'addresses', 'tree-conf');

export async function checkCluster(
  fleet: Fleet,
  clusterId: string,
  { ignoresOperation, isFresh = false, measuresAll }: CheckupOptions = {},
): Promise<ClusterCheckup> {
  const measured = measuresAll ? measureAll(fleet, clusterId, isFresh) : Promise.resolve();
  // The agent's report or the first reading is enough to choose the questions, which run beside the other measurements.
  // On Proxmox VE they wait: on a busy node, one of both would take the reads of the other for a hang of /etc/pve.
  const isReady = (host: RemoteHost): boolean => host.reachable || (host.adoptedLive && !host.filesOverSsh);
  const isReported = ({ hostId }: ClusterMember): boolean => hostId === null || isReady(fleet.host(hostId));
  if (!isFresh || !fleet.cluster(clusterId).members.every(isReported)) await measured;
  const before = fleet.cluster(clusterId);
  const asked = await Promise.all(
    before.members.map(async (member) => {
      const examined = await examine(fleet, before, member, isFresh ? measured : null);
      return examined.ok ? examined.value : { name: member.name, reason: examined.error };
    }),
  );
  await measured;
  const checkup = checkUp({ ...fleet.observed(clusterId), ...(ignoresOperation && { operation: null }) }, asked);
  // A fault that has ended during the check must not stay until the next one.
  const live = [before, fleet.cluster(clusterId)].flatMap(({ findings, members }) => [
    ...members.flatMap((member) => member.findings ?? []),
    ...findings,
  ]);
  return sanitized({ ...checkup, news: listNews(checkup, live), atMs: Date.now() });
}

/** A host that does not finish in time keeps its former measurements, whose age the checks show. */
async function measureAll(fleet: Fleet, clusterId: string, isFresh: boolean): Promise<void> {
  const { members } = fleet.cluster(clusterId);
  const hosts = members.flatMap(({ hostId }) => (hostId === null ? [] : fleet.host(hostId)));
  const watchers = hosts.flatMap(({ watcher }) => watcher ?? []);
  // The login test takes its list of fence devices from the host's last inspection, so inspect the host again first.
  const measurements = watchers.flatMap((watcher) =>
    isFresh
      ? [watcher.inspectRest(), watcher.testFenceDevices('untested')]
      : watcher.inspectAll(true).then(() => watcher.testFenceDevices('all')),
  );
  await withinOr(Promise.allSettled(measurements), MEASURE_MS, []);
  if (isFresh) await until(() => !hosts.some((host) => host.awaitsReading()), INSPECT_MS, 25);
}

/** `firstReading`: the host has just been connected, and this resolves when its observation is complete. */
async function examine(
  fleet: Fleet,
  { engine, facts, islands, members }: ClusterView,
  node: ClusterMember,
  firstReading: Promise<void> | null,
): Promise<Result<ExaminedNode, string>> {
  if (node.hostId === null)
    return err(facts.isPartial ? 'the files have nothing from it' : 'it is not in the list of hosts');
  const host = fleet.host(node.hostId);
  const { capture, ssh } = host;
  if (ssh === null) return err('it is not connected');
  const isUnwatched = host.simulated && host.watcher === null;
  // The observation comes first, because it would take a question that hangs in /etc/pve for a program that waits there.
  const reading =
    isUnwatched || (firstReading !== null && host.watcher !== null)
      ? null
      : await withinOr(
          host.observe().catch(() => null),
          INSPECT_MS,
          null,
        );
  const observation = reading?.observation ?? host.hostReport?.observation;
  if (observation === undefined) return err('it is not responding');
  // A host with our agent is polled so rarely that a new member would stay unverified for half a minute after this check.
  if (reading !== null && hasAgent(observation) && host.watcher !== null)
    await withinOr(Promise.allSettled([host.watcher.renewLogins()]), INSPECT_MS, []);
  const subject = {
    node,
    members,
    hasAgent: hasAgent(observation),
    usesCorosync: engine === 'corosync',
    conf: valueOf(observation.diskConf),
    mayHaveLinkDown: facts.linksDown.length > 0 || islands.length > 1,
  };
  const questions = [...(isUnwatched ? OF_SIMULATED : []), ...questionsFor(subject)];
  // A script that hangs in /etc/pve must not block the session that watches the host.
  const watcher = hasHungMount(observation) || subject.hasAgent ? null : host.watcher;
  const told =
    capture !== null
      ? ok({ answers: readCaptured(capture, questions), clock: null, whyNoClock: 'a capture cannot compare clocks' })
      : await (watcher === null
          ? askNode((script) => open(ssh, script), questions)
          : askWatched(watcher, questions, firstReading));
  if (!told.ok) return told;
  await firstReading;
  const latest = reading?.observation ?? host.hostReport?.observation ?? observation;
  const whole = isUnwatched
    ? withAgentFacts(readObservation(told.value.answers, Date.now()), observation, true)
    : latest;
  return ok({ id: host.id, name: node.name, observation: withOnDemandFacts(whole, subject, told.value) });
}

/** A capture has the routes and the firewall only once, among the answers for the repair. */
function readCaptured(
  capture: NonNullable<RemoteHost['capture']>,
  questions: readonly Question[],
): NodeAnswers['answers'] {
  if (capture.partial !== undefined)
    return new Map(
      questions.map(({ name }) => [name, { kind: 'said', code: 1, text: 'a partial capture lacks this' }]),
    );
  const ofNetwork = questions.filter(({ name }) => name.startsWith('network-'));
  return new Map([...capture.answers('check', questions), ...capture.answers('repair', ofNetwork)]);
}

/** With env, the long-lived shell does not use a path that it has remembered. */
const CLOCK: Question = { name: 'clock', isInline: true, command: 'env date +%s.%N' };

/** Uses the session that is open already, so the check costs no sudo and no entry in the journal. */
async function askWatched(
  watcher: NonNullable<RemoteHost['watcher']>,
  questions: readonly Question[],
  firstReading: Promise<void> | null,
): Promise<Result<NodeAnswers, string>> {
  const mark = `=${randomBytes(12).toString('hex')}=`;
  const clock = new ClockBounds();
  try {
    const { stdout } = await watcher.exec(askScript(questions, mark, QUESTION_S));
    // A question that waits behind those of a reading would bound the clock only loosely.
    await firstReading;
    for (let round = 0; round < CLOCK_ROUNDS; round += 1) {
      clock.noteQuestion();
      clock.noteAnswer(textOf(await watcher.ask([CLOCK]), CLOCK.name) ?? '');
    }
    return ok({ answers: readSections(stdout, mark), clock: clock.result() });
  } catch (error) {
    return err(messageOf(error));
  }
}

async function open(ssh: SshConnection, script: string): Promise<OpenScript> {
  const command = await ssh.open(script);
  command.stderr.resume();
  return {
    stdin: command.stdin,
    stdout: command.stdout,
    ended: command.closed.then(() => ''),
    close: () => command.close(),
  };
}
