/** A finding is the result of a rule over the facts. The app and the commands have no other type for it. */
import { withoutFullStop } from '../typography.ts';
import type { FaultId, FindingId } from './finding-ids.ts';

/** The worst first. `error`: something does not work, or must not be done now. `warning`: it works, at a risk or a cost. */
export const SEVERITIES = ['error', 'warning', 'info'] as const;
export type Severity = (typeof SEVERITIES)[number];

/** An observation that a finding rests on: a value that was read or measured, or a line of a log. */
export interface Evidence {
  /** The name of the node on which it was seen. */
  readonly node: string;
  readonly text: string;
}

/** A remedy that the app can carry out with one click. */
export type Action =
  | {
      readonly kind: 'install-agent' | 'recover-guests';
      readonly nodeId: number;
      readonly name: string;
    }
  /** `canRejoin`: Repair can add the node again instead. */
  | { readonly kind: 'separate-node'; readonly nodeId: number; readonly name: string; readonly canRejoin: boolean }
  /** Repair adds the deleted node again. */
  | { readonly kind: 'rejoin-node'; readonly name: string }
  | { readonly kind: 'remove-nodes'; readonly nodes: readonly { readonly nodeId: number; readonly name: string }[] }
  | { readonly kind: 'review-set-aside'; readonly id: string }
  /** These open the dialog or the page for it. */
  | { readonly kind: 'add-link' | 'add-qdevice' | 'set-up-fencing' | 'edit-conf' | 'open-timeline' };

/** Work that needs someone at the machines. The text of the remedy asks for it. */
export type ManualTask =
  | { readonly kind: 'power-on' | 'power-off'; readonly nodes: readonly string[] }
  | { readonly kind: 'fix-network' };

/** One command of a fix. It runs as root. */
export interface FixStep {
  /** The name of the node that runs it. */
  readonly node: string;
  /** Its purpose, as an imperative. */
  readonly title: string;
  /** Complete, with the real names quoted, and no placeholder. The cluster's own tool, as an administrator would type it. */
  readonly command: string;
}

export interface Remedy {
  /** The next step, in whole sentences. They name no button, and do not repeat the commands of the steps. '' when Repair is all it takes. */
  readonly text: string;
  /** What the administrator must not do, and why, in whole sentences. */
  readonly doNot?: string;
  /** The procedure for an administrator who cannot use Repair, in whole sentences. */
  readonly byHand?: string;
  /** The last sentence of `byHand`, or else of `text`, introduces these and says where they run. They have no placeholder. Repair never runs them. */
  readonly commands?: readonly string[];
  readonly action?: Action;
  readonly task?: ManualTask;
  /** A shell command for the node, which is safe to run at any time. */
  readonly command?: string;
  /** In order. The finding, Repair, `pvecm doctor` and a capture all show exactly these. */
  readonly steps?: readonly FixStep[];
  /** A statement that the administrator must confirm before Repair runs the steps. */
  readonly confirmation?: string;
  /** Repair only prints the steps, because running them is unsafe or needs input from the administrator. */
  readonly isManual?: true;
  /** The fix does not last across a reboot. */
  readonly isTemporary?: true;
  /** It asks for absent nodes to return, although its finding is neither about them nor about the quorum. */
  readonly needsAbsentNodes?: true;
  /** The steps prevent this if they run within about a minute. The alarm and Repair put them before everything else. */
  readonly averts?: 'reset' | 'double-start';
}

/** The six checks that decide the status of a cluster, in the order in which they are shown. manual/health-check.md describes them. */
export const CHECK_IDS = ['quorum', 'configuration', 'workloads', 'recovery', 'management', 'reboot'] as const;
export type CheckId = (typeof CHECK_IDS)[number];

export const CHECK_TITLES: Readonly<Record<CheckId, string>> = {
  quorum: 'Quorum and links',
  configuration: 'Shared configuration',
  workloads: 'Workloads',
  recovery: 'Failover',
  management: 'Node management',
  reboot: 'Reboot safety',
};

/** The consequences of a failed check, worst first: data is at risk, a node will be reset, a service is down, or redundancy is lost. */
export const HARMS = ['data', 'reset', 'service', 'redundancy'] as const;
type Harm = (typeof HARMS)[number];

/** The effect of a fault: its check fails with this harm, has no answer, or is switched off. With `advice`, the check still passes. */
export type Impact = Harm | 'unknown' | 'off' | 'advice';

/**
 * `repair`: the planner of Repair has steps. `steps`: Repair runs the steps of the remedy. `commands`: the administrator runs them.
 * `diagnosis`: Repair looks for the cause, and prints commands. `remedy`: its text says what to do.
 */
export const FIXES = ['repair', 'steps', 'commands', 'diagnosis', 'remedy'] as const;
export type Fix = (typeof FIXES)[number];

/** The end of a Corosync link on one node. */
export interface Port {
  readonly node: string;
  readonly link: number;
}

