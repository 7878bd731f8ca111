/** Asks a fence device for the state of its node, and switches nothing. Pure: the caller brings the function that runs the agent. */
import { messageOf } from '../../result.ts';
import { readParameters, withoutSecrets, type FenceParameter } from './agent-parameters.ts';
import { splitPlug, whyNotOptions } from './device-options.ts';
import type { DeviceAnswer, Plug } from './judge-device.ts';

export const AGENT_ANSWER_S = 40;

/** Runs a fence agent without arguments. It reads its options from standard input, because passwords are among them. */
export type RunAgent = (
  agent: string,
  input: string,
) => Promise<{ readonly code: number | null; readonly stdout: string; readonly stderr: string }>;

function ask(run: RunAgent, agent: string, action: string, options: Readonly<Record<string, string>> = {}) {
  const lines = Object.entries({ ...options, action }).map(([name, value]) => `${name}=${value}\n`);
  return run(agent, lines.join(''));
}

export const askParameters = async (run: RunAgent, agent: string): Promise<FenceParameter[]> =>
  readParameters(agent, (await ask(run, agent, 'metadata')).stdout);

const OFF = 2;
/** The agents of the package fence-agents begin an error with its time and level. */
const LOG_PREFIX = /^[\d-]+ [\d:,]+ ERROR: (?:Failed: )?/;

export async function askDeviceWith(
  run: RunAgent,
  agent: string,
  node: string,
  options: Readonly<Record<string, string>>,
): Promise<DeviceAnswer> {
  const silent = (trouble: string): DeviceAnswer => ({ power: null, trouble, plug: null, plugs: [] });
  const unfit = whyNotOptions(options);
  if (unfit !== null) return silent(unfit);
  try {
    const plugOption = await plugOptionOf(run, agent);
    const { plug: named, others } = splitPlug(options);
    const plug = plugOption === null ? null : (named ?? node);
    // Pacemaker adds the plug to the options in the same way (pcmk_host_argument).
    const own = { ...others, ...(plugOption !== null && plug !== null && { [plugOption]: plug }) };
    const { code, stderr, stdout } = await ask(run, agent, 'status', own);
    if (code !== 0 && code !== OFF)
      return silent(
        withoutSecrets(`${stderr}\n${stdout}`, options).trim().split('\n').at(-1)?.replace(LOG_PREFIX, '') ||
          `${agent} exited with ${code ?? 'a signal'}`,
      );
    const listed = plugOption === null ? null : await ask(run, agent, 'list', own);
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

/** The option that names the plug; null for a device that controls a single machine. */
async function plugOptionOf(run: RunAgent, agent: string): Promise<string | null> {
  const names = (await askParameters(run, agent)).map(({ name }) => name);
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

/** Prints the settings of the machine's own management controller (IPMI), where it has one. */
export const OWN_CONTROLLER_SHELL = '[ ! -e /dev/ipmi0 ] || timeout -k 1 15 ipmitool lan print';

/** Returns the address in the output of `OWN_CONTROLLER_SHELL`, or null. */
export function readOwnController(printed: string): string | null {
  const address = /^IP Address\s+: ([0-9.]+)$/m.exec(printed)?.[1] ?? null;
  return address === '0.0.0.0' ? null : address;
}
