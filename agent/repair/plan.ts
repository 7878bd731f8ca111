/** Plans the repair of a broken cluster from the evidence of its nodes. The same plan serves our agent, Proxmox VE and Pacemaker. */
import { configVersionOf, diagnose, withoutDevice } from '../conf/index.ts';
import { listed } from '../conf/named-node.ts';
import { warnOfOfflineNodes } from '../health/cluster/missed-change.ts';
import { shortName } from '../health/observation/configured-cluster.ts';
import { checkAddresses, fixAddresses } from './addresses.ts';
import { planKey } from './authkey.ts';
import { chooseConf, fitVersion, fixQDeviceVotes, type BaseConf } from './choose-conf.ts';
import { compareNodes } from './compare-nodes.ts';
import { findErrors, haveSameSettings, isCopyOf, isValid, recoverRunningConfs } from './conf-files.ts';
import { planDisarming } from './disarm.ts';
import { isRunning, type ClusterEvidence, type NodeEvidence } from './evidence.ts';
import { findFileCauses } from './file-causes.ts';
import { forecastHa } from './ha-forecast.ts';
import { planMajority, reachesMajority, removeNodes } from './majority.ts';
import { findPartitions, matchNodes, nodeNames, selectClusterHosts, type ListedNode, type Member } from './members.ts';
import { planMerge } from './merge.ts';
import type { Findings, RepairCause, RepairPlan, RepairRequest } from './plan-types.ts';
import { planQDevice } from './qdevice.ts';
import { planRestarts } from './restarts.ts';
import { formatScript } from './script.ts';
import { checkServices, listNeededServices } from './services.ts';
import { listSteps } from './steps.ts';

interface Survey {
  /** Has every reachable host. */
  readonly all: ClusterEvidence;
  /** Has only the hosts that are configured for this cluster. */
  readonly evidence: ClusterEvidence;
  readonly running: ReadonlyMap<NodeEvidence, string>;
  readonly base: BaseConf;
  readonly backupDirectory: string;
}

const NOTHING_TO_DO = { steps: [], confirmations: [], script: '' } as const;

export function planRepair(all: ClusterEvidence, request: RepairRequest, backupDirectory: string): RepairPlan {
  const evidence = { ...all, nodes: selectClusterHosts(all) };
  const running = recoverRunningConfs(evidence);
  const base = chooseConf(evidence, running, findPartitions(evidence.nodes, running));
  const survey = { all, evidence, running, base, backupDirectory };
  const proposed = planWith(survey, { ...request, text: undefined });
  if (request.text === undefined || request.text === proposed.conf.text) return proposed;
  const planned = planWith(survey, request);
  const regainsMajority = planned.missingNodes === null && planned.steps.length > 0;
  const causes = proposed.causes.map((cause) =>
    cause.kind === 'no-majority' && regainsMajority ? { ...cause, advice: null } : cause,
  );
  const edited = { ...planned, causes };
  if (proposed.causes.some(({ kind }) => kind !== 'unreachable')) return edited;
  const blocker =
    'The cluster needs no repair. Apply this change under Configuration, where it is rolled back if it fails.';
  return { ...edited, ...NOTHING_TO_DO, blockers: [blocker] };
}

const DROPS_QDEVICE =
  'The QDevice is removed from corosync.conf, because its missing votes would block quorum. Add it again later.';

