/** A line of a report or a paste that its tool itself marks as trouble. Each one reaches a finding (checks/printed-trouble.ts). */

export type Topic =
  | 'no-quorum'
  | 'missing-votes'
  | 'lowered-votes'
  | 'qdevice'
  | 'link'
  | 'loopback'
  | 'config-versions'
  | 'mutual-absence'
  | 'service-down'
  | 'service-disabled'
  | 'logged'
  | 'no-dc'
  | 'mixed-versions'
  | 'no-fence-device'
  | 'paused'
  | 'unclean'
  | 'fencing'
  | 'fenced'
  | 'offline'
  | 'remote-offline'
  | 'duplicate-node'
  | 'pending'
  | 'standby'
  | 'node-maintenance'
  | 'unhealthy'
  | 'connectivity'
  | 'failed'
  | 'several-nodes'
  | 'disabled'
  | 'unmanaged'
  | 'orphaned'
  | 'replication'
  | 'unpromoted'
  | 'stopped'
  | 'device-stopped'
  | 'changing'
  | 'pcsd'
  | 'ha-no-master'
  | 'ha-silent'
  | 'ha-stale'
  | 'ha-agent'
  | 'ha-error'
  | 'ha-guest'
  | 'storage'
  | 'message';

export interface PrintedTrouble {
  readonly topic: Topic;
  /** The program that has printed the line. */
  readonly tool: string;
  readonly line: string;
  /** The resource, guest, storage or systemd unit that the line names. */
  readonly subject?: string;
  readonly nodes: readonly string[];
  /** A sentence that explains a code in the line. */
  readonly meaning?: string;
  /** A later output of the same kind shows another state. */
  readonly isEarlier?: true;
}
