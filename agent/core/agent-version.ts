/** Compares the version of an agent with that of the app or agent that contacts it. Pure. */
import { listed } from './conf/named-node.ts';

/**
 * The oldest release that can run beside this one while a cluster is upgraded node by node. Raise it when a message between agents, or
 * the answer to a reading call, changes in a way that this release would misread.
 */
export const OLDEST_COMPATIBLE = '0.5.0';

/** `older`: the agent can be read, and upgraded node by node. Of the other two, only the basic state is known. */
export type VersionGap = 'older' | 'too-old' | 'newer';

/** Compares the releases before the hyphen. Builds of one release are equal, and so is a checkout, whose version is `source`. */
export function compareReleases(left: string, right: string): number {
  const [first, second] = [left, right].map((version) => /^\d+\.\d+\.\d+/.exec(version)?.[0]);
  if (first === undefined || second === undefined || first === second) return 0;
  return first.localeCompare(second, 'en', { numeric: true });
}

/** Null when both belong to the same release. */
export function findVersionGap(version: string, own: string): VersionGap | null {
  const order = compareReleases(version, own);
  if (order === 0) return null;
  if (order > 0) return 'newer';
  return compareReleases(version, OLDEST_COMPATIBLE) < 0 ? 'too-old' : 'older';
}

/** Another build of the same release is an upgrade too. */
export const isUpgrade = (running: string | null, offered: string): boolean =>
  running === null || (running !== offered && compareReleases(running, offered) <= 0);

export interface OtherAgent {
  readonly name: string;
  readonly version: string;
  readonly gap: VersionGap;
}

/** One sentence about all these agents. A newer one decides, because this version cannot upgrade the others to it. */
export function describeOtherAgents(agents: readonly OtherAgent[]): { nodes: string[]; cause: string; advice: string } {
  const newer = agents.filter(({ gap }) => gap === 'newer');
  const named = newer.length > 0 ? newer : agents;
  const nodes = named.map(({ name }) => name);
  const versions = listed([...new Set(named.map(({ version }) => version.split('-')[0] ?? version))]);
  const age = newer.length > 0 ? 'newer' : 'older';
  return {
    nodes,
    cause: `The agent on ${listed(nodes)} (${versions}) is ${age} than this version of Ringmaster.`,
    advice:
      newer.length > 0
        ? `Update the app to ${versions}, and upgrade any node that still has an older agent.`
        : 'Upgrade the agents: click "Upgrade" in the app, or run "pvecm upgrade" on a node that has the new agent.',
  };
}

/** The refusal of every change but the upgrade; null without such an agent. */
export function whyOtherVersion(agents: readonly OtherAgent[]): string | null {
  if (agents.length === 0) return null;
  const { advice, cause } = describeOtherAgents(agents);
  return `${cause} ${advice}`;
}

/** An agent has been asked for something that needs the caller's own version. */
export class VersionMismatch extends Error {
  override readonly name = 'VersionMismatch';
  readonly code = 'other-version';

  constructor(agents: readonly OtherAgent[]) {
    super(whyOtherVersion(agents) ?? undefined);
  }
}
