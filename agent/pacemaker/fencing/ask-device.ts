/** Installs a fence agent on this machine, and asks its device for the state of its node. Switches nothing. */
import { existsSync, readdirSync } from 'node:fs';
import type { Packages } from '../../node/node.ts';
import { installByApt } from '../../node/packages/apt-get.ts';
import type { Say } from '../../core/procedure.ts';
import { runTool } from '../run-command.ts';
import type { FenceParameter } from '../../core/pacemaker/fencing/agent-parameters.ts';
import {
  AGENT_ANSWER_S,
  askDeviceWith,
  askParameters,
  OWN_CONTROLLER_SHELL,
  readOwnController,
  type RunAgent,
} from '../../core/pacemaker/fencing/device-status.ts';
import { AGENT_FOLDER, packageOfAgent, pickAgents } from '../../core/pacemaker/fencing/fence-agents.ts';
import { judgeDevice } from '../../core/pacemaker/fencing/judge-device.ts';
import type { TryDevice } from '../../core/pacemaker/fencing/node-devices.ts';

export const fenceAgents = (): string[] => pickAgents(readdirSync(AGENT_FOLDER));

const hasFenceAgent = (agent: string): boolean => existsSync(`${AGENT_FOLDER}/${agent}`);

/**
 * Debian 12 has all agents in `fence-agents`. Debian 13 has a package for each, and there `fence-agents` brings all of them, with more
 * than 1 GB. Rejects with a sentence.
 */
export async function installFenceAgent(packages: Packages, agent: string, node: string, say: Say): Promise<void> {
  if (hasFenceAgent(agent)) return;
  const missing = new Error(`${packages.osName()} does not provide ${agent} on ${node}: install its package manually`);
  const succeeds = async (...args: string[]): Promise<boolean> =>
    (await packages.aptGet(args, () => undefined, null)).code === 0;
  const has = (name: string): Promise<boolean> => succeeds('install', '--simulate', '--no-install-recommends', name);
  const own = packageOfAgent(agent);
  // A failed update leaves the former lists, and the installation below says why.
  await succeeds('update');
  const hasOwn = await has(own);
  // Where agents have packages of their own, the large one has no further agent.
  if (!hasOwn && (await has('fence-agents-ipmilan'))) throw missing;
  const names = [hasOwn ? own : 'fence-agents', 'ipmitool'];
  await installByApt(packages, { names, what: `the fence agent ${agent}` }, say, null);
  if (!hasFenceAgent(agent)) throw missing;
}

const runAgent: RunAgent = (agent, input) =>
  runTool(`${AGENT_FOLDER}/${agent}`, [], { input, timeoutMs: AGENT_ANSWER_S * 1000 });

/** Null when the agent is not installed. */
export const fenceParameters = async (agent: string): Promise<FenceParameter[] | null> =>
  fenceAgents().includes(agent) ? askParameters(runAgent, agent) : null;

export const askDevice = askDeviceWith.bind(null, runAgent);

/** `nodes`: the names of all nodes, none of which the device may mean instead. */
export const deviceTrier =
  (nodes: readonly string[]): TryDevice =>
  async (device) => {
    const answer = await askDevice(device.agent, device.node, device.options);
    return judgeDevice({ ...device, answer, ownController: null }, nodes);
  };

/** The address of this machine's own management controller (IPMI); null where that cannot be read. */
export const ownController = (): Promise<string | null> =>
  runTool('sh', ['-c', OWN_CONTROLLER_SHELL]).then(
    ({ stdout }) => readOwnController(stdout),
    () => null,
  );
