/**
 * Classifies what a change needs to take effect: nothing, a reload, a restart of the engines one after the other, or of
 * all together. Measured for each kind of edit on running clusters of Corosync 3.1.7, whose reload reports "Done" for
 * most changes that it ignores.
 */
import { afterFailures, type Votes } from '../quorum/failures.ts';
import { bundledTransport, derivedValues, standardOf } from './defaults.ts';
import { cmapOf } from './cmap.ts';
import { encryptionOf } from './encryption.ts';
import { type Change, type Edit, editOf, isKeyOf, sentenceOf } from './difference.ts';
import type { ConfFacts, KnownMember, KnownRing } from './facts.ts';
import { BUNDLED_KEYS, isBundledKey, keyFact, WHOLE_RESTART_KEYS } from './keys.ts';
import { linksOf, model, wholeNumber } from './model.ts';
import { perDocument } from './remembered.ts';
import type { Diagnostic, Dialect } from './rules/report.ts';
import { type ConfDocument, type Range, entryAt, parse, placeOfKey } from './syntax.ts';
import { votingOf } from './voting.ts';

export type Effect = 'none' | 'live' | 'rolling-restart' | 'whole-restart';

/**
 * The effect of a reload on the change. `ignores`: reports "Done" and changes nothing. `refuses`: refuses the whole file.
 * `destroys`: applies it, and the node loses the cluster.
 */
type Reload = 'takes' | 'ignores' | 'refuses' | 'destroys';

export interface PlannedChange {
  readonly sentence: string;
  readonly effect: Effect;
  readonly reload: Reload;
  /** How to avoid the restart, or what else has to be done; or null. */
  readonly advice: string | null;
  /** The nodes that the change affects; empty for all. */
  readonly nodeIds: readonly number[];
  /** The changes of a series differ only in their node. `version` is that of config_version. */
  readonly series?: string;
  /** Its advice is only for a person who reloads the file once. */
  readonly needsSecondReload?: true;
  /** Its place in the new file. */
  readonly at: Range;
}

interface Outcome {
  readonly effect: Effect;
  readonly reload: Reload;
  readonly advice?: string;
  readonly needsSecondReload?: true;
}

const NONE: Outcome = { effect: 'none', reload: 'takes' };
const LIVE: Outcome = { effect: 'live', reload: 'takes' };
const ROLLING: Outcome = { effect: 'rolling-restart', reload: 'ignores' };
const WHOLE: Outcome = { effect: 'whole-restart', reload: 'ignores' };
const QDEVICE: Outcome = {
  ...LIVE,
  advice:
    'corosync-qdevice reads this setting only at startup, so applying the change restarts that service on every node.',
};

/** Several parts of a review ask for the same changes at every key. */
const plannedByDialect = perDocument((_edit: Edit) => new Map<Dialect, readonly PlannedChange[]>());

/** The changes from the running file to a new one. */
export function plannedChanges(before: string, after: string, dialect: Dialect = 'corosync3'): PlannedChange[] {
  const edit = editOf(parse(before), parse(after));
  const known = plannedByDialect(edit);
  const planned = known.getOrInsertComputed(dialect, () => planChanges(edit, dialect));
  return [...planned];
}

function findSeries(change: Change): string | null {
  if (change.kind === 'value') return isKeyOf(change, 'totem', 'config_version') ? 'version' : null;
  if (change.kind !== 'address') return change.kind;
  return `address ${change.link} ${change.before === null ? 'added' : change.after === null ? 'removed' : 'changed'}`;
}

function planChanges(documents: Edit, dialect: Dialect): PlannedChange[] {
  const { changes } = documents;
  const outcomes = changes.map((change) => (dialect === 'bundled' ? bundledOutcome : outcomeOf)(change, documents));
  // qnetd refuses a client whose settings differ from those of the others, so the nodes cannot restart one by one.
  const restartsTogether = outcomes.includes(QDEVICE) && outcomes.some(({ effect }) => effect === 'rolling-restart');
  const planned = changes.map((change, index): PlannedChange => {
    const own = outcomes[index] ?? NONE;
    const series = findSeries(change);
    const outcome = restartsTogether && own === QDEVICE ? { ...own, effect: WHOLE.effect } : own;
    return {
      sentence: sentenceOf(change, { document: documents.after, dialect }),
      effect: outcome.effect,
      reload: outcome.reload,
      advice: outcome.advice ?? null,
      nodeIds: 'node' in change && change.node.nodeId !== null ? [change.node.nodeId] : [],
      ...(series !== null && { series }),
      ...(outcome.needsSecondReload && { needsSecondReload: true }),
      at: change.at,
    };
  });
  return dialect === 'bundled' ? [...planned, ...planDefaultTransport(documents)] : planned;
}

