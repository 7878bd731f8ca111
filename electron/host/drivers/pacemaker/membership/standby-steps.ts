/** Keeps resources off a new node until it can be fenced. */
import { listed } from '../../../../../agent/core/conf/named-node.ts';
import {
  judgeFenceability,
  type Fenceability,
  type FenceTarget,
} from '../../../../../agent/core/pacemaker/fencing/can-fence.ts';
import { readSbd, SBD_SHELL } from '../../../../../agent/core/pacemaker/fencing/sbd.ts';
import { escaped } from '../../../../../agent/core/pacemaker/xml.ts';
import { messageOf } from '../../../../../agent/core/result.ts';
import { quote } from '../../../../../agent/core/shell-word.ts';
import type { Check } from '../../../api.ts';
import { MEMBERSHIP_SHELL } from '../../../node-scripts/scripts.ts';
import { commandStep, type HostStep } from '../../adopted/membership/procedure.ts';
import { findSurvivors } from '../../adopted/membership/survivors.ts';
import type { TrialHost } from '../../adopted/trial/trial-host.ts';
import { until } from '../../adopted/wait.ts';
import { scriptStep } from './host-steps.ts';
import type { PacemakerTool } from './member-facts.ts';

const ASK_MS = 90_000;

/** The members on which Pacemaker runs. The first one changes the CIB. */
export type PacemakerMembers = readonly [TrialHost, ...TrialHost[]];

function formatUnstandby(tool: PacemakerTool | null, name: string): string {
  if (tool === 'pcs') return `pcs node unstandby ${quote(name)}`;
  return tool === 'crm'
    ? `crm node online ${quote(name)}`
    : `crm_attribute --node ${quote(name)} --name standby --delete`;
}

/** Null when the node may run resources. */
export function describeStandby(name: string, verdict: Fenceability, tool: PacemakerTool | null): string | null {
  const then = `Then run: ${formatUnstandby(tool, name)}`;
  if (verdict.kind === 'no-level')
    return `${name} stays in standby, because each of its fencing levels has a device that cannot fence it. Correct the levels. ${then}`;
  if (verdict.kind !== 'no-device') return null;
  const { staticDevices } = verdict;
  const fix =
    staticDevices.length === 0
      ? 'Create one.'
      : `Create one, or add ${name} to pcmk_host_list or pcmk_host_map of ${staticDevices.join(' or ')}, if that device can switch off this machine.`;
  return `${name} stays in standby, because it has no usable fence device. ${fix} ${then}`;
}

export function checkFencing(name: string, verdict: Fenceability, tool: PacemakerTool | null): Check {
  const check = { id: 'fencing', title: 'The node can be fenced' };
  if (verdict.kind === 'fenceable')
    return { ...check, state: 'pass', detail: `${listed(verdict.devices)} can fence ${name}.` };
  const disabled = `Fencing is disabled in Pacemaker. Like the other nodes, ${name} will run resources and cannot be fenced.`;
  return { ...check, state: 'warn', detail: describeStandby(name, verdict, tool) ?? disabled };
}

/** A fencer knows only the devices that may run on its own node, so all members are asked. One that fails to answer offers none. */
export async function askFenceability(
  members: PacemakerMembers,
  cib: string,
  target: Omit<FenceTarget, 'fencerOutput'>,
): Promise<Fenceability> {
  const script = `limited 40 stonith_admin --list ${quote(target.name)} --timeout 30 2>/dev/null`;
  const outputs = await Promise.all(members.map((member) => member.shell(script, ASK_MS).catch(() => '')));
  return judgeFenceability(cib, { ...target, fencerOutput: outputs.join('\n') });
}

export const queryCib = (member: TrialHost): Promise<string> => member.shell('limited 30 cibadmin --query', ASK_MS);

