/** Finds what keeps a repair from running, or from reaching every node. */
import { configVersionOf, diagnose } from '../conf/index.ts';
import { HIDDEN_KEY } from '../conf/inline-key.ts';
import { warnOfOfflineNodes } from '../health/cluster/missed-change.ts';
import { packageOf } from '../health/observation/host-state.ts';
import { quote } from '../shell-word.ts';
import { haveSameSettings } from './conf-files.ts';
import type { ClusterEvidence } from './evidence.ts';
import { nameOf, isCorosyncSilent, listUnread, diskConfOf, engineOf } from './host.ts';
import { nodeNames, causeOn, type ListedNode, type Member } from './roster.ts';
import type { Findings, RepairCause } from './plan-types.ts';
import type { Survey } from './survey.ts';

/** A service that does not answer hides the facts that a plan needs. */
export function findHungServices({ assessment, hosts }: ClusterEvidence): RepairCause[] {
  const outside = assessment.facts.cluster.contest?.others ?? [];
  return hosts.flatMap((host): RepairCause[] => {
    const { pausedUnits } = host;
    const where = nameOf(host);
    const paused = pausedUnits.map((unit) => ({
      kind: 'service-hung' as const,
      isDiagnosed: true as const,
      nodes: [where],
      title: `${unit} is suspended on ${where}`,
      details: ['"ps" shows its process in the state T, as after the signal STOP or in a debugger.'],
      ...(unit === 'corosync' && outside.includes(where)
        ? {
            advice: 'End the process. If it continued, the node would return before the data is protected.',
            commands: [{ where, command: 'systemctl kill --signal=KILL corosync' }],
          }
        : {
            advice: 'Let it continue.',
            commands: [{ where, command: `systemctl kill --signal=CONT ${quote(unit)}` }],
          }),
    }));
    if (!isCorosyncSilent(host) || pausedUnits.includes('corosync')) return paused;
    const advice = 'Check again in a moment. If it still hangs, end the process. With HA, the node may then be fenced.';
    const commands = [{ where, command: 'systemctl kill --signal=KILL corosync' }];
    const title = `Corosync is running on ${where}, but not responding`;
    return [
      ...paused,
      { kind: 'service-hung', isDiagnosed: true, nodes: [where], title, details: [], advice, commands },
    ];
  });
}

/** A step would write the word that replaces a hidden part of a captured file. Only the cluster key is restored from the node. */
function findHiddenParts(installed: string): Findings {
  const lines = installed.split('\n').map((text, index) => ({ text: text.trim(), number: index + 1 }));
  const hidden = lines.filter(({ text }) => text.includes(HIDDEN_KEY) && !/^key\s*:/.test(text));
  const comments = hidden.filter(({ text }) => text.startsWith('#'));
  return {
    blockers: hidden
      .filter((line) => !comments.includes(line))
      .map(
        ({ number }) =>
          `The capture hides a value in line ${number} of corosync.conf. Enter that value in the proposed file, or run the repair on the live cluster.`,
      ),
    warnings:
      comments.length === 0
        ? []
        : [
            `The capture hides parts of comments, so the new corosync.conf has "${HIDDEN_KEY}" in their place. The backup on each node keeps the original comments.`,
          ],
  };
}

/** `installed`: the file that the steps install, or null. */
export function checkPreconditions(
  { all, evidence, strays }: Survey,
  members: readonly Member[],
  installed: string | null,
): Findings {
  const others = all.hosts.filter(({ id }) => ![...members, ...strays].some(({ node }) => node.id === id));
  const proxmoxErrors =
    installed === null || evidence.kind !== 'proxmox'
      ? []
      : diagnose(installed, { proxmox: true }).filter(
          ({ rule, severity }) => severity === 'error' && rule.startsWith('proxmox-'),
        );
  const hidden = evidence.isCaptured === true ? findHiddenParts(installed ?? '') : {};
  const unread = all.hosts.flatMap((host) =>
    listUnread(host).map((gap) => ({ node: nameOf(host), blocker: `${nameOf(host)}: ${gap}` })),
  );
  return {
    unread,
    blockers: [
      ...(hidden.blockers ?? []),
      ...(evidence.hasOpenTrial
        ? ['A corosync.conf change is still waiting for confirmation. Keep it or roll it back first.']
        : []),
      ...unread.map(({ blocker }) => blocker),
    ],
    ...(hidden.blockers?.length && { needsEdit: true }),
    warnings: [
      ...(evidence.isCaptured === true
        ? [
            'This plan is based on a capture, and its commands do not check whether the cluster has changed since. A capture hides passwords, so it cannot show differences in resource parameters or in /etc/pve/priv.',
          ]
        : []),
      ...(hidden.warnings ?? []),
      ...proxmoxErrors.map(({ line, message }) => `Line ${line}: ${message}`),
      ...others.map(
        (host) =>
          `${nameOf(host)} is not listed in corosync.conf and will not be changed. A host that was removed must join again.`,
      ),
    ],
  };
}

/** Our agent asks the members for their version before it starts Corosync. */
export function describeOfflineNodes(
  absent: readonly ListedNode[],
  original: string,
  conf: string,
  members: readonly Member[],
  { kind }: ClusterEvidence,
): Findings {
  const version = configVersionOf(original) ?? 0;
  if (kind === 'agent' || version >= (configVersionOf(conf) ?? 0)) return {};
  const online = members.map(({ node, nodeId }) => ({
    nodeId,
    corosyncPackage: packageOf(node.observation, 'corosync'),
  }));
  return { warnings: warnOfOfflineNodes(nodeNames(absent), version, { isProxmox: kind === 'proxmox', conf, online }) };
}

/** The proposed version is not below that of any reachable node. Only the log tells of a higher one on the others. */
export function checkNewerNodes(text: string, starting: readonly Member[]): Findings {
  const version = configVersionOf(text) ?? 0;
  const blockers = starting.flatMap(({ name, node }) => {
    const seen = node.log.map((line) => Number(/Received config version \((\d+)\)/.exec(line)?.[1] ?? 0));
    const newest = Math.max(0, ...seen);
    return version === 0 || newest <= version
      ? []
      : `Corosync on ${name} exited because another node had config_version ${newest}. Starting it with version ${version} can hang the running nodes. Add one of those nodes as a host first.`;
  });
  return { blockers };
}

export const isRefusedByCorosync = ({ node }: Member, text: string): boolean =>
  node.startCheck?.isAccepted === false && diskConfOf(node) !== null && haveSameSettings(diskConfOf(node) ?? '', text);

export function describeRefusals(members: readonly Member[]): RepairCause[] {
  const details = members.map(({ name, node }) => `${name}: ${node.startCheck?.message}`);
  const advice = 'Fix the reported error so that "corosync -t" succeeds on the node.';
  const commands = members.map(({ name }) => ({ where: name, command: 'corosync -t' }));
  const title = 'Corosync refuses to start on';
  return causeOn('unknown', members, title, details, advice).map((cause) => ({
    ...cause,
    commands,
    isDiagnosed: true,
  }));
}

export const describeNoQuorum = (members: readonly Member[]): RepairCause => ({
  kind: 'unknown',
  nodes: nodeNames(members),
  title: 'No known cause found for the lack of quorum',
  details: members.map(
    ({ name, node }) =>
      `${name} has ${engineOf(node)?.quorum.totalVotes} of ${engineOf(node)?.quorum.expectedVotes} expected votes.`,
  ),
  advice:
    'According to corosync.conf, the online nodes have enough votes. Check whether the expected votes were raised manually.',
});