/**
 * `twice`: it runs on several nodes. `promoted-twice`: several nodes have its promoted instance.
 * `down`: it should run, and does not. `awaits-fencing`: HA starts it only after a node is fenced.
 * `frozen`: HA does not recover it. `not-promoted`: it runs, but no instance has the promoted role. `failing`: it has failed, and a
 * node may still run it. `unmonitored`: HA has lost contact with its node, where it may still run.
 * `unprotected`: it runs, but would not be recovered after a node failure.
 */
export const FATES = [
  'twice',
  'promoted-twice',
  'down',
  'awaits-fencing',
  'frozen',
  'not-promoted',
  'failing',
  'unmonitored',
  'unprotected',
] as const;
export type Fate = (typeof FATES)[number];

export interface WorkloadFate {
  /** The id of a resource, or of a guest as HA writes it: `vm:100`. */
  readonly id: string;
  readonly fate: Fate;
  /** With a double start, the nodes that have a copy. With `awaits-fencing`, the nodes that must be fenced. */
  readonly nodes?: readonly string[];
}

/** A line in which one of the cluster's own tools names the cause, unchanged. */
export interface Quote extends Evidence {
  /** The program that wrote it, such as `fence_ipmilan`. */
  readonly tool: string;
}

export const sourceOf = ({ node, tool }: Quote): string => (node === '' ? tool : `${tool} on ${node}`);

/** Something that has happened to a node. `atMs`: milliseconds since 1970, by the clock of the node that has recorded it. */
export interface PastEvent {
  readonly node: string;
  readonly atMs: number;
}

/** Findings that are not about the health of a cluster, such as those of may-stop, have ids of their own. */
export interface Finding<Id extends string = FindingId> {
  /** The kind of finding. Programs may rely on it. Several findings may have the same one. */
  readonly id: Id;
  readonly severity: Severity;
  /** One sentence that says what is wrong. */
  readonly lead: string;
  /** Further sentences. */
  readonly detail?: string;
  /** The lead and the detail. */
  readonly message: string;
  /** The cause alone, as one sentence, where the lead also says which workloads are down. The presenter counts those itself. */
  readonly cause?: string;
  /** The sentences that follow `cause`, where the detail would only tell it again. Empty when there are none. */
  readonly causeDetail?: string;
  /** The same as one clause without a full stop, where a headline or a line of a log needs it. */
  readonly summary?: string;
  /** The names of the nodes that it is about. Empty when it is about the whole cluster. */
  readonly nodes: readonly string[];
  readonly evidence: readonly Evidence[];
  /** Null when nothing needs to be done, or no remedy is known. */
  readonly remedy: Remedy | null;
  /** The workloads or links that it is about. */
  readonly subjects?: readonly string[];
  /** The ports that are faulty. */
  readonly ports?: readonly Port[];
  /** The numbers of the links that it is about. */
  readonly links?: readonly number[];
  /** The nodes that their watchdogs will reset. */
  readonly resets?: readonly string[];
  /** The resource that is faulty. Its other workloads are down because they depend on this one. */
  readonly resource?: string;
  /** Each workload that it affects. */
  readonly workloads?: readonly WorkloadFate[];
  readonly quote?: Quote;
  /** The lines of a report or a paste that show it. Their node is empty unless it adds something. */
  readonly printed?: readonly Quote[];
  /** It warns of these past events. Nothing can fix them, so the administrator acknowledges them. */
  readonly events?: readonly PastEvent[];
  /** The program that runs but does not respond. */
  readonly silentProgram?: 'pmxcfs' | 'Corosync';
  /** The findings that this one has caused. They are not listed by themselves. */
  readonly effects?: readonly Finding[];
  /** These come from its entry in faults/catalogue.ts. Findings that are not about the health of a cluster have none. */
  readonly fault?: FaultId;
  readonly check?: CheckId;
  readonly impact?: Impact;
  readonly fix?: Fix;
  /** No change causes it on purpose, so it is an alarm at any time. */
  readonly isUrgent?: true;
  /** Its usual fix is unsafe while quorum is forced or split, so the remedy says what to do first (checks/defer-advice.ts). */
  readonly isDeferred?: true;
  /** The node has reported it about itself, so it is shown on that node. */
  readonly isFromNode?: true;
}

export const isRepairable = ({ fix }: Finding): boolean => fix === 'repair' || fix === 'steps';

/** Repair follows advice, and switches on what an administrator has switched off, only when it is asked to. */
export const isFixedByDefault = (found: Finding): boolean =>
  isRepairable(found) && (found.fix !== 'steps' || (found.impact !== 'off' && found.impact !== 'advice'));

/** Identifies a finding while its wording changes. */
export const findingKey = ({ fault, id, nodes, subjects = [] }: Finding): string =>
  [fault ?? id, nodes.join(), subjects.join()].join(' ').trim();

export const withEffects = (found: Finding): Finding[] => [found, ...(found.effects ?? []).flatMap(withEffects)];

