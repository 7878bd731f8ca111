/** Looks for signs that a node which has left the cluster is still running. */
import { model, parse } from '../../../../agent/core/conf/index.ts';
import { quote } from '../../../../agent/core/shell-word.ts';
import type { TrialHost } from '../adopted/trial/trial-host.ts';

const PING_MS = 30_000;

/** Resolves to the addresses of these nodes in `conf` that reply to a ping from `member`. */
export async function pingNodes(member: TrialHost, conf: string, nodeIds: readonly number[]): Promise<string[]> {
  const pings = model(parse(conf))
    .nodelist.flatMap((node) => (nodeIds.includes(node.nodeId ?? 0) ? node.addresses : []))
    .map(({ address }) => quote(address))
    .map((word) => `{ limited 5 ping -c 1 -W 1 -- ${word} >/dev/null 2>&1 && echo ${word}; } &`);
  const printed = await member.shell(`${pings.join('\n')}\nwait`, PING_MS);
  return printed
    .split('\n')
    .filter((line) => line !== '')
    .sort();
}
