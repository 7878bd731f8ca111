/** Prints the state of high availability. Pure. */
import type { HaNode, HaResource, HaRule, HaState } from '../../core/pacemaker/ha-state.ts';
import { formatChecks, time } from '../pvecm-output.ts';

export function haText(state: HaState): string {
  const missing = state.checks.filter(({ state: verdict }) => verdict !== 'pass');
  if (state.runsElsewhere === true) return formatChecks(missing);
  if (state.pacemaker === 'absent')
    return `High availability is not set up. Run "pvecm ha add GUEST --plan" to see the prerequisites.\n${formatChecks(missing)}`;
  if (state.pacemaker === 'stopped') return `Pacemaker is not running on this node: ${state.reason ?? ''}\n`;
  const { fencing, isPaused, isQuorate, nodes, resources, rules } = state;
  const names = new Map(resources.map(({ id, name }) => [id, name]));
  return [
    ...(isPaused
      ? ['Pacemaker is in maintenance mode: it does not start, stop or fence anything until you run "pvecm ha resume".']
      : []),
    ...(isPaused && fencing.kind === 'watchdog' ? ['The watchdog still resets a node that loses quorum.'] : []),
    ...(isQuorate ? [] : ['Pacemaker does not start resources without quorum.']),
    formatChecks(missing).trimEnd(),
    table(nodes.map(({ isOutside = false, name, state: node }) => [name, isOutside ? 'not in HA' : NODE_WORDS[node]])),
    table(resources.map((one) => [one.name, resourceWords(one), one.group === null ? '' : `in ${one.group}`])),
    ...resources.flatMap(({ failures: [last], name, state: now }) =>
      last === undefined || now === 'running' || now === 'moving'
        ? []
        : [`${name}: ${last.operation} failed on ${last.node}: ${last.reason}`],
    ),
    ...rules.flatMap((rule) => ruleWords(rule, names) ?? []),
    ...fencing.devices.map(({ agent, id, runsOn, targets }) => {
      const resets = targets.length === 0 ? 'fences failed nodes' : `fences ${targets.join(', ')}`;
      return `${id} (${agent}) ${resets}${runsOn === null ? ', stopped' : `, monitored by ${runsOn}`}`;
    }),
    ...fencing.resets.map(
      ({ atMs, isConfirmation, node, state: reset }) =>
        `${node} ${isConfirmation ? 'was confirmed as off' : FENCING_WORDS[reset]}${atMs === null ? '' : `, ${time(atMs)}`}`,
    ),
  ]
    .filter((line) => line !== '')
    .join('\n')
    .concat('\n');
}

const NODE_WORDS: Readonly<Record<HaNode['state'], string>> = {
  online: 'online',
  pending: 'starts',
  standby: 'standby: resources are moved away',
  maintenance: 'maintenance mode: not managed',
  offline: 'off',
  unclean: 'failed; fencing is pending',
};

const FENCING_WORDS = { done: 'was fenced', failed: 'could NOT be fenced', running: 'is being fenced' } as const;

const STATE_WORDS: Readonly<Record<HaResource['state'], string>> = {
  running: 'runs',
  starting: 'starts',
  stopping: 'stops',
  moving: 'migrates',
  stopped: 'off',
  failed: 'FAILED',
  blocked: 'FAILED, manual intervention required',
};

function resourceWords({ awayStorages = [], isManaged, isWanted, nodes, onlyOn, state }: HaResource): string {
  const place = nodes.length === 0 ? '' : ` on ${nodes.join(', ')}`;
  return [
    `${STATE_WORDS[state]}${place}`,
    ...awayStorages.map((id) => `storage ${id} is UNAVAILABLE`),
    ...(isWanted ? [] : ['stopped by an administrator']),
    ...(isManaged ? [] : ['unmanaged']),
    ...(onlyOn === null ? [] : [`can run on ${onlyOn.join(', ')} only`]),
  ].join('; ');
}

/** Describes a rule. Returns null for one that the table shows already. */
function ruleWords({ id, kind, nodes, resources }: HaRule, names: ReadonlyMap<string, string>): string | null {
  const both = resources.map((one) => names.get(one) ?? one).join(' and ');
  if (kind === 'only') return null;
  if (kind === 'prefer') return `${both} prefers ${nodes.join(', ')}`;
  if (kind === 'other') return `${both}: constraint ${id}`;
  return `${both} stay ${kind}`;
}

function table(rows: readonly (readonly string[])[]): string {
  const width = Math.max(0, ...rows.map(([first = '']) => first.length));
  return rows.map(([first = '', ...rest]) => `${first.padEnd(width)}  ${rest.join('  ')}`.trimEnd()).join('\n');
}