/** Without a transport key, `rrp_mode` and `ringnumber` switch the bundled engine between knet and multicast. */
function planDefaultTransport({ after, before, changes }: Edit): PlannedChange[] {
  const [old, next] = [before, after].map(bundledTransport);
  if (old === next || changes.some((change) => isKeyOf(change, 'totem', 'transport'))) return [];
  const cause = changes.find(
    (change) =>
      change.kind === 'value' && change.section.startsWith('totem') && /^(rrp_mode|ringnumber)$/.test(change.name),
  );
  return [
    {
      ...WHOLE,
      sentence: `The transport changes from ${old} to ${next}: its default is udp (multicast) in a file with rrp_mode or ringnumber.`,
      advice: `To avoid the restart, add "transport: ${old}" to totem.`,
      nodeIds: [],
      at: cause?.at ?? placeOfKey(after, 'totem', 'transport'),
    },
  ];
}

/** The way in which an apply brings a file into effect. */
export type Method = 'reload' | 'rolling-restart' | 'whole-restart';

export const methodOf = (changes: readonly Pick<PlannedChange, 'effect'>[]): Method =>
  (['whole-restart', 'rolling-restart'] as const).find((one) => changes.some(({ effect }) => effect === one)) ??
  'reload';

/** The nodes restart one after the other only if the cluster keeps quorum without any one of them. */
export function methodOn(
  wanted: Method,
  { members, quorum }: Pick<KnownRing, 'members'> & { readonly quorum: Votes },
): Method {
  if (wanted !== 'rolling-restart') return wanted;
  const ring = members.filter(({ state }) => state === 'member');
  const canSpare = ({ nodeId }: KnownMember): boolean =>
    afterFailures([nodeId], ring, quorum, 'corosync').votes >= quorum.quorum;
  return ring.length > 1 && ring.every(canSpare) ? wanted : 'whole-restart';
}

/** Without the live state, all nodes of the old file count as online. */
export function methodOfChange(before: string, after: string, facts: ConfFacts): Method {
  const { ring: nodes, quorum } = votingOf(model(parse(before)), facts);
  return methodOn(
    methodOf(plannedChanges(before, after, facts.dialect)),
    facts.ring ?? { quorum, members: nodes.map((node) => ({ ...node, name: null, state: 'member' })) },
  );
}

/** Does a reload report success and ignore the change? */
export const isSilent = ({ reload }: PlannedChange): boolean => reload === 'ignores';

interface Documents {
  readonly before: ConfDocument;
  readonly after: ConfDocument;
}

const TWO_STEPS =
  'To avoid the restart, add a new link with the new addresses and apply that change. Then remove the old link.';

function outcomeOf(change: Change, documents: Documents): Outcome {
  switch (change.kind) {
    case 'node-added':
      return { ...LIVE, advice: 'Start the new node after the other nodes have loaded the file.' };
    case 'node-removed':
      return { ...LIVE, advice: 'Stop the node first. Otherwise it keeps running on its own, without quorum.' };
    case 'node-renamed':
      return {
        ...LIVE,
        advice: "Change the node's host name too, or Corosync may not find the node's entry at the next start.",
      };
    case 'votes':
      return LIVE;
    case 'node-renumbered':
      // To Corosync, the node that had this id has got other addresses.
      if (model(documents.before).nodelist.some(({ nodeId }) => nodeId === change.node.nodeId))
        return { effect: 'whole-restart', reload: 'refuses' };
      return {
        effect: 'whole-restart',
        reload: 'destroys',
        advice: 'Remove the node and add it again with the new node ID.',
      };
    case 'address':
      return addressOutcome(change, documents);
    case 'value':
      return change.section === 'totem.interface'
        ? interfaceOutcome(change, documents)
        : valueOutcome(change, documents);
  }
}

function addressOutcome(
  { node, link, before, after }: Extract<Change, { kind: 'address' }>,
  documents: Documents,
): Outcome {
  if (before !== null && after !== null) {
    const others = linksOf(documents.before).filter((one) => one !== link);
    const advice =
      others.length === 0
        ? TWO_STEPS
        : `To avoid the restart, remove link ${link} and apply that change. Then add the link again with the new addresses.`;
    return { effect: 'whole-restart', reload: 'refuses', advice };
  }
  // Corosync treats a node without addresses as missing (measured: "missing-addr").
  if (after === null && node.addresses.length === 0) return { effect: 'live', reload: 'destroys' };
  return LIVE;
}

