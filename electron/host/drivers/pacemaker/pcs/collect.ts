/** Collects the facts that the planners for pcs need. Changes nothing. */
import { model, parse } from '../../../../../agent/core/conf/index.ts';
import { quoteAll } from '../../../../../agent/core/shell-word.ts';
import type { Check } from '../../../api.ts';
import { noMemberReachable } from '../../../fleet/clusters.ts';
import { PCS_SHELL } from '../../../node-scripts/scripts.ts';
import { mergeInstallations, planInstallation } from '../../adopted/membership/packages.ts';
import type { Installation, Requirement } from '../../adopted/membership/packages.ts';
import { absentOf, type Survey, type SurveyedNode } from '../../adopted/survey.ts';
import type { NamedNode } from './checks.ts';
import { readPcsFacts, type PcsHost } from './facts.ts';

const COLLECT_MS = 180_000;

export const PCS_PACKAGE: Requirement = { program: 'pcs', package: 'pcs' };
export const QDEVICE_PACKAGE: Requirement = { program: 'corosync-qdevice', package: 'corosync-qdevice' };

/** `peers`: the hosts whose pcsd this host contacts, if it has a token for them. */
export async function collectHost(host: Omit<PcsHost, 'facts'>, peers: readonly string[] = []): Promise<PcsHost> {
  const script = `${PCS_SHELL}\nprint_pcs_facts\nprint_pcsd_status ${quoteAll(peers)}\nexit 0`;
  const { address, name } = host;
  return { name, address, host: host.host, facts: readPcsFacts(await host.host.shell(script, COLLECT_MS)) };
}

/** Keeps the order of `nodes`. `others`: further peers, beside the reachable nodes of the cluster. */
export async function collectNodes(
  survey: Survey,
  nodes: readonly SurveyedNode[],
  others: readonly string[] = [],
): Promise<[PcsHost, ...PcsHost[]]> {
  const { nodelist } = model(parse(survey.present));
  const peers = [...survey.nodes.map(({ name }) => name), ...others];
  const [first, ...rest] = await Promise.all(
    nodes.map(({ host, name, nodeId }) => {
      const address = nodelist.find((node) => node.nodeId === nodeId)?.addresses[0]?.address ?? name;
      return collectHost({ name, address, host }, peers);
    }),
  );
  if (first === undefined) throw new Error(noMemberReachable(survey.view.name));
  return [first, ...rest];
}

/** The nodes in corosync.conf that the app cannot reach. */
export const listUnreachable = ({ nodes, status }: Survey): NamedNode[] =>
  absentOf({ status }).filter(({ nodeId }) => !nodes.some((node) => node.nodeId === nodeId));

export const planPackages = async (
  hosts: readonly PcsHost[],
  requirements: readonly Requirement[],
): Promise<Installation> =>
  mergeInstallations(await Promise.all(hosts.map(({ host }) => planInstallation(host, requirements))));

/** The packages of the fence agents in use, and a warning for each agent that is in no package and missing on a new host. */
export async function collectFenceAgents(
  member: PcsHost,
  joining: readonly PcsHost[],
): Promise<{ requirements: Requirement[]; checks: Check[] }> {
  const output = await member.host.shell(`${PCS_SHELL}\nprint_fence_agents 2>/dev/null; exit 0`, COLLECT_MS);
  const agents = output.split('\n').flatMap((line) => {
    const [program = '', name = ''] = line.trim().split(' ');
    return program === '' ? [] : { program, package: name };
  });
  const unpackaged = agents.filter((agent) => agent.package === '').map(({ program }) => program);
  const script = `for agent in ${quoteAll(unpackaged)}; do command -v "$agent" >/dev/null || echo "$agent"; done`;
  const checkHost = async ({ host, name }: PcsHost): Promise<Check[]> => {
    const missing = unpackaged.length === 0 ? '' : await host.shell(script, COLLECT_MS);
    const detail = `${name} is missing ${missing.replaceAll('\n', ', ')}, which no package on ${member.name} provides. Copy the fence agent to /usr/sbin on ${name}; otherwise that host cannot fence other nodes.`;
    return missing === '' ? [] : [{ id: `fence-agents-${name}`, title: 'Fence agents', state: 'warn', detail }];
  };
  const checks = (await Promise.all(joining.map(checkHost))).flat();
  return { requirements: agents.filter((agent) => agent.package !== ''), checks };
}
