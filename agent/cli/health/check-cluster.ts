/** The check-up as a command makes it: this node examines itself, and the others through SSH. It needs neither quorum nor /etc/pve. */
import { haState } from '../../changes/ha/state.ts';
import type { LinkStatus } from '../../core/engine/engine.ts';
import { listedNodes, localNode } from '../../core/engine/settings.ts';
import { allFindings } from '../../core/health/checks/run-checks.ts';
import { checkUp, examinationFindings, withFindings, type Checkup } from '../../core/health/checkup/checkup.ts';
import type { CheckupFacts, Examination } from '../../core/health/checkup/facts.ts';
import { haFindings } from '../../core/health/checkup/ha-rules.ts';
import type { Finding } from '../../core/health/finding.ts';
import { assessReports } from '../../core/health/cluster/assess.ts';
import { textOf } from '../../core/health/readers/sections.ts';
import { askNode, type OpenScript } from '../../os/ask-node.ts';
import { keepCheckup } from '../../inspect/checkup/last-checkup.ts';
import { questionsFor, type Subject, type NodeAnswers } from '../../core/inspect/checkup/questions.ts';
import { readExamination } from '../../core/inspect/checkup/read-answers.ts';
import { localAddresses } from '../../node/network.ts';
import type { Node } from '../../node/node.ts';
import { Peers, Unreachable } from '../../node/peers/peers.ts';
import { AGENT_PROGRAM } from '../../os/engine-preference.ts';
import { startProgram, type Started } from '../../os/run-program.ts';
import { within } from '../../os/wait.ts';
import { err, messageOf, ok, type Result } from '../../core/result.ts';
import { nodeId as toNodeId } from '../../core/totem/ids.ts';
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
  const asked = await Promise.all(
    members.map(async (member) => {
      const subject = { node: member, members, hasAgent: true, usesCorosync: own.engine.engine === 'corosync' };
      const isSelf = member.nodeId === self;
      const told = await (isSelf ? askSelf(subject) : askOther(node, subject));
      return { subject, told, report: isSelf ? own : told.ok ? reportIn(told.value) : null };
    }),
  );
  const examined = asked.flatMap(({ report, subject, told }) =>
    told.ok ? readExamination(subject, told.value, report?.engine ?? null) : [],
  );
  const reports = asked.flatMap(({ report, subject }) =>
    report === null
      ? []
      : withLinks(
          report,
          examined.find(({ nodeId }) => nodeId === subject.node.nodeId),
        ),
  );
  const { facts, primary } = assessReports(reports.length > 0 ? reports : [own]);
  const found: CheckupFacts = {
    cluster: facts.cluster,
    members,
    witness: primary.status.quorum.witness ?? null,
    live: allFindings(facts),
    examined,
    silent: asked.flatMap(({ subject, told }) => (told.ok ? [] : { name: subject.node.name, reason: told.error })),
  };
  const checkup = checkUp(found);
  const ha = await examineHa(node, found, checkup);
  await keepCheckup(node, [...examinationFindings(found), ...(ha.ok ? ha.value : [])]);
  if (ha.ok) return withFindings(checkup, ha.value);
  const unchecked = { check: 'the HA state', node: node.hostname, reason: ha.error };
  return { ...checkup, unchecked: [...checkup.unchecked, unchecked] };
}

async function examineHa(node: Node, facts: CheckupFacts, { findings }: Checkup): Promise<Result<Finding[], string>> {
  const own = facts.examined.find(({ name }) => name === node.hostname);
  if (own === undefined || own.pacemaker === null || own.treeHang !== null) return ok([]);
  try {
    const ha = await within(haState(node), HA_MS, `no response within ${HA_MS / 1000} s`);
    return ok(haFindings(ha, facts.cluster, findings));
  } catch (error) {
    return err(messageOf(error));
  }
}

/** A command that has just connected to Corosync has not read its links yet, so those of the examination count. */
function withLinks(report: OwnReport, examination: Examination | undefined): OwnReport {
  const { engine } = report;
  if (engine.engine !== 'corosync' || examination === undefined) return report;
  const unmeasured = { address: '', since: null, latencyUs: null, mtu: null };
  const links = examination.links.map(({ connected, downs, link, peer }): LinkStatus => {
    return { ...unmeasured, link, peer: toNodeId(peer), connected, state: connected ? 'up' : 'down', failures: downs };
  });
  return { ...report, engine: { ...engine, links } };
}

/** The working folder of this command may be in /etc/pve. */
const askSelf = (subject: Subject): Promise<Result<NodeAnswers, string>> =>
  askNode(
    (script) => opened(startProgram('sh', ['-c', script], { cwd: '/', timeoutMs: SCRIPT_MS })),
    questionsFor(subject),
  );

async function askOther(self: Node, subject: Subject): Promise<Result<NodeAnswers, string>> {
  if (self.ssh === null)
    return err('the nodes of a test lab that runs without root privileges cannot connect to each other over SSH');
  const open = (script: string): Promise<OpenScript> =>
    new Peers(self).start(subject.node.name, script, { timeoutMs: SCRIPT_MS }).then(opened, (error: unknown) => {
      throw error instanceof Unreachable ? new Error(error.reason) : error;
    });
  return askNode(open, questionsFor(subject), [REPORT]);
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