export function formatHold(name: string, nodeId: number, scopes = ['constraints', 'status', 'nodes']): string {
  const node = `id="${nodeId}" uname="${escaped(name)}"`;
  const entries = {
    // The ban goes by name, so it also holds if the node gets another id. It defers the probes, whose failure could need fencing.
    constraints: `<rsc_location id="ringmaster-join-${escaped(name)}" rsc-pattern=".*" node="${escaped(name)}" score="-INFINITY" resource-discovery="never"/>`,
    // Pacemaker fences a configured node that has no recorded state (startup-fencing).
    status: `<node_state ${node} in_ccm="false" crmd="offline" join="down" expected="down"/>`,
    nodes: `<node ${node}><instance_attributes id="nodes-${nodeId}"><nvpair id="nodes-${nodeId}-standby" name="standby" value="on"/></instance_attributes></node>`,
  };
  return Object.entries(entries)
    .filter(([scope]) => scopes.includes(scope))
    .map(([scope, xml]) => `cibadmin --modify --allow-create --scope ${quote(scope)} --xml-text ${quote(xml)}`)
    .join(' &&\n');
}

export function holdStep([member]: PacemakerMembers, { name, nodeId }: TrialHost): HostStep {
  const word = quote(name);
  return {
    ...commandStep(member, {
      id: `hold-${name}`,
      title: `Add ${name} to the CIB in standby, with the temporary constraint ringmaster-join-${name}`,
      command: formatHold(name, nodeId),
    }),
    undo: scriptStep(member, {
      id: `unhold-${name}`,
      title: `Remove ${name} and the constraint ringmaster-join-${name} from the CIB`,
      command: `crm_node -R ${word} --force && cibadmin --delete --xml-text ${quote(`<rsc_location id="ringmaster-join-${name}"/>`)}`,
      script: `drop_held_node ${word}`,
    }),
  };
}

/** Pacemaker may exit at once on the new node although its start has succeeded. */
export const waitOnlineStep = ([member]: PacemakerMembers, names: readonly string[], timeoutMs: number): HostStep => ({
  id: 'pacemaker-online',
  title: `Wait until Pacemaker lists ${listed(names)} as online`,
  where: member.name,
  command: 'crm_mon -1',
  commits: true,
  run: () =>
    until(timeoutMs, async () => {
      const script = `for name in ${names.map(quote).join(' ')}; do is_online_in_pacemaker "$name" || echo "$name"; done`;
      const missing = await member.shell(`${MEMBERSHIP_SHELL}\n${script}`, ASK_MS);
      return missing === ''
        ? null
        : `Pacemaker does not list ${listed(missing.split('\n'))} as online. See "journalctl -u pacemaker" there`;
    }),
});

export function releaseStep(members: PacemakerMembers, host: TrialHost, tool: PacemakerTool | null): HostStep {
  const [member] = members;
  const { name } = host;
  const word = quote(name);
  let outcome: string | null = null;
  const release = async (): Promise<Check> => {
    // If a member has died, the new node may be the only one that can take over its resources.
    const survivors = await findSurvivors([...members, host]);
    const [runner] = survivors;
    const sbd = readSbd(await host.shell(SBD_SHELL, ASK_MS));
    const verdict = await askFenceability(survivors, await queryCib(runner), {
      name,
      sbd: sbd?.runs === true ? sbd : null,
    });
    outcome = describeStandby(name, verdict, tool);
    // The standby is set again, because Pacemaker drops the prepared entry when the node has got another id.
    const standby = `limited 30 crm_attribute --node ${word} --name standby ${outcome === null ? '--delete' : '--update on'} 2>&1`;
    await runner.shell(`${MEMBERSHIP_SHELL}\n${standby} && lift_ban ${word}`, ASK_MS);
    return checkFencing(name, verdict, tool);
  };
  return {
    id: `release-${name}`,
    title: `Take ${name} out of standby if it can be fenced`,
    where: member.name,
    command: `stonith_admin --list ${word}`,
    ignoresCancel: true,
    outcome: () => outcome,
    async run({ log }) {
      const { detail } = await release().catch((error: unknown) => {
        throw new Error(
          `${name} has joined, but runs no resources (${messageOf(error)}). When it can be fenced, delete the constraint ringmaster-join-${name} and run: ${formatUnstandby(tool, name)}`,
          { cause: error },
        );
      });
      log(detail);
    },
  };
}
