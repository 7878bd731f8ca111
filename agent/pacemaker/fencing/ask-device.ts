/** Installs a fence agent on this machine, and asks its device for the state of its node. Switches nothing. */
import { existsSync, readdirSync } from 'node:fs';
import type { Packages } from '../../node/node.ts';
import { installByApt } from '../../node/packages/apt-get.ts';
import type { Say } from '../../core/procedure.ts';
import { messageOf } from '../../core/result.ts';
import { runTool } from '../run-command.ts';
import { readParameters, withoutSecrets, type FenceParameter } from './agent-parameters.ts';
import { splitPlug, whyNotOptions } from './device-options.ts';
import { judgeDevice, type DeviceAnswer, type Plug } from './judge-device.ts';
import type { TryDevice } from './node-devices.ts';

const FOLDER = '/usr/sbin';
/** Parts of Pacemaker itself, which fence nothing on their own. */
const NOT_DEVICES = ['fence_watchdog', 'fence_legacy'];
const ANSWER_MS = 40_000;

/** Names of the installed fence agents, such as fence_ipmilan. */
export const fenceAgents = (): string[] =>
  readdirSync(FOLDER)
    .filter((name) => /^fence_[a-z0-9_]+$/.test(name) && !NOT_DEVICES.includes(name))
    .sort();

const hasFenceAgent = (agent: string): boolean => existsSync(`${FOLDER}/${agent}`);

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
  const own =
    OTHER_PACKAGES.find(([pattern]) => pattern.test(agent))?.[1] ??
    agent.replace(/^fence_/, 'fence-agents-').replaceAll('_', '-');
  // A failed update leaves the former lists, and the installation below says why.
  await succeeds('update');
  const hasOwn = await has(own);
  // Where agents have packages of their own, the large one has no further agent.
  if (!hasOwn && (await has('fence-agents-ipmilan'))) throw missing;
  const names = [hasOwn ? own : 'fence-agents', 'ipmitool'];
  await installByApt(packages, { names, what: `the fence agent ${agent}` }, say, null);
  if (!hasFenceAgent(agent)) throw missing;
}

/** The agent reads its options from standard input: passwords are among them. */
const ask = (
  agent: string,
  action: string,
  options: Readonly<Record<string, string>> = {},
): ReturnType<typeof runTool> => {
  const lines = Object.entries({ ...options, action }).map(([name, value]) => `${name}=${value}\n`);
  return runTool(`${FOLDER}/${agent}`, [], { input: lines.join(''), timeoutMs: ANSWER_MS });
};

/** Null when the agent is not installed. */
export const fenceParameters = async (agent: string): Promise<FenceParameter[] | null> =>
  fenceAgents().includes(agent) ? parametersOf(agent) : null;

const parametersOf = async (agent: string): Promise<FenceParameter[]> =>
  readParameters(agent, (await ask(agent, 'metadata')).stdout);

const OFF = 2;

export async function askDevice(
  agent: string,
  node: string,
  options: Readonly<Record<string, string>>,
): Promise<DeviceAnswer> {
  const silent = (trouble: string): DeviceAnswer => ({ power: null, trouble, plug: null, plugs: [] });
  const unfit = whyNotOptions(options);
  if (unfit !== null) return silent(unfit);
  try {
    const plugOption = await plugOptionOf(agent);
    const { plug: named, others } = splitPlug(options);
    const plug = plugOption === null ? null : (named ?? node);
    // Pacemaker adds the plug to the options in the same way (pcmk_host_argument).
    const own = { ...others, ...(plugOption !== null && plug !== null && { [plugOption]: plug }) };
    const { code, stderr, stdout } = await ask(agent, 'status', own);
    if (code !== 0 && code !== OFF)
      return silent(
        withoutSecrets(`${stderr}\n${stdout}`, options).trim().split('\n').at(-1) ||
          `${agent} exited with ${code ?? 'a signal'}`,
      );
    const listed = plugOption === null ? null : await ask(agent, 'list', own);
    return {
      power: code === 0 ? 'on' : 'off',
      trouble: '',
      plug,
      plugs: listed?.code === 0 ? plugsIn(listed.stdout) : [],
    };
  } catch (error) {
    return silent(messageOf(error));
  }
}

/** `nodes`: the names of all nodes, none of which the device may mean instead. */
export const deviceTrier =
  (nodes: readonly string[]): TryDevice =>
  async (device) => {
    const answer = await askDevice(device.agent, device.node, device.options);
    return judgeDevice({ ...device, answer, ownController: null }, nodes);
  };

/** The option that names the plug; null for a device that controls a single machine. */
async function plugOptionOf(agent: string): Promise<string | null> {
  const names = (await parametersOf(agent)).map(({ name }) => name);
  return ['plug', 'port'].find((name) => names.includes(name)) ?? null;
}

/** Reads the answer to the action "list": lines like "7,pve1" or "7 pve1" (Fence Agent API). */
export const plugsIn = (text: string): Plug[] =>
  text
    .split('\n')
    .map((line) => line.trim())
    .filter((line) => line !== '' && line !== 'N/A' && !line.startsWith('NOTICE:'))
    .map((line) => {
      const [id = '', name = ''] = line.split(/[,\s]+/);
      return { id, name };
    });

/** The address of this machine's own management controller (IPMI); null where that cannot be read. */
export async function ownController(): Promise<string | null> {
  if (!existsSync('/dev/ipmi0') || !existsSync('/usr/bin/ipmitool')) return null;
  const { stdout } = await runTool('ipmitool', ['lan', 'print'], { timeoutMs: 15_000 }).catch(() => ({ stdout: '' }));
  const address = /^IP Address\s+: ([0-9.]+)$/m.exec(stdout)?.[1] ?? null;
  return address === '0.0.0.0' ? null : address;
}
