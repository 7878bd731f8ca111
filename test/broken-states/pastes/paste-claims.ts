/** Compares the answer to a paste with the real state of its cluster. It shares no code with the app. Pure. */
import type { Finding } from '../../../agent/core/health/finding.ts';
import type { Answer } from '../../unit/intake/assess-text.ts';
import { findQuoratePartitions, hasSplitBrain } from '../oracle.ts';
import { parseReadings, type NodeReading } from '../tool-output.ts';
import type { PastedState } from './recorded-pastes.ts';

const when = (condition: boolean, mistake: string): string[] => (condition ? [mistake] : []);

/** Corosync calls a node of Proxmox VE by its address or its id. */
const toName = (name: string): string => name.replace(/^(?:node |(?:\d+\.){3})(\d)$/, 'hp$1').toLowerCase();

function isMissed({ corosync: own, name }: NodeReading, nodes: readonly NodeReading[]): boolean {
  const lacks = ({ corosync, pacemaker }: NodeReading): boolean =>
    corosync?.members.includes(own?.nodeId ?? 0) === false || pacemaker?.online.includes(name) === false;
  return own === null || nodes.some(lacks);
}

/** Tells whether the real state has this fault. A fault that is not listed is never right in these states. */
function isTrue(
  { fault, message, nodes: names, subjects = [] }: Finding,
  { name: state, tools, type }: PastedState,
): boolean {
  const nodes = parseReadings(tools);
  const named = nodes.filter(({ name }) => names.map(toName).includes(name));
  const holds = (test: (node: NodeReading) => boolean): boolean =>
    named.length > 0 ? named.every(test) : nodes.some(test);
  const isDown = (id: string): boolean =>
    nodes.some(({ pacemaker }) => pacemaker?.resources.some((own) => own.id === id && own.role !== 'Started'));
  const truths: Readonly<Record<string, () => boolean>> = {
    // Its lines are compared with the paste.
    'printed-trouble': () => true,
    'no-quorum': () => holds(({ corosync }) => corosync?.votes?.isQuorate !== true),
    'node-absent': () =>
      holds((node) => isMissed(node, nodes)) || (message.includes('do not say whose') && state.includes('QDevice')),
    'witness-no-vote': () =>
      nodes.every(
        (node) => (names.length > 0 && !named.includes(node)) || !/ A,V,.*\(local\)/.test(tools[node.name] ?? ''),
      ),
    'split-brain': () => findQuoratePartitions(nodes).length > 1,
    'running-twice': () => hasSplitBrain(nodes),
    'forced-quorum': () =>
      holds(({ corosync }) => (corosync?.votes?.expected ?? nodes.length) < nodes.length) &&
      (!message.includes('is forced') || state.includes('quorum forced')),
    'link-down': () => nodes.some(({ corosync }) => corosync?.links.some(({ down }) => down.length > 0)),
    stopped: () => holds(({ corosync }) => corosync === null),
    'pacemaker-stopped': () => holds(({ pacemaker }) => pacemaker === null),
    'ha-stopped': () => holds(({ pacemaker }) => pacemaker === null),
    'no-tree': () => holds(({ proxmox }) => proxmox === null),
    'no-dc': () => nodes.some(({ pacemaker }) => pacemaker?.dc === null),
    'ha-paused': () => nodes.some(({ pacemaker }) => pacemaker?.isInMaintenance),
    'resource-unmanaged': () => nodes.some(({ pacemaker }) => pacemaker?.isInMaintenance),
    'ha-not-running': () => subjects.every((id) => isDown(id.toLowerCase())),
    'dependency-down': () => subjects.every((id) => isDown(id.toLowerCase())),
    'not-promoted': () => nodes.some(({ pacemaker }) => pacemaker?.resources.every(({ role }) => role !== 'Promoted')),
    'ha-failed': () => /fail|cannot start/.test(state),
    'fail-count': () => /fail|cannot start/.test(state),
    'past-failures': () => /fail|cannot start/.test(state),
    'clone-instance-failed': () => state === 'replica cannot start',
    'awaiting-fencing': () => /fencing fails|boots alone/.test(state),
    'fencing-failed': () => state.startsWith('cut off'),
    'last-fencing-failed': () => state.startsWith('cut off'),
    'guest-failed': () => nodes.some(({ proxmox }) => proxmox?.services.some((own) => own.state === 'error')),
    'lrm-dead': () =>
      holds(
        ({ corosync, stoppedHaUnits }) =>
          stoppedHaUnits.length > 0 || corosync?.members.length !== nodes.length || state.startsWith('pve-cluster'),
      ),
    'no-ha-manager': () => /cut off|forced|Corosync stopped/.test(state),
    'not-enabled': () => type === 'pcs',
    'ha-not-enabled': () => state === 'LRM disabled',
  };
  return truths[fault ?? '']?.() ?? false;
}

/** No paste can show any of this. */
const NEVER = /SSH|different software|remove (?:those|the) node|hung task|No workload is down|is healthy/i;

export function findFalseStatements(answer: Answer, state: PastedState): string[] {
  const nodes = parseReadings(state.tools);
  const ofNodes = answer.members.flatMap(({ name, state: shown }) => {
    const node = nodes.find((own) => own.name === toName(name));
    if (node === undefined) return when(name !== 'the node', `${name} does not exist`);
    if (shown === 'online') return when(node.corosync === null && node.proxmox === null, `${name} is called online`);
    if (shown === 'standby') return when(state.name !== 'standby', `${name} is said to be in standby`);
    return when(shown !== 'unknown' && !isMissed(node, nodes), `${name} is called ${shown}`);
  });
  const runsEverywhere = (id: string): boolean =>
    nodes.every(({ pacemaker }) => pacemaker === null || pacemaker.online.length === nodes.length) &&
    nodes.some(({ pacemaker }) =>
      pacemaker?.resources.some((own) => own.id === id && /^(?:Started|Promoted)$/.test(own.role)),
    );
  return [
    ...ofNodes,
    ...answer.passed.map((check) => `the check ${check} has passed`),
    ...answer.faults.flatMap((found) => when(!isTrue(found, state), `${found.fault}: ${found.message}`)),
    ...answer.outages.flatMap(({ fate, id }) =>
      when(fate === 'down' && runsEverywhere(id.toLowerCase()), `${id} is called down`),
    ),
    ...[answer.headline, ...answer.sentences].filter((sentence) => NEVER.test(sentence)),
  ];
}

const TROUBLE =
  /FAILED|UNCLEAN|OFFLINE|Stopped(?::|$| \()|returned '|could not be executed| failed: |fail-count=|WITHOUT quorum|DC: NONE|Quorate: No|Activity blocked|disconnected|Connectivity is|old timestamp|, error\)|No quorum|management is DISABLED|No stonith|: standby|Active: (?:inactive|failed)|inactive\/|^Cannot |^Could not |^Error: |refused$|parser error|\((?:maintenance|unmanaged|disabled)\)$/;

const squeeze = (text: string): string => text.replace(/\s+/g, '').toLowerCase();

/** Lists the lines that the tools mark as trouble, and that the user does not get to see. */
export function findLostTrouble(answer: Answer, outputs: string): string[] {
  const shown = squeeze(answer.quotes.join('\n'));
  return outputs
    .split('\n')
    .map((line) => line.replace(/^[\s*]+|[\s*]+$/g, '').replace(/\s+/g, ' '))
    .filter(
      (line) =>
        TROUBLE.test(line) &&
        !/^(?:Clone Set|Resource Group)| notice: |watchdog closed/.test(line) &&
        !shown.includes(squeeze(line)),
    );
}
