/** Decides whether `crm cluster remove` can remove these nodes. Where it would fail, it has often stopped the node by then. Pure. */
import { isIP } from 'node:net';
import { model, parse } from '../../../../../agent/core/conf/index.ts';
import { listed } from '../../../../../agent/core/conf/named-node.ts';
import { isAtLeast, usesCsync2, type CrmFacts } from './facts.ts';
import { findCsync2Problems, findLoginProblems, findVoteProblems } from './join-rules.ts';

interface RemovalFacts {
  readonly conf: string;
  /** The staying node that would run the command. */
  readonly runner: CrmFacts;
  /** The other staying nodes. */
  readonly others: readonly CrmFacts[];
  /** The staying nodes on which Pacemaker does not run. */
  readonly offline: readonly string[];
  /** `crm` is null unless the node is reachable and runs Pacemaker. */
  readonly leaving: readonly { readonly nodeId: number; readonly name: string; readonly crm: CrmFacts | null }[];
}

/** A line of csync2.cfg that lists this host and no other. */
export const isHostLine = (line: string, name: string): boolean =>
  /^\s*host\s+"?([^\s";]+)"?\s*;\s*$/.exec(line)?.[1] === name;

function findNodeProblems({ conf, runner }: RemovalFacts, { crm, name, nodeId }: RemovalFacts['leaving'][number]) {
  if (crm === null) return [`crmsh can remove only a node that is online, and ${name} is not.`];
  const node = model(parse(conf)).nodelist.find((entry) => entry.nodeId === nodeId);
  const address = node?.addresses.find(({ link }) => link === 0)?.address;
  const { lines, path } = runner.csync2;
  // crmsh passes the name to sed as a pattern, so "node1" also matches "node10".
  const pattern = new RegExp(name.replaceAll(/[^\w.]/g, String.raw`\$&`));
  const alsoDeleted = (lines ?? []).filter((line) => pattern.test(line) && !isHostLine(line, name));
  return [
    (address === undefined || (address !== name && isIP(address) === 0)) &&
      `crmsh would not find ${name} in corosync.conf, because its ring0_addr is neither its name nor an IP address.`,
    usesCsync2(runner) &&
      alsoDeleted.length > 0 &&
      `crmsh would also delete ${listed(alsoDeleted.map((line) => `"${line.trim()}"`))} from ${path}.`,
    isAtLeast(runner, 5) && crm.lacksSbdTemplate && `crmsh would fail to reset the sbd configuration of ${name}.`,
  ].filter((problem) => problem !== false);
}

/** Empty when crmsh can do it. */
export function findRemovalProblems(facts: RemovalFacts): string[] {
  const { conf, leaving, offline, others, runner } = facts;
  const { lines, path } = runner.csync2;
  return [
    ...leaving.flatMap((node) => findNodeProblems(facts, node)),
    ...(offline.length === 0
      ? []
      : [`crmsh requires all other nodes to be online, including ${listed([...new Set(offline)])}.`]),
    ...findLoginProblems([runner, ...others, ...leaving.flatMap(({ crm }) => crm ?? [])]),
    ...findCsync2Problems(runner),
    ...findVoteProblems(runner, conf),
    ...(lines === null ? [`crmsh would fail because ${runner.name} has no ${path}.`] : []),
    ...(usesCsync2(runner) || isAtLeast(runner, 4, 5)
      ? []
      : ['This version of crmsh needs csync2, which is not running.']),
  ];
}