const transportOf = (document: ConfDocument): string => entryAt(document, 'totem', 'transport')?.value ?? 'knet';

type ValueChange = Extract<Change, { kind: 'value' }>;

function interfaceOutcome(change: ValueChange, { before, after }: Documents): Outcome {
  const link = change.link ?? 0;
  // All settings of a link apply when the link itself is added or removed.
  if (!linksOf(before).includes(link) || !linksOf(after).includes(link)) return LIVE;
  switch (change.name) {
    case 'knet_transport':
      if (!differs(change, 'udp') || transportOf(after) !== 'knet') return NONE;
      return {
        effect: 'whole-restart',
        reload: 'refuses',
        advice: `To avoid the restart, remove link ${link} and apply that change. Then add the link again with the new protocol.`,
      };
    case 'mcastport':
      // The log and cmap show the new port, but the socket keeps the old one (seen with ss).
      return differs(change, String(5405 + link)) ? WHOLE : NONE;
    case 'bindnetaddr':
      // The nodelist overwrites it for a link with addresses (measured).
      return transportOf(after) === 'udp' ? WHOLE : NONE;
    case 'mcastaddr':
    case 'broadcast':
    case 'ttl':
      return transportOf(after) === 'udp' ? WHOLE : NONE;
    default:
      return generalOutcome(change);
  }
}

const SECOND_RELOAD = 'If you install the file manually, run "corosync-cfgtool -R" twice.';

/**
 * A reload derives knet's ping timers from the token that ran before it, so they lag one reload behind (measured on 3.1.7).
 * Corosync has fixed that after 3.1.10, in commit 29206cdf.
 */
function tokenOutcome({ before, after }: Documents): Outcome {
  if (transportOf(after) !== 'knet') return LIVE;
  const [old, next] = [before, after].map((document) => derivedValues(document, 'corosync3'));
  const written = cmapOf(after);
  for (const link of linksOf(after)) {
    const stale = ['knet_ping_interval', 'knet_ping_timeout'].flatMap((name) => {
      const [was, wanted] = [old, next].map((values) => values?.get(`totem.interface.${name}#${link}`)?.value);
      const isDerived = !wholeNumber(written.get(`totem.interface.${link}.${name}`) ?? null);
      return isDerived && was !== undefined && was !== wanted ? `${name} ${was} ms instead of ${wanted} ms` : [];
    });
    if (stale.length > 0)
      return {
        ...LIVE,
        advice: `Corosync up to 3.1.10 keeps the ping timers derived from the old token timeout until its next reload or restart: ${stale.join(', ')}. ${SECOND_RELOAD}`,
        needsSecondReload: true,
      };
  }
  return LIVE;
}

function valueOutcome(change: ValueChange, documents: Documents): Outcome {
  const { after } = documents;
  if (isKeyOf(change, 'totem', 'token', 'token_coefficient')) return tokenOutcome(documents);
  if (change.section === 'totem' && change.name === 'config_version') return NONE;
  const fact = keyFact(change.section, change.name);
  const standard = fact === null ? null : standardOf(fact, 'corosync3', transportOf(after));
  const outcome = generalOutcome(change);
  if (outcome.effect === 'live' || differs(change, standard)) return outcome;
  return NONE;
}

function generalOutcome({ section, name }: ValueChange): Outcome {
  const fact = keyFact(section, name);
  // Not known are the commands of quorum.device.heuristics, exec_NAME.
  if (section.startsWith('quorum.device') && fact?.effect !== 'none') return QDEVICE;
  if (fact === null || fact.effect === 'none') return NONE;
  if (fact.effect === 'live') return LIVE;
  return WHOLE_RESTART_KEYS.has(`${section}.${name}`) ? WHOLE : ROLLING;
}

/** Compares the values; a missing one counts as the default. */
function differs({ before, after }: ValueChange, standard: string | null): boolean {
  const one = before ?? standard;
  const other = after ?? standard;
  const a = wholeNumber(one);
  const b = wholeNumber(other);
  return a !== null && b !== null ? a !== b : one !== other;
}