function planWith(survey: Survey, request: RepairRequest, dropsQDevice = false): RepairPlan {
  const { all, backupDirectory, base, evidence, running } = survey;
  const draft = request.text ?? base.text;
  if (!isValid(draft, evidence) || matchNodes(draft, evidence.nodes).members.length === 0)
    return refuseFile(survey, draft);
  const original = isValid(base.text, evidence) ? base.text : draft;
  const before = matchNodes(original, evidence.nodes);
  const moved =
    request.text === undefined ? fixAddresses(fixQDeviceVotes(draft), evidence.nodes) : { text: draft, causes: [] };
  const needsChoice = before.missing.length > 0 && !reachesMajority(original, before, false);
  const choice = needsChoice ? (request.missingNodes ?? 'wait') : 'wait';
  const removed = choice === 'permanent' ? before.missing : [];
  // Our agent removes nodes with its own command, which also revokes their keys.
  const reduced =
    removed.length === 0 || evidence.kind === 'agent' ? moved.text : removeNodes(moved.text, removed, evidence);
  const hosts = matchNodes(reduced, evidence.nodes).members.map(({ node }) => node);
  const text = fitVersion(dropsQDevice ? withoutDevice(reduced) : reduced, original, evidence, hosts);
  const roster = matchNodes(text, evidence.nodes);
  const { members } = roster;
  const partitions = findPartitions(hosts, running);

  const key = planKey(text, members, partitions[0]);
  const agreed = base.isAgreed ? base.text : null;
  const restarts = planRestarts({ evidence, text, agreed, roster, running, partitions, key });
  const qdevice = planQDevice(original, text, restarts, evidence);
  const majority = planMajority({
    evidence,
    choice,
    base: original,
    before,
    text,
    roster,
    restarts,
    hasQDeviceVote: qdevice.willVote,
  });
  if (majority.isHeldByQDevice) return planWith(survey, request, true);
  const merge = planMerge(restarts, partitions, request.keepDataOf, evidence);
  const services = listNeededServices(text, evidence);
  const known = [...findFileCauses(base, members, running, evidence), ...moved.causes, ...(key.causes ?? [])];
  const isExplained = ({ name }: Member): boolean => known.some(({ nodes }) => nodes.includes(name));
  const refused = members.filter((member) => isRefusedByCorosync(member, text) && !isExplained(member));
  const disarming = planDisarming(members, restarts.starting, evidence);
  const decisions = { evidence, text, backupDirectory, members, services, key, restarts, qdevice, majority, merge };
  const steps = listSteps({ ...decisions, disarming, removed: nodeNames(removed) });

  const wakesHa =
    majority.willBeQuorate &&
    (restarts.anchor?.isQuorate !== true ||
      (services.includes('pacemaker') && !hosts.some((node) => isRunning(node, 'pacemaker'))));
  const ha = (merge.keeper ?? members.find(({ node }) => node.ha !== null))?.node.ha ?? null;
  const absent = roster.missing.filter(({ name }) => !nodeNames(removed).includes(name));
  const installs = steps.some(({ action }) => action.kind === 'install-file');
  const found = combine([
    { causes: [...describeRefusals(refused), ...known] },
    checkAddresses(text, members),
    base.isFallback === true && request.text === undefined
      ? {
          warnings: [
            `No node has a current corosync.conf. Check the proposed file, which was created from this source: ${base.source}`,
          ],
        }
      : {},
    // The agents of a quorate partition would put the file of /etc/pve back.
    evidence.kind === 'agent' && restarts.anchor?.hasMajority === true && !haveSameSettings(original, draft)
      ? {
          blockers: [
            'The cluster has quorum. Run the repair without your edit, then apply the edit under Configuration.',
          ],
        }
      : {},
    { blockers: key.blockers ?? [], warnings: dropsQDevice ? [DROPS_QDEVICE] : [] },
    restarts,
    choice === 'wait' && roster.missing.length > 0 ? checkNewerNodes(text, restarts.starting) : {},
    checkServices(services, members, evidence, (member) => isExplained(member) || refused.includes(member)),
    disarming,
    qdevice,
    majority,
    checkPreconditions(survey, members, installs ? text : null),
    {
      causes:
        restarts.starting.length === 0 &&
        restarts.anchor?.isQuorate === false &&
        majority.willBeQuorate &&
        steps.length === 0
          ? [describeNoQuorum(members)]
          : [],
    },
    steps.length === 0 ? {} : merge,
    steps.length > 0 && wakesHa ? forecastHa({ ha, absent, removed }, evidence) : {},
    {
      warnings:
        roster.missing.length > removed.length && (key.isNew || !isCopyOf(original, text, evidence))
          ? [
              `${listed(nodeNames(roster.missing))} will not receive this change. Run the repair again whenever one of the missing nodes comes back online.`,
            ]
          : [],
    },
    steps.length === 0 ? {} : describeOfflineNodes(absent, original, text, members, evidence),
  ]);
  const isDecidedByEdit = request.text !== undefined && choice === 'wait' && reachesMajority(text, roster, false);
  const isFixed = !haveSameSettings(draft, text);
  const plan = {
    ...found,
    nodes: compareNodes(text, before, running, all),
    conf: {
      text,
      source:
        request.text === undefined
          ? `${base.source}${isFixed ? ' The repair has adjusted settings in this file.' : ''}`
          : 'Your edit.',
      problems: [],
    },
    missingNodes: needsChoice && !isDecidedByEdit ? { names: nodeNames(before.missing), selected: choice } : null,
    keepData: merge.choice,
    backupDirectory,
    steps,
  };
  if (found.blockers.length > 0 || steps.length === 0 || found.causes.some(({ kind }) => kind === 'unknown'))
    return { ...plan, ...NOTHING_TO_DO };
  return {
    ...plan,
    script: formatScript(evidence.name, plan, [
      ...evidence.nodes,
      ...(evidence.qnetd === null ? [] : [evidence.qnetd]),
    ]),
  };
}

