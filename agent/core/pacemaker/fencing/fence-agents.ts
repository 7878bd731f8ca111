/** Knows the fence agents by their names: where they are installed, which package has them, and which of them cut the power. Pure. */

export const AGENT_FOLDER = '/usr/sbin';
/** Parts of Pacemaker itself, which fence nothing on their own. */
const NOT_DEVICES = ['fence_watchdog', 'fence_legacy'];

/** Picks the fence agents, such as fence_ipmilan, from the files of `AGENT_FOLDER`. */
export const pickAgents = (files: readonly string[]): string[] =>
  files.filter((name) => /^fence_[a-z0-9_]+$/.test(name) && !NOT_DEVICES.includes(name)).sort();

/** The others cut no power, or need more than one device for each node. */
export const isPowerSwitch = (agent: string): boolean =>
  !/^fence_(ack_manual|compute|dummy|evacuate|heuristics_.*|kdump|mpath|sbd|scsi|watchdog)$/.test(agent);

/** The package of an agent has the agent's name, except for these (Contents-all and Contents-amd64 of Debian 13). */
const OTHER_PACKAGES: readonly (readonly [agent: RegExp, name: string])[] = [
  [/^fence_(?:idrac|imm|ilo[345]|ipmilanplus)$/, 'fence-agents-ipmilan'],
  [/^fence_ilo[345]_ssh$/, 'fence-agents-ilo-ssh'],
  [/^fence_ilo$/, 'fence-agents-ilo2'],
  [/^fence_epsr2$/, 'fence-agents-eps'],
  [/^fence_evacuate$/, 'fence-agents-compute'],
  [/^fence_lindypdu$/, 'fence-agents-lindy-pdu'],
  [/^fence_tripplite_snmp$/, 'fence-agents-apc-snmp'],
  [/^fence_zvmip$/, 'fence-agents-zvm'],
  [/^fence_(?:virt|xvm)$/, 'fence-virt'],
];

/** The package of an agent, on a system that has one for each. */
export const packageOfAgent = (agent: string): string =>
  OTHER_PACKAGES.find(([pattern]) => pattern.test(agent))?.[1] ??
  agent.replace(/^fence_/, 'fence-agents-').replaceAll('_', '-');
