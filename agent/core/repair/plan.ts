/** Plans the repair of a broken cluster from the evidence of its nodes. The same plan serves our agent, Proxmox VE and Pacemaker. */
import { withoutDevice } from '../conf/index.ts';
import { listed } from '../conf/named-node.ts';
import { withEffects } from '../health/finding.ts';
import { listReporters } from '../health/cluster/identify.ts';
import { rankPartitions } from '../health/cluster/partitions.ts';
import { checkAddresses, fixAddresses } from './addresses.ts';
import { withAgentStrays } from './agent-strays.ts';
import { planKey } from './authkey.ts';
import { withFindingsAsCauses } from './cause-wording.ts';
import { fitVersion, fixQDeviceVotes } from './choose-conf.ts';
import { findClones, withClones } from './clones.ts';
import { compareNodes } from './compare-nodes.ts';
import { findErrors, haveSameSettings, isCopyOf, isValid, listChanges } from './conf-files.ts';
import { withDeletedNodes } from './deleted-nodes.ts';
import { planDisarming } from './disarm.ts';
import { withDamagedDatabases } from './damaged-database.ts';
import { withEmptiedTree } from './emptied-tree.ts';
import type { ClusterEvidence } from './evidence.ts';
import { findFileCauses } from './file-causes.ts';
import { describeGuestsLeft, forecastHa } from './ha-forecast.ts';
import { isRunning, isCorosyncSilent, nameOf } from './host.ts';
import { planMajority, reachesMajority, removeNodes } from './majority.ts';
import { rosterOf, nodeNames, type Member } from './roster.ts';
import { planMerge } from './merge.ts';
import { planNames } from './names.ts';
import { diagnoseNetwork } from './network/diagnose.ts';
import { describeSplit } from './network/split.ts';
import type { Findings, RepairPlan, RepairRequest } from './plan-types.ts';
import {
  checkNewerNodes,
  checkPreconditions,
  describeNoQuorum,
  describeOfflineNodes,
  describeRefusals,
  findHungServices,
  isRefusedByCorosync,
} from './preconditions.ts';
import { planQDevice } from './qdevice.ts';
import { planRestarts } from './restarts.ts';
import { formatScript } from './script.ts';
import { checkServices, describeStarts, listNeededServices } from './services.ts';
import { predictEvidence } from './split-brain/protected-evidence.ts';
import { planProtection, type ProtectionPlan } from './split-brain/protection.ts';
import { findAbsentKeptNodes, findPossibleSplit, withProtection } from './split-brain/with-protection.ts';
import type { Draft } from './step.ts';
import { listSteps } from './steps.ts';
import { describeStrays } from './strays.ts';
import { surveyCluster, withNamesOf, type Survey } from './survey.ts';
import { describeEdits } from './unloaded-edit.ts';

const NOTHING_TO_DO = { steps: [], confirmations: [] } as const;

type Planned = Draft & { readonly protectionPlan?: ProtectionPlan };

const extend = (draft: Draft, all: ClusterEvidence): Draft =>
  [withDamagedDatabases, withEmptiedTree, withAgentStrays, withClones, withoutForkedStart].reduce(
    (planned, add) => add(planned, all),
    draft,
  );

export function planRepair(all: ClusterEvidence, request: RepairRequest, backupDirectory: string): RepairPlan {
  const { protectionPlan, ...unprotected } = planCluster(all, request, backupDirectory);
  const draft =
    protectionPlan === undefined
      ? extend(unprotected, all)
      : withProtection(extend(unprotected, all), protectionPlan, () => {
          const predicted = predictEvidence(all, protectionPlan);
          const next = { ...request, keepDataOf: undefined, isSplit: undefined };
          const { protectionPlan: again, ...rejoin } = planCluster(predicted, next, backupDirectory);
          return again === undefined ? extend(rejoin, predicted) : { ...rejoin, ...NOTHING_TO_DO };
        });
  const plan = { ...draft, causes: withFindingsAsCauses(draft.causes, all.assessment.allFindings) };
  const steps = plan.steps.map((step, index) => ({ id: `${index + 1}-${step.action.kind}`, ...step }));
  return { ...plan, steps, script: formatScript(all.name, { ...plan, steps }, [all.hosts, all.qnetd ?? []].flat()) };
}

