/** The invariant of the apply matrix: a cluster is as it was before the apply, plus what a kept edit promised. Pure. */
import type { Availability } from './availability.ts';
import type { Facts, NodeState } from './node-state.ts';
import { MARKER } from './scenario.ts';

/** `refused`: the new file was never seen on a node, and the app reported an error. */
export type Outcome = 'kept' | 'rolled back' | 'refused';

export interface Report {
  /** `aborted`: a step of the matrix has thrown. */
  readonly outcome: Outcome | 'aborted';
  readonly violations: readonly string[];
  readonly availability: Availability;
}

export interface Expectation {
  readonly before: readonly NodeState[];
  readonly outcome: Outcome;
  readonly promised: Facts;
}

/** Returns one line for each fact of the node that differs from `expected`. */
export const compareFacts = ({ facts, name }: NodeState, expected: Facts): string[] =>
  Object.entries(expected)
    .filter(([fact, value]) => (facts[fact] ?? '') !== value)
    .map(([fact, value]) => `${name}: ${fact} is "${facts[fact] ?? ''}", expected "${value}"`);

/** A rollback may raise config_version. */
const stripVersion = (text: string): string => text.replace(/^\s*config_version:.*\n/m, '');

function checkFiles(node: NodeState, before: NodeState, outcome: Outcome): string[] {
  return node.files.flatMap(({ isValid, path, text }, index) => {
    const old = before.files[index];
    const file = `${node.name}: ${path}`;
    if (outcome === 'refused' && text === old?.text) return [];
    if (text.trim() === '') return [`${file} is empty or unreadable`];
    if (!isValid) return [`${file} is rejected by corosync -t`];
    if (old?.text.includes('config_version') === false && text.includes('config_version'))
      return [`${file} has got a config_version`];
    if (outcome === 'kept') return text.includes(MARKER) ? [] : [`${file} is not the kept file`];
    if (text.includes(MARKER)) return [`${file} is still the new file`];
    return old?.isValid === true && stripVersion(text) !== stripVersion(old.text)
      ? [`${file} is not the old file`]
      : [];
  });
}

/** Only a kept edit may replace the keys, and only those that were of no use. */
function checkKeys(nodes: readonly NodeState[], { before, outcome }: Expectation): string[] {
  const digestOf = (authkey = ''): string => authkey.replace(/^\d+ \d+ /, '');
  const isShared = (states: readonly NodeState[]): boolean =>
    states.every(({ authkey }) => authkey !== '' && digestOf(authkey) === digestOf(states[0]?.authkey));
  if (outcome === 'kept' && !isShared(before)) return isShared(nodes) ? [] : ['the nodes have no common authkey'];
  return nodes.flatMap(({ authkey, name }, index) =>
    authkey === before[index]?.authkey
      ? []
      : `${name}: the authkey is "${authkey}", and was "${before[index]?.authkey}"`,
  );
}

/** Returns one line for each difference in facts and files. A cluster that is still recovering has some. */
export function findViolations(nodes: readonly NodeState[], expectation: Expectation): string[] {
  const { before, outcome, promised } = expectation;
  const violations = nodes.flatMap((node, index) => {
    const old = before[index];
    if (old === undefined) return [`${node.name} was not read before the apply`];
    const absent = Object.fromEntries(Object.keys(node.facts).map((fact) => [fact, '']));
    return [
      ...compareFacts(node, { ...absent, ...old.facts, ...(outcome === 'kept' && promised) }),
      ...checkFiles(node, old, outcome),
    ];
  });
  const versions = nodes.map(({ configVersion }) => configVersion || '0');
  if (new Set(versions).size > 1) violations.push(`the nodes run different config_versions: ${versions.join(', ')}`);
  const texts = nodes.flatMap(({ files }) => files.map(({ text }) => text));
  if (outcome !== 'refused' && new Set(texts).size > 1) violations.push('the copies of corosync.conf differ');
  return [...violations, ...checkKeys(nodes, expectation)];
}

/** These facts change with the number of nodes. */
const COUNTS_NODES = /^(members|votes|expected votes|QDevice votes|tie_breaker|token|link \d|online |resource db)/;

function findFileFaults(nodes: readonly NodeState[]): string[] {
  const files = nodes.flatMap(({ files: own, name }) => own.map((file) => ({ ...file, name })));
  return [
    ...files.filter(({ isValid }) => !isValid).map(({ name, path }) => `${name}: ${path} is rejected by corosync -t`),
    ...(new Set(files.map(({ text }) => text)).size > 1 ? ['the copies of corosync.conf differ'] : []),
  ];
}

/**
 * Returns one line for each harm that a join or removal has done to the other nodes, whether it succeeded or not.
 * `hasSpare`: whether the app has reported one more member; null after a failure.
 */
export function findDisturbances(
  nodes: readonly NodeState[],
  before: readonly NodeState[],
  hasSpare: boolean | null,
): string[] {
  const own = before[0]?.facts['members'] ?? '';
  const size = own.split(' ').length;
  const members = [...(hasSpare === true ? [] : [own]), ...(hasSpare === false ? [] : [`${own} ${size + 1}`])];
  // two_node implies wait_for_all.
  const followsSize = (fact: string): boolean => COUNTS_NODES.test(fact) || (size === 2 && fact === 'wait_for_all');
  const facts = nodes.flatMap((node, index) => {
    const unchanged = Object.entries(before[index]?.facts ?? {}).filter(([fact]) => !followsSize(fact));
    const seen = node.facts['members'] ?? '';
    return [
      ...compareFacts(node, Object.fromEntries(unchanged)),
      ...(members.includes(seen) ? [] : [`${node.name}: the members are "${seen}"`]),
    ];
  });
  return [...facts, ...findFileFaults(nodes)];
}

/** The tools rewrite corosync.conf in their own layout, so the facts are compared and not the text. */
export const findRoundTripChanges = (nodes: readonly NodeState[], before: readonly NodeState[]): string[] => [
  ...nodes.flatMap((node, index) => compareFacts(node, before[index]?.facts ?? {})),
  ...findFileFaults(nodes),
];

/** `allowed`: the nodes on which Corosync may have restarted. */
export const findRestarts = (
  nodes: readonly NodeState[],
  before: readonly NodeState[],
  allowed: readonly string[],
): string[] =>
  nodes
    .filter(({ corosyncPid, name }, index) => corosyncPid !== before[index]?.corosyncPid && !allowed.includes(name))
    .map(({ name }) => `${name}: Corosync was stopped or restarted, which the plan did not announce`);

export const findLeftovers = (nodes: readonly NodeState[]): string[] =>
  nodes.flatMap(({ leftovers, name }) => (leftovers === '' ? [] : [`${name}: the trial left ${leftovers}`]));

/** With a long token timeout, all other tools show a dead ring as healthy for a minute. */
export const findStalledNodes = (nodes: readonly NodeState[], earlier: readonly NodeState[]): string[] =>
  nodes
    .filter(({ tokensReceived }, index) => tokensReceived === earlier[index]?.tokensReceived)
    .map(({ name }) => `${name}: the token does not arrive`);
