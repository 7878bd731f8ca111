/** The lines of a resource and of a failed action in the text of `pcs status` and crm_mon, without their bullets. Pure. */

/** A replica of a bundle has its address before the agent. */
export const RESOURCE_LINE =
  /^([\w.:-]+)(?: \([\d.:a-f]+\))?\s+\(((?:ocf|stonith|systemd|lsb|service|upstart|nagios|heartbeat):[^\s()]+)\):?\s+(?:\(\S+\) +)?((?:ORPHANED|Started|Stopped|FAILED|Master|Slave|Promoted|Unpromoted|Starting|Stopping|Migrating|Promoting|Demoting|Monitoring)\b.*)$/;

const OPERATIONS = 'start|stop|monitor|migrate_to|migrate_from|promote|demote|notify|asyncmon|probe';
export const FAILURE = new RegExp(
  `^([\\w.:-]+)_(${OPERATIONS})_\\d+ (?:on ([\\w.-]+) '([^']*)'|\\(node=([\\w.-]+),.*\\): (.*))`,
);
/** Pacemaker 2.1.2 and later word a failure as a sentence. */
export const WORDED_FAILURE = new RegExp(
  `^([\\w.:-]+) (?:\\S+-interval )?(${OPERATIONS}) on ([\\w.-]+) (?:returned '([^']*)'|could not be executed \\(([^:)]*)[:)]) ?(?:\\(?(.*)\\) )?`,
);