/** The CIB still has the nodes that were deleted from a nodelist by hand. Pacemaker would fence them, and they would boot into a split brain. */
function withoutForkedStart(plan: Draft, { assessment, hosts }: ClusterEvidence): Draft {
  const starts = plan.steps.filter(({ action }) => action.kind === 'start' && action.service === 'pacemaker');
  if (starts.length === 0 || !assessment.allFindings.some(({ id }) => id === 'forked-nodelist')) return plan;
  const kept = rosterOf(plan.conf.text, hosts).members.map(({ node }) => node.id);
  const omitted = assessment.nodes.flatMap(({ host, name }) =>
    host === undefined || kept.includes(host.id) ? [] : name,
  );
  if (omitted.length === 0) return plan;
  const names = listed(omitted);
  const blocker = `Pacemaker may fence ${names} when it starts with this nodelist. If they were removed, stop Corosync there and delete their corosync.conf. Otherwise stop Corosync on ${listed(starts.map(({ where }) => where))}, and run the repair again.`;
  return { ...plan, ...NOTHING_TO_DO, blockers: [...plan.blockers, blocker] };
}

function planCluster(all: ClusterEvidence, request: RepairRequest, backupDirectory: string): Planned {
  const survey = surveyCluster(all, request.strayNodes ?? 'rejoin');
  const proposed = planWith(survey, { ...request, text: undefined }, backupDirectory);
  if (request.text === undefined)
    return withDeletedNodes(proposed, all, request, (text) => planWith(survey, { ...request, text }, backupDirectory));
  if (request.text === proposed.conf.text) return proposed;
  const planned = planWith(survey, request, backupDirectory);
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

/** Applies the administrator's choices to the file. */
function decideFile(survey: Survey, request: RepairRequest, draft: string, isEdited: boolean, dropsQDevice: boolean) {
  const { base, evidence, strays } = survey;
  const original = isValid(base.text, evidence) ? base.text : draft;
  const before = rosterOf(original, evidence.hosts);
  const moved = isEdited ? { text: draft, causes: [] } : fixAddresses(fixQDeviceVotes(draft), evidence.hosts);
  const lost = before.missing.filter(({ name }) => !nodeNames(strays).includes(name));
  const leaving = request.strayNodes === 'remove' ? strays : [];
  const rest = leaving.length === 0 ? original : removeNodes(original, leaving, evidence);
  const needsChoice = lost.length > 0 && !reachesMajority(rest, rosterOf(rest, evidence.hosts), false);
  const choice = needsChoice ? (request.missingNodes ?? 'wait') : 'wait';
  const removed = [...leaving, ...(choice === 'permanent' ? lost : [])];
  // Our agent removes nodes with its own command, which also revokes their keys.
  const reduced =
    removed.length === 0 || evidence.kind === 'agent' ? moved.text : removeNodes(moved.text, removed, evidence);
  const hosts = rosterOf(reduced, evidence.hosts).members.map(({ node }) => node);
  const text = fitVersion(dropsQDevice ? withoutDevice(reduced) : reduced, original, evidence, hosts);
  return { original, before, moved, lost, needsChoice, choice, removed, hosts, text };
}

function planWith(surveyed: Survey, request: RepairRequest, backupDirectory: string, dropsQDevice = false): Planned {
  const { all, base, edits, strays } = surveyed;
  const { fileEdit = 'undo', strayNodes = 'rejoin' } = request;
  const wanted = request.text ?? (fileEdit === 'complete' ? edits[0]?.text : undefined);
  const draft = wanted ?? base.text;
  const offers = {
    strayNodes: strays.length === 0 ? null : { names: nodeNames(strays), selected: strayNodes },
    fileEdit:
      edits[0] === undefined || request.text !== undefined ? null : { names: edits[0].names, selected: fileEdit },
    backupDirectory,
  };
  if (!isValid(draft, surveyed.evidence) || rosterOf(draft, surveyed.evidence.hosts).members.length === 0)
    return { ...refuseFile(surveyed, draft), ...offers };
  const survey = withNamesOf(draft, surveyed);
  const { evidence, nameFixes, running } = survey;
  const file = decideFile(survey, request, draft, wanted !== undefined, dropsQDevice);
  const { before, choice, hosts, original, removed, text } = file;
  const roster = rosterOf(text, evidence.hosts);
  const { members } = roster;
  const intact = members.filter(({ node }) => node.cleared === undefined);
  const partitions = rankPartitions(listReporters(hosts));

  const key = planKey(text, members, partitions[0]);
  const agreed = base.isAgreed ? base.text : null;
  const misled = nameFixes.flatMap(({ member, needsRestart }) => (needsRestart ? member.name : []));
  const restarts = planRestarts({ evidence, original, text, agreed, roster, running, partitions, key, misled });
  const qdevice = planQDevice(original, text, restarts, evidence, backupDirectory);
  const situation = { evidence, choice, base: original, before, text, roster, restarts, strays: nodeNames(strays) };
  const majority = planMajority({ ...situation, hasQDeviceVote: qdevice.willVote });
  if (majority.isHeldByQDevice) return planWith(surveyed, request, backupDirectory, true);
  const merge = planMerge(restarts, partitions, request.keepDataOf, evidence);
  const services = listNeededServices(text, all).filter((name) => name !== 'qdevice' || qdevice.isBlocked !== true);
  const names = planNames(nameFixes, backupDirectory);
  const known = [
    ...findFileCauses(base, intact, running, evidence, edits),
    ...(names.causes ?? []),
    ...file.moved.causes,
    ...(key.causes ?? []),
  ];
  const isExplained = ({ name }: Member): boolean => known.some(({ nodes }) => nodes.includes(name));
  const refused = members.filter((member) => isRefusedByCorosync(member, text) && !isExplained(member));
  const disarming = planDisarming(members, restarts, evidence);
  const decisions = { evidence, text, backupDirectory, members, services, key, restarts, qdevice, majority, merge };
  const steps = listSteps({ ...decisions, survey, disarming, nameSteps: names.steps, removed: nodeNames(removed) });
  const split = describeSplit(diagnoseNetwork(text, members), restarts, merge, text);
  const hung = findHungServices(all);
  const unseen = [...roster.remote, ...roster.missing].filter(({ name }) => !nodeNames(strays).includes(name));
  const absentKept = findAbsentKeptNodes(members, unseen);
  // The command for a single link can also bring two nodes together.
  const isDisconnected = split.isSplit || (split.causes ?? []).length > 0;
  const protectionPlan = evidence.hasOpenTrial
    ? null
    : planProtection({ ...decisions, members: intact, unseen, partitions, request, isDisconnected });
  const possibleSplit = findPossibleSplit(
    all,
    roster.missing.some((node) => unseen.includes(node)),
    split.isSplit,
  );

  const wakesHa =
    majority.willBeQuorate &&
    (restarts.anchor?.quorate !== true ||
      (services.includes('pacemaker') && !hosts.some((node) => isRunning(node, 'pacemaker'))));
  const keeper = (merge.keeper ?? members.find(({ node }) => node.ha !== null))?.node;
  const absent = roster.missing.filter(({ name }) => !nodeNames(removed).includes(name));
  const installs = steps.some(({ action }) => action.kind === 'install-file');
  const isSilent = all.hosts.some(isCorosyncSilent);
  // Our agent also reports no quorum while too few nodes can store /etc/pve, which has a finding of its own.
  const hasNoQuorum = all.assessment.allFindings.flatMap(withEffects).some(({ fault }) => fault === 'no-quorum');
  const lacksQuorum =
    hasNoQuorum && restarts.starting.length === 0 && restarts.anchor?.quorate === false && majority.willBeQuorate;
  const found = combine([
    { causes: [...hung, ...absentKept] },
    ...describeStrays(strays, strayNodes, members, evidence),
    describeEdits(edits, base, text, request.text === undefined ? fileEdit : 'undo', evidence),
    { causes: [...describeRefusals(refused), ...known], confirmations: names.confirmations ?? [] },
    { causes: findClones(members, all) },
    checkAddresses(text, members),
    { warnings: base.isFallback === true && request.text === undefined ? [describeFallback(base.source)] : [] },
    // An apply can roll an edit back. Only the address of a node that is cut off cannot wait for one.
    evidence.kind === 'agent' &&
    restarts.anchor?.hasMajority === true &&
    listChanges(original, draft).some(({ kind }) => kind !== 'address')
      ? {
          blockers: [
            'The cluster has quorum. Run the repair without the edit, then apply the edit under Configuration.',
          ],
        }
      : {},
    { ...key, causes: [], warnings: dropsQDevice ? [DROPS_QDEVICE] : [] },
    // An authkey that is newer than Corosync is only a guess at the cause of a split.
    split.isBlocking ? { ...restarts, causes: [] } : restarts,
    isSilent ? {} : split,
    choice === 'wait' && roster.missing.length > 0 ? checkNewerNodes(text, restarts.starting) : {},
    { causes: describeStarts(steps, members, evidence, (member) => isExplained(member) || refused.includes(member)) },
    checkServices(services, members, evidence),
    disarming,
    qdevice,
    majority,
    checkPreconditions(survey, members, installs ? text : null),
    { causes: lacksQuorum && steps.length === 0 ? [describeNoQuorum(members)] : [] },
    // While the network is down no step runs, and a cause says what happens then.
    steps.length === 0 || split.causes?.some((cause) => cause === merge.pending) === true ? {} : merge,
    steps.length > 0 ? describeGuestsLeft({ keeper, absent, removed }) : {},
    steps.length > 0 && wakesHa ? forecastHa({ keeper, absent, removed }, evidence) : {},
    {
      warnings:
        absent.length > 0 && (key.isNew || !isCopyOf(original, text, evidence))
          ? [describeMissed(nodeNames(absent))]
          : [],
    },
    steps.length === 0 ? {} : describeOfflineNodes(absent, original, text, members, evidence),
  ]);
  const isDecidedByEdit = wanted !== undefined && choice === 'wait' && reachesMajority(text, roster, false);
  const adjusted = haveSameSettings(draft, text) ? '' : ' The repair has adjusted settings in this file.';
  const editSource = request.text === undefined ? `The edit on ${listed(edits[0]?.names ?? [])}.` : 'Your edit.';
  const plan = {
    ...found,
    ...offers,
    nodes: compareNodes(text, before, running, all),
    conf: { text, source: wanted === undefined ? base.source + adjusted : editSource, problems: [] },
    missingNodes: file.needsChoice && !isDecidedByEdit ? { names: nodeNames(file.lost), selected: choice } : null,
    keepData: merge.choice,
    steps,
    ...(protectionPlan !== null && { protectionPlan }),
    ...(protectionPlan === null && !evidence.hasOpenTrial && possibleSplit !== null && { possibleSplit }),
  };
  const mustWait =
    split.isBlocking || hung.length + absentKept.length > 0 || found.causes.some(({ kind }) => kind === 'unknown');
  return found.blockers.length > 0 || steps.length === 0 || mustWait ? { ...plan, ...NOTHING_TO_DO } : plan;
}

const describeFallback = (source: string): string =>
  `No node has a current corosync.conf. Check the proposed file, which was created from this source: ${source}`;

const describeMissed = (names: readonly string[]): string =>
  `${listed(names)} will not receive this change. Run the repair again whenever one of the missing nodes comes back online.`;

const combine = (parts: readonly Findings[]): Pick<RepairPlan, keyof Findings> => ({
  ...(parts.some(({ needsEdit }) => needsEdit) && { needsEdit: true }),
  causes: parts.flatMap(({ causes = [] }) => causes),
  blockers: parts.flatMap(({ blockers = [] }) => blockers),
  unread: parts.flatMap(({ unread = [] }) => unread),
  warnings: parts.flatMap(({ warnings = [] }) => warnings),
  notes: parts.flatMap(({ notes = [] }) => notes),
  confirmations: parts.flatMap(({ confirmations = [] }) => confirmations),
});

function refuseFile(
  { all, base, edits, evidence, running }: Survey,
  text: string,
): Omit<Draft, 'backupDirectory' | 'fileEdit' | 'strayNodes'> {
  const problems = text.trim() === '' ? [] : findErrors(text, evidence);
  const [first] = problems;
  const reason =
    first === undefined ? 'None of the reachable nodes is listed in the file.' : `Line ${first.line}: ${first.message}`;
  const named = evidence.hosts.map((node) => ({ name: nameOf(node), node }));
  const roster = rosterOf(isValid(base.text, evidence) ? base.text : '', evidence.hosts);
  return {
    ...NOTHING_TO_DO,
    causes: [...findHungServices(all), ...findFileCauses(base, named, running, evidence, edits)],
    nodes: compareNodes(text, roster, running, all),
    conf: { text, source: text === base.text ? base.source : 'Your edit.', problems },
    missingNodes: null,
    keepData: null,
    blockers: [`Correct the proposed corosync.conf first. ${reason}`],
    needsEdit: true,
    warnings: [],
    notes: [],
  };
}
