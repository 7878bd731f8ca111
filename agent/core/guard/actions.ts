/** Lists every action that changes a cluster or a host, and what it needs. guard.ts holds these needs against the present state. */

export interface Rule<Procedure extends string = string> {
  /** The type of cluster must have this procedure. */
  readonly procedure?: Procedure;
  /** `writable` concerns only clusters with /etc/pve. `all-nodes` includes `quorum`. */
  readonly needs?: 'one-node' | 'writable' | 'quorum' | 'all-nodes';
  /** The action cannot run beside another change of its cluster, or of its host. */
  readonly waitsFor?: 'cluster' | 'host';
  /** The action concerns one node, which must be in this state. Any node but the last one is `removable`. */
  readonly node?: 'online' | 'connected' | 'removable';
  /** The action concerns hosts, which must be fit for this purpose. */
  readonly host?: 'connected' | 'agent' | 'agent-removal' | 'creation' | 'join';
  /** The action brings a broken cluster back, so no fault blocks it, and no other change does for long. Read-only mode does. */
  readonly isEmergency?: true;
  /** The action ends work that has already begun, for example under an earlier release. */
  readonly endsWork?: true;
  /** The action is possible while a node has the agent of another release. So is one that ends work. */
  readonly allowsOtherAgent?: true;
}

const RECONFIGURES = { needs: 'quorum', waitsFor: 'cluster' } as const;
const NEEDS_ALL = { needs: 'all-nodes', waitsFor: 'cluster' } as const;

export const ACTIONS = {
  'apply-conf': { needs: 'writable', waitsFor: 'cluster' },
  'change-links': { ...RECONFIGURES, procedure: 'liveChange' },
  'change-addresses': { ...NEEDS_ALL, procedure: 'addressChange' },
  'rename-cluster': { ...NEEDS_ALL, procedure: 'liveChange' },
  'move-engine': { ...NEEDS_ALL, procedure: 'engine' },
  'restart-engine': { waitsFor: 'cluster', node: 'connected', procedure: 'engine' },
  // Older agents allow no repair and no removal, so the upgrade must work on a broken cluster.
  'upgrade-agents': { waitsFor: 'cluster', procedure: 'agentUpgrade', allowsOtherAgent: true },
  dissolve: { ...NEEDS_ALL, procedure: 'dissolution' },

  'create-cluster': { waitsFor: 'host', host: 'creation' },
  join: { ...RECONFIGURES, host: 'join', procedure: 'join' },
  // The removal of a dead node may restore quorum.
  'remove-node': { needs: 'one-node', waitsFor: 'cluster', node: 'removable', procedure: 'removal' },
  'separate-node': { waitsFor: 'cluster', node: 'connected', procedure: 'separation' },
  'rename-node': { ...RECONFIGURES, node: 'online', procedure: 'rename' },
  'clean-up': { ...RECONFIGURES, procedure: 'leftovers' },
  'add-qdevice': { ...NEEDS_ALL, procedure: 'qdevice' },
  'remove-qdevice': { ...RECONFIGURES, procedure: 'qdeviceRemoval' },

  'begin-standby': { waitsFor: 'cluster' },
  'end-standby': {},
  'begin-rolling': { ...RECONFIGURES, procedure: 'rolling' },
  'continue-rolling': { allowsOtherAgent: true },
  drill: { ...NEEDS_ALL, procedure: 'drill' },
  'move-back': RECONFIGURES,
  'shut-down-cluster': { ...RECONFIGURES, procedure: 'shutdown' },
  'start-cluster': { endsWork: true },
  'end-change': { endsWork: true },
  retry: { waitsFor: 'cluster', allowsOtherAgent: true },

  repair: { isEmergency: true },
  'force-quorum': { isEmergency: true },
  'wake-node': { isEmergency: true },
  'recover-guests': { isEmergency: true },

  // A key can be revoked in any state of the cluster.
  'change-monitoring-keys': {},

  'apply-firewall': { needs: 'writable', waitsFor: 'cluster', procedure: 'firewall' },
  'create-bridge': { ...RECONFIGURES, procedure: 'bridges' },
  'edit-files': { needs: 'writable', procedure: 'files' },
  'edit-storage': { needs: 'writable', procedure: 'storageEditing' },
  /** Adds an image, or writes the file that proves a storage to be shared. */
  'write-storage': { procedure: 'storageEditing' },

  'control-guests': { needs: 'writable', procedure: 'guests' },
  'stop-guests': { procedure: 'guests' },
  'edit-guests': { needs: 'writable', procedure: 'guestEditing' },
  'edit-backup-jobs': { needs: 'writable', procedure: 'backupJobs' },
  'set-up-ha': { needs: 'writable', waitsFor: 'cluster', procedure: 'haSetup' },
  'set-up-fencing': { ...RECONFIGURES, procedure: 'fencing' },
  'clear-ha-error': { needs: 'writable', procedure: 'haControl' },
  'disarm-ha': { needs: 'writable', waitsFor: 'cluster', procedure: 'haControl' },
  'arm-ha': { needs: 'writable', procedure: 'haControl' },

  'install-agent': { waitsFor: 'host', host: 'agent', allowsOtherAgent: true },
  'uninstall-agent': { waitsFor: 'host', host: 'agent-removal', allowsOtherAgent: true },
  'stand-alone': { waitsFor: 'host', host: 'connected' },
  'refresh-packages': { host: 'connected' },
  /** The app writes by itself, for example the result of a health check. */
  'background-write': {},
} as const satisfies Record<string, Rule>;

export type Action = keyof typeof ACTIONS;

export type NeededProcedure = Extract<(typeof ACTIONS)[Action], { procedure: string }>['procedure'];

export const ruleOf = (action: Action): Rule<NeededProcedure> => ACTIONS[action];

/** `kind` is that of a request or a question about guests. A guest can be switched off without quorum. */
export function findGuestAction(kind: string): Action {
  if (['shut-down', 'stop', 'resume'].includes(kind)) return 'stop-guests';
  if (['backup-job', 'remove-backup-job'].includes(kind)) return 'edit-backup-jobs';
  return ['start', 'reboot', 'move', 'spread'].includes(kind) ? 'control-guests' : 'edit-guests';
}
