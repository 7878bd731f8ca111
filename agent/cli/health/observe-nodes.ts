/** Observes all nodes from a command: this node itself, and the others through SSH. It needs neither quorum nor /etc/pve. */
import { findVersionGap } from '../../core/agent-version.ts';
import { listedNodes, localNode } from '../../core/engine/settings.ts';
import { observeAgent, withAgentFacts } from '../../core/health/observation/from-agent.ts';
import {
  NOT_COLLECTED,
  unreadable,
  valueOf,
  type AgentFacts,
  type Observation,
} from '../../core/health/observation/observation.ts';
import { textOf, type Question } from '../../core/tool-output/sections.ts';
import { askNode, type OpenScript } from '../../os/ask-node.ts';
import { questionsFor, type Subject, type NodeAnswers } from '../../core/read-host/full-check/questions.ts';
import { withOnDemandFacts } from '../../core/read-host/full-check/read-answers.ts';
import { pickQuestions, QUESTIONS } from '../../core/read-host/observation/questions.ts';
import { readObservation } from '../../core/read-host/observation/read-observation.ts';
import { localAddresses } from '../../node/network.ts';
import type { Node } from '../../node/node.ts';
import { Peers, Unreachable } from '../../node/peers/peers.ts';
import { AGENT_PROGRAM } from '../../os/engine-preference.ts';
import { agentVersion } from '../../os/program.ts';
import { startProgram, type Started } from '../../os/run-program.ts';
import { err, messageOf, type Result } from '../../core/result.ts';
import { ownReport, readOwnAcknowledged, type OwnReport } from './own-facts.ts';
import type { NodeState } from '../pvecm-context.ts';

const REPORT = { name: 'report', command: `${AGENT_PROGRAM} own-report` };
const VERSION = { name: 'agent-version', command: `${AGENT_PROGRAM} version` };
const SCRIPT_MS = 120_000;

/** `isFullCheck`: also with the expensive questions of the health check. `refusing`: the nodes that refuse the key of this one. */
export async function observeNodes(node: Node, state: NodeState, isFullCheck: boolean) {
  const own = ownReport(node, state);
  const { nodes } = listedNodes(node.files.readConf() ?? '');
  const listed = nodes.length > 0 ? nodes : state.status.members;
  const members = listed.map(({ addresses, name, nodeId }) => ({
    nodeId,
    addresses,
    name: name ?? addresses[0]?.address ?? `node ${nodeId}`,
  }));
  const self = localNode(nodes, node.hostname, new Set(localAddresses()))?.nodeId ?? state.status.localNode;
  const refusing = new Set<string>();
  const asked = await Promise.all(
    members.map(async (member) => {
      const { name } = member;
      const subject = {
        node: member,
        members,
        hasAgent: true,
        usesCorosync: own.engine.engine === 'corosync',
        conf: node.files.readConf(),
        mayHaveLinkDown: true,
      };
      const isSelf = member.nodeId === self;
      const questions = listQuestions(subject, isFullCheck, isSelf);
      const told = await (isSelf ? askSelf(questions) : askOther(node, name, questions, () => refusing.add(name)));
      if (!told.ok) return { name, reason: told.error };
      const report = isSelf ? own : reportIn(told.value);
      const observed = observe(told.value, report);
      return {
        id: name,
        name,
        report,
        otherVersion: findOtherVersion(told.value),
        observation: isFullCheck ? withOnDemandFacts(observed, subject, told.value) : observed,
      };
    }),
  );
  const examined = asked.filter((result) => result.observation !== undefined);
  const local = examined.find(({ report }) => report === own);
  const hosts = [...examined, ...(local ? [] : [{ id: '', observation: observeAgent(own, 0) }])];
  const acknowledged = await readOwnAcknowledged(node, state);
  return {
    own,
    asked,
    examined,
    local,
    refusing,
    acknowledged,
    hosts: hosts.map((host) => ({ ...host, isLive: true })),
  };
}