const combine = (parts: readonly Findings[]): Required<Findings> => ({
  causes: parts.flatMap(({ causes = [] }) => causes),
  blockers: parts.flatMap(({ blockers = [] }) => blockers),
  warnings: parts.flatMap(({ warnings = [] }) => warnings),
  notes: parts.flatMap(({ notes = [] }) => notes),
  confirmations: parts.flatMap(({ confirmations = [] }) => confirmations),
});

function refuseFile({ all, backupDirectory, base, evidence, running }: Survey, text: string): RepairPlan {
  const problems = text.trim() === '' ? [] : findErrors(text, evidence);
  const [first] = problems;
  const reason =
    first === undefined ? 'None of the reachable nodes is listed in the file.' : `Line ${first.line}: ${first.message}`;
  const named = evidence.nodes.map((node) => ({ name: shortName(node.hostname), node }));
  const roster = matchNodes(isValid(base.text, evidence) ? base.text : '', evidence.nodes);
  return {
    ...NOTHING_TO_DO,
    causes: findFileCauses(base, named, running, evidence),
    nodes: compareNodes(text, roster, running, all),
    conf: { text, source: text === base.text ? base.source : 'Your edit.', problems },
    missingNodes: null,
    keepData: null,
    blockers: [`Correct the proposed corosync.conf first. ${reason}`],
    warnings: [],
    notes: [],
    backupDirectory,
  };
}

/** `installed`: the file that the steps install, or null. */
function checkPreconditions({ all, evidence }: Survey, members: readonly Member[], installed: string | null): Findings {
  const others = all.nodes.filter((host) => !members.some(({ node }) => node === host));
  const proxmoxErrors =
    installed === null || evidence.kind !== 'proxmox'
      ? []
      : diagnose(installed, { proxmox: true }).filter(
          ({ rule, severity }) => severity === 'error' && rule.startsWith('proxmox-'),
        );
  return {
    blockers: [
      ...(evidence.hasOpenTrial
        ? [
            'A corosync.conf change is still waiting for confirmation. Confirm it or wait for it to be rolled back first.',
          ]
        : []),
      ...all.nodes.flatMap(({ gaps, hostname }) => gaps.map((gap) => `${shortName(hostname)}: ${gap}`)),
    ],
    warnings: [
      ...proxmoxErrors.map(({ line, message }) => `Line ${line}: ${message}`),
      ...others.map(
        ({ hostname }) =>
          `${shortName(hostname)} is not a member of this cluster and will not be changed. A host that was removed or reinstalled must join again.`,
      ),
    ],
  };
}

/** Our agent asks the members for their version before it starts Corosync. */
function describeOfflineNodes(
  absent: readonly ListedNode[],
  original: string,
  conf: string,
  members: readonly Member[],
  { kind }: ClusterEvidence,
): Findings {
  const version = configVersionOf(original) ?? 0;
  if (kind === 'agent' || version >= (configVersionOf(conf) ?? 0)) return {};
  const online = members.map(({ node, nodeId }) => ({ nodeId, corosyncPackage: node.corosyncPackage }));
  return { warnings: warnOfOfflineNodes(nodeNames(absent), version, { isProxmox: kind === 'proxmox', conf, online }) };
}

/** The proposed version is not below that of any reachable node. Only the log tells of a higher one on the others. */
function checkNewerNodes(text: string, starting: readonly Member[]): Findings {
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

const isRefusedByCorosync = ({ node }: Member, text: string): boolean =>
  node.startCheck?.isAccepted === false && node.diskConf !== null && haveSameSettings(node.diskConf, text);

function describeRefusals(members: readonly Member[]): RepairCause[] {
  const nodes = nodeNames(members);
  const details = members.map(({ name, node }) => `${name}: ${node.startCheck?.message}`);
  const advice = 'Fix the reported error so that "corosync -t" succeeds on the node.';
  const title = `No known cause found: Corosync refuses to start on ${listed(nodes)}`;
  return nodes.length === 0 ? [] : [{ kind: 'unknown', nodes, title, details, advice }];
}

const describeNoQuorum = (members: readonly Member[]): RepairCause => ({
  kind: 'unknown',
  nodes: nodeNames(members),
  title: 'No known cause found for the lack of quorum',
  details: members.map(
    ({ name, node: { ring } }) => `${name} has ${ring?.totalVotes} of ${ring?.expectedVotes} expected votes.`,
  ),
  advice:
    'According to corosync.conf, the online nodes have enough votes. Check whether the expected votes were raised manually.',
});
