/** Turns the plan of a repair into what the Health panel shows: causes, notes on the live findings, and a button. Pure. */
import { deferAdvice } from '../health/checks/defer-advice.ts';
import type { Contest } from '../health/cluster/contest.ts';
import type { PortStatus } from '../health/cluster/port-state.ts';
import { LINK_CAUSE, SERVICE_CAUSE } from '../health/faults/diagnosed.ts';
import { reportFault } from '../health/faults/fault.ts';
import { findingKey, toFixTarget, withEffects, type Finding, type FixTarget } from '../health/finding.ts';
import { isSameFault } from '../health/fix-outcome.ts';
import { withFullStop } from '../typography.ts';
import { FAULTS_OF_KIND } from './cause-wording.ts';
import type { ClusterEvidence } from './evidence.ts';
import { dependsOnKeptData } from './fixes.ts';
import { offerPlan, offerSides, type Offer } from './offer.ts';
import type { ManualCommand, RepairCause, RepairPlan, RepairRequest } from './plan-types.ts';
import { confirmsFencing } from './signs-of-life.ts';

/** What the diagnosis adds to the advice of some live findings. */
export interface DiagnosisNote {
  readonly targets: readonly FixTarget[];
  readonly text: string;
  /** What was examined in vain. */
  readonly checked?: string;
  readonly commands: readonly ManualCommand[];
  /** The steps of these findings must not be run. */
  readonly replacesSteps?: true;
}

export interface Diagnosis {
  /** The effects of each are the findings that it explains. */
  readonly causes: readonly Finding[];
  readonly notes: readonly DiagnosisNote[];
  readonly offer: Offer | null;
  /** For unreachable nodes with a quorum of their own, or to keep the held side after all. Only the administrator knows that, so only menus have it. */
  readonly sideChoice: Offer | null;
}

const NO_CAUSE = 'The diagnosis has found no cause on the nodes.';

const isAbsence = ({ fault, severity }: Finding): boolean => fault === 'node-absent' && severity !== 'info';

/** The diagnosis reads every node, so it runs only while one of these findings exists. */
export const needsDiagnosis = (found: Finding): boolean =>
  found.severity !== 'info' &&
  (found.fix === 'repair' ||
    found.fix === 'diagnosis' ||
    found.isDeferred === true ||
    isAbsence(found) ||
    confirmsFencing(found));

const isOn = (found: Finding, nodes: readonly string[]): boolean =>
  found.nodes.length === 0 || nodes.length === 0 || found.nodes.some((name) => nodes.includes(name));

function explains({ kind, link, nodes }: RepairCause, found: Finding): boolean {
  if (link !== undefined) {
    const isSeparated = found.nodes.some((name) => link.separated.includes(name));
    // With our agent, the node's own report of its lost quorum has the absence as its effect.
    if (isAbsence(found) || (found.isFromNode && found.fault === 'no-quorum')) return isSeparated;
    return found.check === 'quorum' && found.fix === 'diagnosis' && (found.links?.includes(link.number) ?? isSeparated);
  }
  if (!isOn(found, nodes)) return false;
  if (kind === 'qdevice') return found.fault === 'witness-no-vote';
  // The others keep a node out of the cluster.
  return kind !== 'service-hung' && kind !== 'network' && (isAbsence(found) || found.fault === 'stopped');
}

/** A node whose links all fail is one problem. */
function joinLinks(causes: readonly RepairCause[]): RepairCause[][] {
  const { ofLinks = [], others = [] } = Object.groupBy(causes, ({ link }) =>
    link === undefined ? 'others' : 'ofLinks',
  );
  return [...Map.groupBy(ofLinks, ({ nodes }) => nodes.join()).values(), ...others.map((cause) => [cause])];
}

/** `forecast`: what happens to the data once the network works. */
function toFinding(same: readonly RepairCause[], effects: readonly Finding[], forecast: readonly string[]): Finding {
  const [lead = '', ...more] = same.map(({ title }) => withFullStop(title));
  const links = same.flatMap(({ link }) => link?.number ?? []);
  const nodes = same[0]?.nodes ?? [];
  const advice = [...new Set(same.flatMap((cause) => cause.advice ?? []))];
  const steps = same.flatMap(({ commands = [], title }) =>
    commands.map(({ command, where }) => ({ node: where, title, command })),
  );
  const found = reportFault(links.length > 0 ? LINK_CAUSE : SERVICE_CAUSE, {
    message: lead,
    detail: [...more, ...same.flatMap(({ details, evidence }) => (evidence === undefined ? details : []))].join(' '),
    nodes,
    evidence: same.flatMap(({ evidence = [] }) => evidence),
    ...(links.length > 0 && { links, ports: links.flatMap((link) => nodes.map((node) => ({ node, link }))) }),
    ...(advice.length === 0 && { fix: 'repair' }),
    remedy: {
      text: [...(links.length > 0 ? forecast : []), ...advice].join(' '),
      ...(links.length > 0 && { task: { kind: 'fix-network' } }),
      ...(same[0]?.action && { action: same[0].action }),
      ...(steps.length > 0 && { steps, isManual: true }),
    },
  });
  return effects.length === 0 ? found : { ...found, effects };
}

function listCauses({ causes }: RepairPlan, findings: readonly Finding[], contest: Contest | undefined): Finding[] {
  const groups = joinLinks(causes.filter(({ isDiagnosed }) => isDiagnosed));
  const causeOf = (found: Finding) => groups.find((same) => same.some((cause) => explains(cause, found)));
  return groups.map((same) => {
    const effects = findings.filter((found) => causeOf(found) === same);
    const found = toFinding(same, effects, listForecasts(causes));
    // Once the other side is held, the network must be fixed, because nothing else lets that side rejoin.
    return contest?.waiting !== undefined ? found : deferAdvice(found, contest);
  });
}

