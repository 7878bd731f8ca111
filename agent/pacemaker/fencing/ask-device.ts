/** Asks a fence device for the state of its node, with a fence agent of this machine. Switches nothing. */
import { existsSync, readdirSync } from 'node:fs';
import { messageOf } from '../../result.ts';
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

export const hasFenceAgent = (agent: string): boolean => existsSync(`${FOLDER}/${agent}`);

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
          `${agent} ended with ${code ?? 'a signal'}`,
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