/** These say nothing about a node with our agent. The last one may take half a minute. */
const SKIPPED = ['objects', 'tool-signs', 'pve-version', 'crm-version', 'pcsd', 'tree-mount', 'unit-log'];

/** The questions of the observation and of the health check. Each read of a hung /etc/pve takes its time limit, so those come last. */
function listQuestions(subject: Subject, isFullCheck: boolean, isSelf: boolean): Question[] {
  const usable = [undefined, ...(subject.usesCorosync ? ['corosync', 'pacemaker'] : [])];
  // The logins of this command test the way from this node to the others.
  const skipped = isFullCheck && !isSelf ? SKIPPED : [...SKIPPED, 'peer-logins'];
  const observed = QUESTIONS.filter(({ name, needs }) => usable.includes(needs) && !skipped.includes(name));
  return [...observed, ...(isFullCheck ? questionsFor(subject) : []), ...pickQuestions('tree-conf')];
}

/** A command tries each login only once. A failure then leaves the check unknown, and does not change the exit code. */
function withUnconfirmedLogins(observation: Observation): Observation {
  const { peerLogins } = observation;
  return peerLogins?.state === 'known'
    ? { ...observation, peerLogins: { ...peerLogins, isChange: true } }
    : observation;
}

function observe({ answers }: NodeAnswers, report: OwnReport | null): Observation {
  const shell = withUnconfirmedLogins(readObservation(answers, Date.now()));
  if (report === null)
    return answers.get(REPORT.name)?.kind === 'said'
      ? { ...shell, agent: unreadable(NOT_COLLECTED, shell.atMs) }
      : shell;
  // A command that has just connected to Corosync has not read its links yet.
  const { links } = valueOf(shell.engine) ?? report.engine;
  return withAgentFacts(shell, observeAgent({ ...report, engine: { ...report.engine, links } }, shell.atMs), true);
}

/** The working folder of this command may be in /etc/pve. */
const askSelf = (questions: readonly Question[]): Promise<Result<NodeAnswers, string>> =>
  askNode((script) => opened(startProgram('sh', ['-c', script], { cwd: '/', timeoutMs: SCRIPT_MS })), questions);

async function askOther(
  self: Node,
  name: string,
  questions: readonly Question[],
  onKeyRefused: () => void,
): Promise<Result<NodeAnswers, string>> {
  if (self.ssh === null)
    return err('the nodes of a test lab that runs without root privileges cannot connect to each other over SSH');
  const open = (script: string): Promise<OpenScript> =>
    new Peers(self).start(name, script, { timeoutMs: SCRIPT_MS }).then(opened, (error: unknown) => {
      if (error instanceof Unreachable && error.isKeyRefused) onKeyRefused();
      throw error instanceof Unreachable ? new Error(error.reason) : error;
    });
  return askNode(open, questions, [VERSION, REPORT]);
}

function opened({ child, ended }: Started): OpenScript {
  return {
    stdin: child.stdin,
    stdout: child.stdout,
    ended: ended.then(({ stderr }) => stderr.trim().split('\n').at(-1)?.trim() ?? '', messageOf),
    close: () => void child.kill(),
  };
}

/** Null when the agent does not answer, or is of a release whose report this one cannot read. */
function reportIn(told: NodeAnswers): OwnReport | null {
  const line = textOf(told.answers, REPORT.name)
    ?.split('\n')
    .find((one) => one.startsWith('{"hostname"'));
  const { gap = 'older' } = findOtherVersion(told) ?? {};
  return line === undefined || gap !== 'older' ? null : (JSON.parse(line) as OwnReport);
}

function findOtherVersion({ answers }: NodeAnswers): AgentFacts['otherVersion'] {
  const version = textOf(answers, VERSION.name)?.trim() ?? '';
  const gap = findVersionGap(version, agentVersion());
  return gap === null ? undefined : { version, gap };
}