const listForecasts = (causes: readonly RepairCause[]): string[] =>
  causes.flatMap(({ isMergeForecast, title }) => (isMergeForecast ? withFullStop(title) : []));

/** The causes whose advice no finding has. */
function toNote(cause: RepairCause, { causes }: RepairPlan, findings: readonly Finding[]): DiagnosisNote | [] {
  const { advice, commands = [], details, finding, isDiagnosed, isOfChoice, kind, nodes } = cause;
  if (advice === null || isDiagnosed || isOfChoice) return [];
  const about = (faults: readonly string[], text: readonly string[]): DiagnosisNote => ({
    targets: findings.filter((found) => faults.includes(found.fault ?? '') && isOn(found, nodes)).map(toFixTarget),
    text: text.join(' '),
    commands,
  });
  if (finding !== undefined && dependsOnKeptData(finding) && commands.length > 0)
    return { targets: [toFixTarget(finding)], text: '', commands, replacesSteps: true };
  // The finding of a node that is cut off has the same advice.
  const isCutOff = findings.some((found) => isAbsence(found) && found.fix === 'diagnosis' && isOn(found, nodes));
  if (kind === 'unknown') {
    const text = [NO_CAUSE, ...listForecasts(causes), ...(isCutOff ? [] : [advice])];
    return { ...about(['node-absent', 'no-quorum'], text), checked: details.join(' ') };
  }
  if (kind === 'split-brain') return about(['node-held'], [...details, advice]);
  return kind === 'tree-emptied' ? about(FAULTS_OF_KIND[kind] ?? [], [...details, advice]) : [];
}

/** `findings`: those of the assessment, after signs-of-life.ts has withdrawn the unsafe steps. `plan`: that of an empty request. */
export function diagnose(
  { assessment }: ClusterEvidence,
  findings: readonly Finding[],
  plan: RepairPlan,
  planWith: (request: RepairRequest) => RepairPlan,
): Diagnosis {
  const { contest } = assessment.facts.cluster;
  // The cluster already continues without the missing nodes. Their finding leads to their return or their removal.
  const offer = offerPlan(contest?.waiting === undefined ? plan : { ...plan, missingNodes: null }, planWith);
  const all = findings.flatMap(withEffects);
  const causes = listCauses(plan, findings, contest);
  const refusals = findings
    .filter((found) => !assessment.allFindings.includes(found))
    .map((found): DiagnosisNote => ({
      targets: [toFixTarget(found)],
      text: found.remedy?.text ?? '',
      commands: [],
      replacesSteps: true,
    }));
  const held = all.find(({ fault }) => fault === 'node-held')?.nodes[0];
  const otherSide =
    held !== undefined ? { keepDataOf: held } : plan.possibleSplit === undefined ? null : { isSplit: true };
  const explained = causes.flatMap(withEffects);
  const unexplained = {
    targets: findings.filter((found) => found.fault === 'link-down' && !explained.includes(found)).map(toFixTarget),
    text: NO_CAUSE,
    commands: [],
  };
  const blocked = {
    targets: [...causes, ...all].filter(({ fix }) => fix === 'repair').map(toFixTarget),
    text: `Ringmaster cannot repair this yet. ${plan.blockers.join(' ')}`,
    commands: [],
  };
  return {
    causes,
    notes: [
      ...refusals,
      ...(unexplained.targets.length > 0 ? [unexplained] : []),
      // The review shows all advice of a protection.
      ...(plan.protection === undefined ? plan.causes.flatMap((cause) => toNote(cause, plan, all)) : []),
      ...(offer === null && plan.blockers.length > 0 ? [blocked] : []),
    ],
    offer,
    sideChoice: offer?.kind === 'sides' || otherSide === null ? null : offerSides(otherSide, planWith),
  };
}

/** Gives a cause the live findings as its effects. Null once they have all gone. */
export function withLiveEffects(cause: Finding, live: readonly Finding[]): Finding | null {
  if (cause.effects === undefined) return cause;
  const targets = cause.effects.map(toFixTarget);
  const effects = live.filter((found) => targets.some((target) => isSameFault(target, found)));
  return effects.length === 0
    ? null
    : { ...cause, effects: [...new Map(effects.map((found) => [findingKey(found), found])).values()] };
}

export const listNotes = (notes: readonly DiagnosisNote[], cause: Finding): DiagnosisNote[] =>
  notes.filter(({ targets }) =>
    targets.some((target) => withEffects(cause).some((found) => isSameFault(target, found))),
  );

/** Tells whether the card of this finding has the button of the planner. */
export const isOfferedFor = ({ kind, nodes }: Offer, cause: Finding): boolean =>
  withEffects(cause).some(
    (found) =>
      found.fix === 'repair' ||
      found.isDeferred === true ||
      (kind === 'sides'
        ? found.fix === 'diagnosis' || found.impact === 'data'
        : isAbsence(found) && found.nodes.some((name) => nodes.includes(name))),
  );

/** The assessment cannot tell which end of a link is faulty while a node reaches nobody. */
export function withDiagnosedPorts<Node extends { readonly name: string; readonly ports?: readonly PortStatus[] }>(
  node: Node,
  causes: readonly Finding[],
): Node {
  const known = node.ports ?? [];
  const links = new Set(
    causes.flatMap(({ ports = [] }) => ports.flatMap((port) => (port.node === node.name ? port.link : []))),
  );
  if (links.size === 0) return node;
  const faulty = [...links].map((link): PortStatus => ({
    ...known.find((port) => port.link === link),
    link,
    state: 'down',
  }));
  return {
    ...node,
    ports: [...known.filter(({ link }) => !links.has(link)), ...faulty].sort((a, b) => a.link - b.link),
  };
}
