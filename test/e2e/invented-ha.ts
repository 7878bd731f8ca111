/** High availability on clusters that do not exist. The page is the real one, and its requests are recorded. */
import type { HaCalls, HaRequest, HaPlan, HaResource, HaRuleRequest, HaView } from '../../electron/host/api.ts';

export function inventedResource(name: string, node: string | null, more: Partial<HaResource> = {}): HaResource {
  const [, digits = null] = /^(?:vm|ct):(\d+)$/.exec(name) ?? [];
  return {
    id: name.replace(':', '-'),
    name,
    vmid: digits === null ? null : Number(digits),
    group: null,
    state: node === null ? 'stopped' : 'running',
    nodes: node === null ? [] : [node],
    isWanted: true,
    isManaged: true,
    onlyOn: null,
    failures: [],
    ...more,
  };
}

export const NO_HA: HaView = {
  by: 'pacemaker',
  canChange: true,
  pacemaker: 'absent',
  reason: null,
  isPaused: false,
  isQuorate: false,
  nodes: [],
  resources: [],
  rules: [],
  checks: [],
  fencing: { kind: 'none', devices: [], resets: [] },
};

export const inventedHa = (resources: readonly HaResource[], more: Partial<HaView> = {}): HaView => ({
  ...NO_HA,
  pacemaker: 'running',
  isQuorate: true,
  resources,
  nodes: ['pve1', 'pve2', 'pve3'].map((name) => ({ name, state: 'online' })),
  fencing: { kind: 'watchdog', devices: [], resets: [] },
  ...more,
});

export interface InventedHa {
  shown: HaView;
  readonly requests: HaRequest[];
  readonly rules: HaRuleRequest[];
  /** The resources whose error the page has cleared. */
  readonly cleared: string[];
  readonly calls: HaCalls;
}

/**
 * Assign the result to the served app before the page is opened. A plan is possible once it says how failed nodes are fenced.
 */
export function inventedHaCalls(): InventedHa {
  const begun = { operation: 'invented' };
  const planOf = ({ fencing, names }: HaRequest): HaPlan => {
    const isPossible = fencing !== null || state.shown.fencing.kind !== 'none';
    return {
      isPossible,
      offer: { agents: [], hasWatchdogs: false, hasSoftdog: true },
      checks: [
        {
          id: 'engine',
          title: 'Corosync as the engine',
          state: 'warn',
          detail:
            'Pacemaker requires Corosync, so the cluster is switched to Corosync first. Writes to /etc/pve pause for a moment.',
        },
        { id: 'votes', title: 'A majority without any one node', state: 'pass', detail: '3 nodes vote.' },
        { id: 'nodes', title: 'Pacemaker on every node', state: 'pass', detail: 'It is installed everywhere.' },
        {
          id: 'fencing',
          title: 'Fencing',
          state: isPossible ? 'pass' : 'fail',
          detail: isPossible
            ? 'Each node has a watchdog.'
            : 'A node that does not answer may still run its guests. They may start elsewhere only after it was fenced, that is, switched off or restarted for certain.',
        },
        {
          id: names.join().replace(':', '-'),
          title: names.join(),
          state: 'pass',
          detail: 'Its disks are available on all nodes.',
        },
      ],
      steps: [
        { id: 'ha-engine', title: 'Move the cluster to Corosync', command: 'pvecm move-engine corosync' },
        { id: 'ha-fencing', title: 'Set up and try fencing', command: null },
        { id: 'ha-resources', title: `Add ${names.join()} to Pacemaker`, command: null },
      ],
    };
  };
  const state: InventedHa = {
    shown: NO_HA,
    requests: [],
    rules: [],
    cleared: [],
    calls: {
      haState: () => Promise.resolve(state.shown),
      planHa: (_cluster, request) => Promise.resolve(planOf(request)),
      fenceParameters: () => Promise.resolve(null),
      addToHa: (_cluster, request) => (state.requests.push(request), Promise.resolve(begun)),
      removeFromHa: () => Promise.resolve(begun),
      setHaRule: (_cluster, rule) => (state.rules.push(rule), Promise.resolve('Done.')),
      clearHaError: (_cluster, name) => (state.cleared.push(name), Promise.resolve('Done.')),
      recoverGuests: () => Promise.resolve(begun),
      pauseHa: (_cluster, isPaused) => {
        state.shown = { ...state.shown, isPaused };
        return Promise.resolve();
      },
    },
  };
  return state;
}
