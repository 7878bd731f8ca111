/** The health check as a command makes it: this node examines itself, and the others through SSH. It needs neither quorum nor /etc/pve. */
import { haState } from '../../changes/ha/state.ts';
import { listedNodes, localNode } from '../../core/engine/settings.ts';
import { checkUp, listNews, withFindings, type Checkup } from '../../core/health/full-check/checkup.ts';
import { listSetupGaps } from '../../core/health/full-check/ha-setup.ts';
import { assessReports } from '../../core/health/cluster/assess.ts';
import type { ClusterFacts } from '../../core/health/cluster/facts.ts';
import { withEntry } from '../../core/health/faults/catalogue.ts';
import { loginsRefused } from '../../core/health/faults/ssh.ts';
import type { Finding } from '../../core/health/finding.ts';
import { observeAgent, withAgentFacts } from '../../core/health/observation/from-agent.ts';
import { NOT_COLLECTED, unreadable, valueOf, type Observation } from '../../core/health/observation/observation.ts';
import { textOf, type Question } from '../../core/tool-output/sections.ts';
import { askNode, type OpenScript } from '../../os/ask-node.ts';
import { keepCheckup } from '../../inspect/full-check/last-checkup.ts';
import { questionsFor, type Subject, type NodeAnswers } from '../../core/read-host/full-check/questions.ts';
import { withOnDemandFacts } from '../../core/read-host/full-check/read-answers.ts';
import { pickQuestions, QUESTIONS } from '../../core/read-host/observation/questions.ts';
import { readObservation } from '../../core/read-host/observation/read-observation.ts';
import { localAddresses } from '../../node/network.ts';
import type { Node } from '../../node/node.ts';
import { Peers, Unreachable } from '../../node/peers/peers.ts';
import { AGENT_PROGRAM } from '../../os/engine-preference.ts';
import { startProgram, type Started } from '../../os/run-program.ts';
import { within } from '../../os/wait.ts';
import { err, messageOf, ok, type Result } from '../../core/result.ts';
import { ownReport, type OwnReport } from './own-facts.ts';
import type { NodeState } from '../pvecm-context.ts';

const REPORT = { name: 'report', command: `${AGENT_PROGRAM} own-report` };
const SCRIPT_MS = 120_000;
const HA_MS = 30_000;

export async function checkCluster(node: Node, state: NodeState): Promise<Checkup> {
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
        mayHaveLinkDown: true,
      };
      const isSelf = member.nodeId === self;
      const told = await (isSelf ? askSelf(subject) : askOther(node, subject, () => refusing.add(name)));
      if (!told.ok) return { name, reason: told.error };
      const report = isSelf ? own : reportIn(told.value);
      return {
        id: name,
        name,
        report,
        observation: withOnDemandFacts(observe(told.value, report), subject, told.value),
      };
    }),
  );
  const examined = asked.filter((result) => result.observation !== undefined);
  const local = examined.find(({ report }) => report === own);
  const hosts = [...examined, ...(local ? [] : [{ id: '', observation: observeAgent(own, 0) }])];
  // This command logs in as the nodes do, so a refusal here is one for all of them.
  const refused = asked.flatMap(({ name }) => (refusing.has(name) ? withEntry(loginsRefused(name)) : []));
  const checkup = withFindings(checkUp({ hosts: hosts.map((host) => ({ ...host, isLive: true })) }, asked), refused);
  const reported = assessReports([own, ...examined.flatMap(({ report }) => (report === own ? [] : (report ?? [])))]);
  const hasHa = local?.observation.pacemaker.state === 'known' && local.observation.treeHang?.state !== 'known';
  const ha = hasHa ? await examineHa(node, reported.facts.cluster) : ok([]);
  await keepCheckup(node, [...listNews(checkup, reported.allFindings), ...(ha.ok ? ha.value : [])]);
  if (ha.ok) return withFindings(checkup, ha.value);
  const unchecked = { check: 'the HA state', node: node.hostname, reason: ha.error };
  return { ...checkup, unchecked: [...checkup.unchecked, unchecked] };
}

async function examineHa(node: Node, cluster: ClusterFacts): Promise<Result<Finding[], string>> {
  try {
    const ha = await within(haState(node), HA_MS, `no response within ${HA_MS / 1000} s`);
    return ok(listSetupGaps(ha, cluster));
  } catch (error) {
    return err(messageOf(error));
  }
}

/** These say nothing about a node with our agent. The last two may take half a minute, and this command tests the logins itself. */
const SKIPPED = [
  'objects',
  'tool-signs',
  'pve-version',
  'crm-version',
  'pcsd',
  'tree-mount',
  'unit-log',
  'peer-logins',
];

/** The questions of the observation and of the health check. Each read of a hung /etc/pve takes its time limit, so those come last. */
function listQuestions(subject: Subject): Question[] {
  const usable = [undefined, ...(subject.usesCorosync ? ['corosync', 'pacemaker'] : [])];
  const observed = QUESTIONS.filter(({ name, needs }) => usable.includes(needs) && !SKIPPED.includes(name));
  return [...observed, ...questionsFor(subject), ...pickQuestions('tree-conf')];
}

function observe({ answers }: NodeAnswers, report: OwnReport | null): Observation {
  const shell = readObservation(answers, Date.now());
  if (report === null)
    return answers.get(REPORT.name)?.kind === 'said'
      ? { ...shell, agent: unreadable(NOT_COLLECTED, shell.atMs) }
      : shell;
  // A command that has just connected to Corosync has not read its links yet.
  const { links } = valueOf(shell.engine) ?? report.engine;
  return withAgentFacts(shell, observeAgent({ ...report, engine: { ...report.engine, links } }, shell.atMs), true);
}

/** The working folder of this command may be in /etc/pve. */
const askSelf = (subject: Subject): Promise<Result<NodeAnswers, string>> =>
  askNode(
    (script) => opened(startProgram('sh', ['-c', script], { cwd: '/', timeoutMs: SCRIPT_MS })),
    listQuestions(subject),
  );

async function askOther(self: Node, subject: Subject, onKeyRefused: () => void): Promise<Result<NodeAnswers, string>> {
  if (self.ssh === null)
    return err('the nodes of a test lab that runs without root privileges cannot connect to each other over SSH');
  const open = (script: string): Promise<OpenScript> =>
    new Peers(self).start(subject.node.name, script, { timeoutMs: SCRIPT_MS }).then(opened, (error: unknown) => {
      if (error instanceof Unreachable && error.isKeyRefused) onKeyRefused();
      throw error instanceof Unreachable ? new Error(error.reason) : error;
    });
  return askNode(open, listQuestions(subject), [REPORT]);
}

function opened({ child, ended }: Started): OpenScript {
  return {
    stdin: child.stdin,
    stdout: child.stdout,
    ended: ended.then(({ stderr }) => stderr.trim().split('\n').at(-1)?.trim() ?? '', messageOf),
    close: () => void child.kill(),
  };
}

/** Null from an older agent, which lacks the command. */
function reportIn({ answers }: NodeAnswers): OwnReport | null {
  const line = textOf(answers, REPORT.name)
    ?.split('\n')
    .find((one) => one.startsWith('{"hostname"'));
  return line === undefined ? null : (JSON.parse(line) as OwnReport);
}
