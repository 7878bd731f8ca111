/** The rules by which an apply refuses a file. The plan of an apply runs them, and the editor does so at each key. */
import { capitalizeCommonWord, withFullStop } from '../../typography.ts';
import { collector } from '../diagnose.ts';
import { editOf, placeOfChange } from '../difference.ts';
import { methodOf, plannedChanges } from '../effects.ts';
import type { ConfFacts } from '../facts.ts';
import { objectionText } from '../objection.ts';
import { causeAmong } from '../restore.ts';
import type { Diagnostic } from '../rules/report.ts';
import { parse, placeOfKey, print } from '../syntax.ts';
import { checkProxmoxTimeouts } from '../watchdogs/proxmox-limits.ts';
import { judgeSelfFencing } from '../watchdogs/self-fencing.ts';
import { changesProxmoxQDevice, locksAbsentNodeOut, renamesPacemakerNode, renamesProxmoxNode } from './adopted.ts';
import { encryptsWithoutNode, replacesGeneratedId } from './encryption.ts';
import { listFileWarnings } from './file-warnings.ts';
import { leavesMemberBehind } from './links.ts';
import { hasStrangeName, outdatesQDeviceCertificate, strandsDependent } from './names.ts';
import { findQDeviceWarning, lacksQDeviceSetup } from './qdevice.ts';
import type { Proposal, Refusal, RefusalRule } from './refusal.ts';
import { allowsTwoQuorums, costsQuorum, cutsMemberOff } from './ring.ts';

/** In the apply the same judges get the settings of sbd from each node. */
const firesWatchdog: RefusalRule = ({ before, after, changes, restarts, facts }) => {
  const { hasTree, ring, watchdog } = facts;
  const fencing = facts.fencing?.manager === 'pacemaker' ? facts.fencing : undefined;
  if (!watchdog || ring === undefined) return null;
  const step = { before: print(before), after: print(after), restarts };
  const sbd = { runs: true, isEnabled: true, hasDisk: false, isStale: false, timeoutS: watchdog.timeoutS };
  const nodes = [{ node: 'a node', sbd }];
  const { objection } =
    watchdog.by === 'sbd'
      ? judgeSelfFencing(ring, step, { keeper: hasTree ? 'agent' : 'administrator', nodes, fencing })
      : checkProxmoxTimeouts(step);
  return objection === undefined
    ? null
    : { rule: 'watchdog', ...objection, causes: changes, ...(watchdog.by !== 'sbd' && { topic: 'stall' }) };
};

const OF_THE_PLAN: readonly RefusalRule[] = [
  hasStrangeName,
  replacesGeneratedId,
  cutsMemberOff,
  costsQuorum,
  allowsTwoQuorums,
  encryptsWithoutNode,
  locksAbsentNodeOut,
  changesProxmoxQDevice,
  renamesProxmoxNode,
  renamesPacemakerNode,
  outdatesQDeviceCertificate,
];
/** The apply asks the nodes themselves for these. The editor judges by their last reports. */
const OF_THE_NODES: readonly RefusalRule[] = [strandsDependent, firesWatchdog, leavesMemberBehind, lacksQDeviceSetup];

type Circumstances = Pick<Proposal, 'facts' | 'restarts'> & Partial<Pick<Proposal, 'joining' | 'earlier'>>;

export const proposalOf = (running: string, text: string, circumstances: Circumstances): Proposal => ({
  ...editOf(parse(running), parse(text)),
  joining: [],
  earlier: [],
  ...circumstances,
});

/** The reason of the first rule that refuses, or null. */
export function whyRefused(proposal: Proposal, rules = OF_THE_PLAN): string | null {
  for (const rule of rules) {
    const refusal = rule(proposal);
    if (refusal !== null) return objectionText(refusal);
  }
  return null;
}

const proposeDraft = (running: string, draft: string, facts: ConfFacts): Proposal =>
  proposalOf(running, draft, {
    facts,
    joining: facts.joining ?? [],
    restarts: methodOf(plannedChanges(running, draft, facts.dialect)) !== 'reload',
  });

export function listRefusals(running: string, text: string, facts: ConfFacts): Refusal[] {
  const proposal = proposeDraft(running, text, facts);
  return [...OF_THE_PLAN, ...OF_THE_NODES].flatMap((rule) => rule(proposal) ?? []);
}

/** The refusals of a draft as errors, each on the line that causes it. */
export function refusalErrors(running: string, text: string, facts: ConfFacts): Diagnostic[] {
  const propose = (draft: string): Proposal => proposeDraft(running, draft, facts);
  const proposal = propose(text);
  const { found, report } = collector();
  for (const rule of [...OF_THE_PLAN, ...OF_THE_NODES]) {
    const refusal = rule(proposal);
    if (refusal === null) continue;
    const cause = causeAmong(refusal.causes, proposal, facts, (undone) => {
      const left = rule(propose(print(undone)));
      return left === null ? 2 : objectionText(left) === objectionText(refusal) ? 0 : 1;
    });
    const at =
      cause === null
        ? placeOfKey(proposal.after, 'totem', 'config_version')
        : placeOfChange(cause.change, proposal.after);
    // The problem may begin with the name of a node.
    const message = withFullStop(capitalizeCommonWord(refusal.problem));
    const why = withFullStop(refusal.advice ?? 'This file would be rejected when you apply it.');
    report.error({ rule: refusal.rule, at, message, why, fix: cause?.fix ?? null, topic: refusal.topic });
    // The other rules would count the votes of nodes under the wrong ids.
    if (rule === replacesGeneratedId || rule === cutsMemberOff) break;
  }
  const warning = findQDeviceWarning(proposal);
  if (warning !== null) report.warn(warning);
  for (const ofFile of listFileWarnings(proposal)) report.warn(ofFile);
  return found.map((problem) => (problem.severity === 'error' ? { ...problem, isRefusal: true } : problem));
}
