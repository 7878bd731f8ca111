/** The check-up as the app makes it: through the connection that it has to each member, with or without our agent. */
import { randomBytes } from 'node:crypto';
import { checkUp, examinationFindings } from '../../../agent/core/health/checkup/checkup.ts';
import type { CheckupFacts, Examination } from '../../../agent/core/health/checkup/facts.ts';
import { askScript, readSections, textOf, type Question } from '../../../agent/core/health/readers/sections.ts';
import { askNode, CLOCK_ROUNDS, ClockBounds, type OpenScript } from '../../../agent/os/ask-node.ts';
import { questionsFor, QUESTION_S, type NodeAnswers } from '../../../agent/core/inspect/checkup/questions.ts';
import { readExamination } from '../../../agent/core/inspect/checkup/read-answers.ts';
import { withinOr } from '../../../agent/os/wait.ts';
import { err, messageOf, ok, type Result } from '../../../agent/core/result.ts';
import { sanitized } from '../agent/received.ts';
import type { ClusterCheckup, ClusterMember, ClusterView } from '../api.ts';
import type { SshConnection } from '../ssh/connection.ts';
import type { Fleet } from './fleet.ts';
import type { RemoteHost } from './remote-host.ts';

/** A host whose Corosync hangs takes longer to inspect; then its last facts count. Milliseconds. */
const INSPECT_MS = 10_000;

export async function checkCluster(fleet: Fleet, clusterId: string): Promise<ClusterCheckup> {
  const before = fleet.cluster(clusterId);
  const asked = await Promise.all(
    before.members.map(async (member) => ({ member, told: await examine(fleet, before, member) })),
  );
  const { facts: cluster, findings, members, quorum } = fleet.cluster(clusterId);
  const facts: CheckupFacts = {
    cluster,
    members,
    witness: quorum.witness ?? null,
    live: [...members.flatMap((member) => member.findings ?? []), ...findings],
    examined: asked.flatMap(({ told }) => (told.ok ? told.value : [])),
    silent: asked.flatMap(({ member, told }) => (told.ok ? [] : { name: member.name, reason: told.error })),
  };
  return sanitized({ ...checkUp(facts), news: examinationFindings(facts), atMs: Date.now() });
}

async function examine(
  fleet: Fleet,
  { engine, members }: ClusterView,
  node: ClusterMember,
): Promise<Result<Examination, string>> {
  if (node.hostId === null) return err('it is not in the list of hosts');
  const host = fleet.host(node.hostId);
  const { ssh } = host;
  if (ssh === null) return err('it is not connected');
  const subject = { node, members, hasAgent: host.client !== null, usesCorosync: engine === 'corosync' };
  if (subject.hasAgent) {
    const told = await askNode((script) => open(ssh, script), questionsFor(subject));
    return told.ok ? ok(readExamination(subject, told.value, host.answers ? host.engine : null)) : told;
  }
  // The inspection comes first, because it would take a question that hangs in /etc/pve for a program that waits there.
  const facts =
    (await withinOr(
      host.observe().catch(() => null),
      INSPECT_MS,
      null,
    )) ?? host.adopted;
  if (facts === null) return err('it is not responding');
  // A script that hangs in /etc/pve must not block the session that watches the host.
  const watcher = facts.treeHangs ? null : host.watcher;
  const questions = questionsFor(subject);
  if (host.capture !== null) {
    const recorded = { answers: host.capture.answers('check', questions), clock: null, nowMs: host.capture.endMs };
    return ok(
      readExamination(subject, { ...recorded, whyNoClock: 'a capture cannot compare clocks' }, facts.status, facts),
    );
  }
  const told = await (watcher === null
    ? askNode((script) => open(ssh, script), questions)
    : askWatched(watcher, questions));
  return told.ok ? ok(readExamination(subject, told.value, host.answers ? facts.status : null, facts)) : told;
}

/** With env, the long-lived shell does not use a path that it has remembered. */
const CLOCK: Question = { name: 'clock', isInline: true, command: 'env date +%s.%N' };

/** Uses the session that is open already, so the check costs no sudo and no entry in the journal. */
async function askWatched(
  watcher: NonNullable<RemoteHost['watcher']>,
  questions: readonly Question[],
): Promise<Result<NodeAnswers, string>> {
  const mark = `=${randomBytes(12).toString('hex')}=`;
  const clock = new ClockBounds();
  try {
    for (let round = 0; round < CLOCK_ROUNDS; round += 1) {
      clock.noteQuestion();
      clock.noteAnswer(textOf(await watcher.ask([CLOCK]), CLOCK.name) ?? '');
    }
    const { stdout } = await watcher.exec(askScript(questions, mark, QUESTION_S));
    return ok({ answers: readSections(stdout, mark), ...clock.result() });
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
