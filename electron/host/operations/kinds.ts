/** The properties of each kind of operation. A new procedure adds one row. */
import type { ChangeEffect } from '../../../agent/core/health/cluster/facts.ts';
import { ALL_EFFECTS } from '../../../agent/core/health/cluster/running-changes.ts';
import type { OperationKind } from '../api.ts';

interface KindRules {
  /** The effects on all nodes of its cluster. A trial reports its restarts itself. */
  readonly effects?: readonly ChangeEffect[];
  /**
   * When it checks the workloads of its cluster. `trial`: after Keep or the rollback; until then the trial compares them itself.
   * `restores`: at its end, and it also answers for those that were down before. An operation on guests verifies its own guests.
   */
  readonly checksWorkloads?: 'end' | 'trial' | 'restores';
  /** It may start beside an operation that admits a repair. */
  readonly isEmergency?: true;
  /** The next step after an exit of the app has interrupted it. */
  readonly afterExit?: string;
}

export const HOW_TO_CONTINUE = 'To continue, open the same file and click "Build cluster…" again.';

const CHANGES_MEMBERS = { effects: ['files', 'membership', 'ha'], checksWorkloads: 'end' } as const;

export const KINDS: Readonly<Record<OperationKind, KindRules>> = {
  create: { effects: ALL_EFFECTS, afterExit: HOW_TO_CONTINUE },
  'stand-alone': { effects: ALL_EFFECTS },
  dissolve: { effects: ALL_EFFECTS },
  'move-engine': { effects: ALL_EFFECTS, checksWorkloads: 'end' },
  'restart-engine': { effects: ALL_EFFECTS, checksWorkloads: 'end' },
  'emergency-conf': { effects: ALL_EFFECTS, checksWorkloads: 'restores', isEmergency: true },
  repair: { effects: ALL_EFFECTS, checksWorkloads: 'restores', isEmergency: true },
  join: CHANGES_MEMBERS,
  'remove-node': CHANGES_MEMBERS,
  'add-qdevice': CHANGES_MEMBERS,
  'remove-qdevice': CHANGES_MEMBERS,
  'live-change': CHANGES_MEMBERS,
  'apply-conf': { effects: ['files', 'ha'], checksWorkloads: 'trial' },
  'apply-firewall': { checksWorkloads: 'trial' },
  'keep-running': { effects: ['ha'], checksWorkloads: 'end' },
  'set-up-fencing': { effects: ['ha'], checksWorkloads: 'end' },
  'finish-change': { effects: ['files'], checksWorkloads: 'end', isEmergency: true },
  'wake-node': { checksWorkloads: 'restores' },
  'create-bridge': { checksWorkloads: 'end' },
  'upgrade-agents': { checksWorkloads: 'end' },
  'shut-down-cluster': {},
  rolling: {},
  drill: {},
  'test-network': {},
  'change-guests': {},
  'change-storage': {},
  'download-image': {},
  'install-agent': {},
  'uninstall-agent': {},
};