/** The part of a finding that tells whether its fix has worked. */
export interface FixTarget {
  readonly fault: FindingId;
  /** The check that the fix restores. Null for advice, with which the check passes anyway. */
  readonly check: CheckId | null;
  readonly nodes: readonly string[];
  readonly subjects: readonly string[];
  /** The nodes that must respond. A fix may leave the others offline, such as a node that is confirmed as off. */
  readonly sources: readonly string[];
}

export const toFixTarget = ({ check, fault, id, impact, nodes, remedy, subjects = [] }: Finding): FixTarget => ({
  fault: fault ?? id,
  check: impact === 'advice' ? null : (check ?? null),
  nodes,
  subjects,
  sources: remedy?.steps?.length ? remedy.steps.map(({ node }) => node) : nodes,
});

/** A pure function. A rule whose facts are unknown finds nothing. */
export type Rule<Facts, Found extends Finding = Finding> = (facts: Facts) => readonly Found[];

type OptionalField =
  | 'cause'
  | 'causeDetail'
  | 'detail'
  | 'events'
  | 'links'
  | 'ports'
  | 'quote'
  | 'resets'
  | 'resource'
  | 'summary'
  | 'workloads';

export interface Details extends Partial<Pick<Finding, 'evidence' | 'nodes' | OptionalField>> {
  readonly remedy?: Remedy | string | null;
}

export function finding<Id extends string = FindingId>(
  id: NoInfer<Id>,
  severity: Severity,
  lead: string,
  details: Details = {},
): Finding<Id> {
  const { evidence = [], nodes = [], remedy = null } = details;
  const { cause, causeDetail, detail, events, links, ports, quote, resets, resource, summary, workloads } = details;
  return {
    id,
    severity,
    lead,
    ...(detail && { detail }),
    message: detail ? `${lead} ${detail}` : lead,
    ...(cause && { cause }),
    ...(causeDetail !== undefined && { causeDetail }),
    ...(summary !== undefined && { summary }),
    nodes,
    ...(ports && { ports }),
    ...(links && { links }),
    ...(resets && { resets }),
    ...(resource && { resource }),
    ...(workloads && { workloads }),
    ...(quote && { quote }),
    ...(events && { events }),
    evidence,
    remedy: typeof remedy === 'string' ? { text: remedy } : remedy,
  };
}

/** The cause and its details, without the harm. */
export const listCauseSentences = ({ cause, causeDetail, detail, lead }: Finding): string[] =>
  [...new Set([cause ?? lead, causeDetail ?? detail ?? ''])].filter(Boolean);

export const askForNetwork = (text: string): Remedy => ({ text, task: { kind: 'fix-network' } });

export const withFate = (ids: readonly string[], fate: Fate, nodes?: readonly string[]): WorkloadFate[] =>
  ids.map((id) => ({ id, fate, ...(nodes && { nodes }) }));

/** Findings of the same severity keep their order. */
export const worstFirst = <Found extends Finding<string>>(findings: readonly Found[]): Found[] =>
  findings.toSorted((a, b) => SEVERITIES.indexOf(a.severity) - SEVERITIES.indexOf(b.severity));

export const applyRules = <Facts, Found extends Finding>(rules: readonly Rule<Facts, Found>[], facts: Facts): Found[] =>
  worstFirst(rules.flatMap((rule) => rule(facts)));

export const NOT_LASTING = 'This fix does not last across a reboot.';

/** Moves `commands` into the sentence that introduces them. */
export function inlineCommands({ commands = [], ...remedy }: Remedy): Remedy {
  if (commands.length === 0) return remedy;
  const quoted = commands.map((command) => `"${command}"`).join(', then ');
  const field = remedy.byHand === undefined ? 'text' : 'byHand';
  return { ...remedy, [field]: `${withoutFullStop(remedy[field] ?? '')}: ${quoted}.` };
}

/** The remedy with its commands, for a place that has only text. */
export function remedyText(remedy: Remedy): string {
  const { byHand, confirmation, doNot, isTemporary, steps = [], text } = inlineCommands(remedy);
  return [
    ...[doNot, text, byHand].flatMap((part) => part || []),
    ...(confirmation === undefined ? [] : [`Confirm this first: ${confirmation}`]),
    ...steps.map(({ command, node }) => `On ${node}, run "${command}".`),
    ...(isTemporary ? [NOT_LASTING] : []),
  ].join(' ');
}

/** The message, the tool's words and the remedy, for one line of text. */
export const findingText = ({ message, quote, remedy }: Finding<string>): string =>
  [message, quote && `${quote.tool} on ${quote.node}: "${quote.text}"`, remedy && remedyText(remedy)]
    .filter(Boolean)
    .join(' ');

/** A sentence for each effect. What a node reports of itself only repeats the cause, so it is left out. */
export const listEffects = ({ effects = [] }: Finding<string>): string[] => [
  ...new Set(effects.flatMap((effect) => [...(effect.isFromNode ? [] : [effect.lead]), ...listEffects(effect)])),
];
