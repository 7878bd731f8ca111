/** Brings a target into the starting state of a scenario, and blocks its ports. */
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { configVersionOf, setConfigVersion } from '../../agent/core/conf/index.ts';
import { until } from '../../agent/os/wait.ts';
import { compareFacts } from './invariant.ts';
import { RESTORE_KEY } from './knet-moves.ts';
import { LOCAL_CONF, parseFacts, readNodes, TRIAL_FILES, type NodeState } from './node-state.ts';
import { addTypo, type Scenario } from './scenario.ts';
import type { Target, TargetNode } from './target.ts';

const READY_MS = 150_000;

export async function runOn(nodes: readonly TargetNode[], script: string): Promise<void> {
  const results = await Promise.all(nodes.map((node) => node.attempt(script)));
  for (const { code, stderr } of results) assert.equal(code, 0, `${script}\n${stderr}`);
}

/** `ports`: a UDP port or a range. The chain has its own name, so that one block can be lifted while another stays. */
export const blockPorts = (nodes: readonly TargetNode[], chain: string, ports: string): Promise<void> =>
  runOn(
    nodes,
    `nft 'add table inet matrix; add chain inet matrix ${chain} { type filter hook input priority 0; }
      add rule inet matrix ${chain} iifname != lo udp dport ${ports} drop'`,
  );

/** A node that was fenced meanwhile has lost its rules already, and may not answer. */
export async function unblockPorts(node: TargetNode, chain: string): Promise<void> {
  await node.attempt(`nft flush chain inet matrix ${chain}`);
}

/** Removes what a failed combination left. */
const CLEAN_UP = `
nft delete table inet matrix
if [ -e /etc/systemd/system/ringmaster-trial.service ]; then systemctl disable --now ringmaster-trial
elif [ -s /run/ringmaster-trial.pid ]; then kill "$(cat /run/ringmaster-trial.pid)"; fi
rm -rf ${TRIAL_FILES}
${RESTORE_KEY}`;

/** Resolves to the state of the nodes once the cluster is ready and has stopped changing. */
export async function resetTarget(
  target: Target,
  { deadPort, keyScripts, ready, start }: Scenario,
  needsSpare = false,
): Promise<NodeState[]> {
  await Promise.all(target.nodes.map((node) => node.attempt(CLEAN_UP)));
  // A spare that is off loses its port blocks, and takes no processor time.
  await target.spare?.node.cutPower();
  if (needsSpare) await target.spare?.reset();
  await target.reset(start);
  for (const [index, script] of keyScripts.entries()) await runOn(target.nodes.slice(index, index + 1), script);
  if (deadPort !== null) await blockPorts(target.nodes, 'dead', String(deadPort));
  const expected = {
    ...ready,
    ...parseFacts(target.readyFacts),
    ...(target.sharedConf !== null && { writable: 'yes' }),
  };
  let nodes: NodeState[] = [];
  let missing: string[] = [];
  const isReady = async (): Promise<boolean> => {
    const earlier = nodes;
    nodes = await readNodes(target);
    missing = nodes.flatMap((node, index) => compareFacts(node, { ...earlier[index]?.facts, ...expected }));
    return earlier.length > 0 && missing.length === 0;
  };
  assert.ok(await until(isReady, READY_MS, 2000), `the starting state was not reached:\n${missing.join('\n')}`);
  return nodes;
}

/** Saves a file with a typo, as an administrator would, while Corosync keeps running. Resolves to the state afterwards. */
export async function breakFile(target: Target, conf: string): Promise<NodeState[]> {
  if (target.breakFileScript !== undefined) {
    await runOn([target.nodes[1]], `${target.breakFileScript}\n! corosync -t`);
    return readNodes(target);
  }
  const write = (path: string, text: string): string => `cat > ${path}.new <<'END'\n${text}END\nmv ${path}.new ${path}`;
  if (target.sharedConf === null) await runOn(target.nodes, write(LOCAL_CONF, addTypo(conf)));
  else {
    const raised = setConfigVersion(addTypo(conf), (configVersionOf(conf) ?? 0) + 1);
    await runOn([target.nodes[0]], write(target.sharedConf, raised));
    // pmxcfs copies the file to every node and tries a reload, within 2 s.
    await sleep(3000);
  }
  const nodes = await readNodes(target);
  const isBroken = nodes.every(({ files }) => files.some(({ isValid }) => !isValid));
  assert.ok(isBroken, 'corosync -t accepts the file with the typo');
  return nodes;
}
