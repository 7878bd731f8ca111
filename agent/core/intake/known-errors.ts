/** The errors by which a tool says that a daemon is not running, or that its host is in no cluster, as sources of patterns. Pure. */

/** Each key is the name of a process. */
export const ERRORS = {
  corosync: String.raw`Cannot initialize (?:CMAP|QUORUM|CFG) service|Could not initialize corosync configuration API error (?:2|CS_ERR_LIBRARY)|Failed to initialize the cmap API\. Error CS_ERR_LIBRARY`,
  pmxcfs: String.raw`(?:ipcc_send_rec(?:\[\d+\])? failed|Unable to load access control list): Connection refused`,
  pacemakerd: String.raw`Error: (?:error running crm_mon, is pacemaker running\?|cluster is not (?:currently running|available) on this node)|(?:ERROR: status: )?(?:crm_mon(?: \(rc=\d+\))?: )?(?:Error: cluster is not available on this node|(?:Connection to cluster failed|Could not connect to the CIB|Not connected): (?:Connection refused|Transport endpoint is not connected))|crm_mon: Not connected`,
} as const;

export type Daemon = keyof typeof ERRORS;

export const findStoppedDaemon = (text: string): Daemon | undefined =>
  (Object.keys(ERRORS) as Daemon[]).find((daemon) => new RegExp(`^(?:${ERRORS[daemon]})$`, 'mi').test(text));

export const NO_CLUSTER = String.raw`(?:Error: )?Corosync config '/etc/pve/corosync\.conf' does not exist\b`;