/** The bundled engine applies what it can at a reload, and reports the changes that need a restart. */
function bundledOutcome(change: Change, documents: Documents): Outcome {
  switch (change.kind) {
    case 'node-added':
    case 'node-removed':
    case 'node-renamed':
    case 'votes':
    case 'address':
      return LIVE;
    case 'node-renumbered':
      return { effect: 'whole-restart', reload: 'refuses' };
    case 'value': {
      if (change.section === 'totem.interface') return bundledInterface(change, documents);
      const path = `${change.section}.${change.name}`;
      const read = BUNDLED_IN_EFFECT[path];
      if (read === undefined) return bundledOutcomeOf(change, BUNDLED_DEFAULTS[path] ?? null);
      return read(documents.before) === read(documents.after) ? NONE : bundledOutcomeOf(change, null);
    }
  }
}

/** The defaults of these keys depend on other keys, so the values in effect are compared. */
const BUNDLED_IN_EFFECT: Readonly<Record<string, (document: ConfDocument) => string | null>> = {
  'totem.transport': bundledTransport,
  'totem.crypto_cipher': (document) => encryptionOf(model(document).totem).cipher,
  'totem.crypto_hash': (document) => encryptionOf(model(document).totem).hash,
};

function bundledInterface(change: ValueChange, { before, after }: Documents): Outcome {
  const link = change.link ?? 0;
  if (!linksOf(before).includes(link) || !linksOf(after).includes(link)) return LIVE;
  const isMulticast = bundledTransport(after) === 'udp';
  switch (change.name) {
    case 'mcastport':
      return bundledOutcomeOf(change, String(bundledTransport(after) === 'knet' ? 5405 + link : 5405));
    case 'mcastaddr':
      return isMulticast ? bundledOutcomeOf(change, null) : NONE;
    case 'ttl':
      return isMulticast ? bundledOutcomeOf(change, '1') : NONE;
    default:
      return bundledOutcomeOf(change, null);
  }
}

/** `standard`: the engine's default, where a value can be the same as none. */
function bundledOutcomeOf(change: ValueChange, standard: string | null): Outcome {
  const path = `${change.section}.${change.name}`;
  if (!isBundledKey(path)) return NONE;
  const effect = BUNDLED_KEYS[path];
  if (effect === 'live') return LIVE;
  if (standard !== null && !differs(change, standard)) return NONE;
  return effect === 'whole-restart' ? WHOLE : ROLLING;
}

const BUNDLED_DEFAULTS: Readonly<Record<string, string>> = {
  'totem.rrp_mode': 'none',
  'totem.secauth': 'off',
  'totem.link_mode': 'passive',
  'totem.ip_version': 'ipv6-4',
};

const WHO_RESTARTS: Readonly<Record<Effect, string>> = {
  none: '',
  live: '',
  'rolling-restart': 'the cluster engine is restarted on every node, one at a time',
  'whole-restart': 'the cluster engine is restarted on all nodes at once',
};

/**
 * The changes that a reload of this file would not bring into effect. `corosync-cfgtool -R` reports "Done" for most of them.
 */
export function reloadFindings(running: string, text: string, dialect: Dialect = 'corosync3'): Diagnostic[] {
  return plannedChanges(running, text, dialect).flatMap((change): Diagnostic[] => {
    const { sentence, effect, reload, advice, at, series } = change;
    const rest = advice === null ? '' : ` ${advice}`;
    const made = (rule: string, message: string, why: string): Diagnostic => ({
      rule,
      severity: 'warning',
      ...at,
      message,
      why: why + rest,
      fix: null,
      key: null,
      timeBomb: false,
      ...(advice !== null && { advice }),
      ...(series === 'node-renumbered' && rule !== 'needs-restart' && { topic: 'nodeid' }),
    });
    switch (reload) {
      case 'takes':
        return [];
      case 'ignores':
        return [
          made(
            'needs-restart',
            `${sentence} This requires a restart.`,
            `A reload reports success, but the change has no effect until ${WHO_RESTARTS[effect]}.`,
          ),
        ];
      case 'refuses':
        return [
          made(
            'reload-refused',
            `${sentence} This requires a restart.`,
            `A reload fails, so no change in this file takes effect until ${WHO_RESTARTS[effect]}.`,
          ),
        ];
      case 'destroys':
        return [
          made(
            'reload-destroys',
            sentence,
            'Corosync accepts the change on reload, but the node is then disconnected from the cluster.',
          ),
        ];
    }
  });
}
