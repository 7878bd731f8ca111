/** Runs the fence agents of hosts over SSH. The hosts need not be in a cluster, and nothing is switched. */
import type { FenceParameter } from '../../../agent/core/pacemaker/fencing/agent-parameters.ts';
import {
  AGENT_ANSWER_S,
  askDeviceWith,
  askParameters,
  OWN_CONTROLLER_SHELL,
  readOwnController,
  type RunAgent,
} from '../../../agent/core/pacemaker/fencing/device-status.ts';
import { AGENT_FOLDER, pickAgents } from '../../../agent/core/pacemaker/fencing/fence-agents.ts';
import type { DeviceTester } from '../../../agent/core/pacemaker/fencing/test-devices.ts';
import { quote } from '../../../agent/core/shell-word.ts';
import { within } from '../../../agent/os/wait.ts';
import { NODE_SHELL } from '../node-scripts/scripts.ts';
import { runOn, type Member } from './ask-members.ts';
import { HOST_SILENT } from './shell-session.ts';

const ASK_MS = (AGENT_ANSWER_S + 10) * 1000;
/** The exit code of timeout(1). */
const TIMED_OUT = 124;

const runAgentOn =
  ({ ssh }: Member): RunAgent =>
  async (agent, input) => {
    const script = `${NODE_SHELL}\nlimited ${AGENT_ANSWER_S} ${quote(`${AGENT_FOLDER}/${agent}`)}`;
    const ran = await within(ssh.exec(script, Buffer.from(input)), ASK_MS, HOST_SILENT);
    if (ran.code === TIMED_OUT) throw new Error(`${agent} timed out after ${AGENT_ANSWER_S} s`);
    return ran;
  };

export const listFenceAgents = async (host: Member): Promise<string[]> =>
  pickAgents((await runOn(host, `ls ${AGENT_FOLDER}`, ASK_MS)).split('\n'));

/** Asks the first host that has the agent. Null when none has it. */
export async function askFenceParameters(hosts: readonly Member[], agent: string): Promise<FenceParameter[] | null> {
  for (const host of hosts)
    if ((await listFenceAgents(host)).includes(agent)) return askParameters(runAgentOn(host), agent);
  return null;
}

export const toDeviceTester = (host: Member): DeviceTester => ({
  name: host.name,
  part: {
    askDevice: askDeviceWith.bind(null, runAgentOn(host)),
    ownController: () => runOn(host, OWN_CONTROLLER_SHELL, ASK_MS).then(readOwnController, () => null),
  },
});
