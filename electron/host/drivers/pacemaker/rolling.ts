/** A rolling update or reboot under Pacemaker. The run knows no guests there: Pacemaker moves all that it manages. */
import { readScript } from '../../../../agent/os/read-script.ts';
import { counted } from '../../../../agent/core/counted.ts';
import { describeScene, type Scene } from '../../../../agent/core/health/forecast/forecast.ts';
import { textOf } from '../../../../agent/core/tool-output/sections.ts';
import { readStandbyForecast, standbyForecastScript } from '../../../../agent/core/pacemaker/standby-forecast.ts';
import { err, messageOf, ok } from '../../../../agent/core/result.ts';
import { type SeenNode } from '../../../../agent/core/rolling/facts.ts';
import { withFullStop } from '../../../../agent/core/typography.ts';
import type { HaView } from '../../api.ts';
import type { Fleet } from '../../fleet/fleet.ts';
import { assessFacts } from '../../read-host/ask-forecast.ts';
import { askMembers } from '../../read-host/ask-members.ts';
import { membersOf } from '../adopted/members.ts';
import type { Workloads } from '../adopted/rolling/edge.ts';
import type { NodeLook } from '../adopted/rolling/node-scripts.ts';
import { surveyCluster } from '../adopted/survey.ts';
import { askPacemakerHa } from './ha.ts';
import { requestPacemakerStandby } from './standby.ts';

/** The kernel keeps 15 characters of a program's name. */
export const LISTS_MACHINES = "grep -sxE 'qemu-system-.*|qemu-kvm|kvm' /proc/[0-9]*/comm";

/** These are the units that "pcs cluster start" starts. */
// shellcheck allow SC2046: It prints one word or none.
const UNITS = `corosync $(! grep -qsE '^[[:space:]]*model:[[:space:]]*net' /etc/corosync/corosync.conf || echo corosync-qdevice) pacemaker`;

const AUTOSTART = readScript('autostart.sh', import.meta.url);

const linesOf = ({ answers }: NodeLook, question: string): string[] =>
  (textOf(answers, question) ?? '').split('\n').filter((line) => line !== '');

/** `managed`: the number of machines that Pacemaker runs on the node. */
function nodeOf(look: NodeLook, managed: number): SeenNode {
  const others = linesOf(look, 'machines').length - managed;
  const marks = linesOf(look, 'services');
  const autostart = (['not-started', 'disabled'] as const).find((mark) => marks.includes(mark));
  return {
    ...look.node,
    ...(autostart !== undefined && { autostart }),
    ...(others > 0 && {
      rebootByHand: `it is running ${counted(others, 'virtual machine')} that Pacemaker does not manage`,
    }),
  };
}

/** Pacemaker names a node by its host where corosync.conf has no name. `names` has ours by Pacemaker's. */
function renamed({ isPaused, nodes, resources }: HaView, names: ReadonlyMap<string, string>) {
  const ours = (name: string): string => names.get(name) ?? name;
  return {
    isPaused,
    nodes: nodes.map(({ name, state }) => ({ name: ours(name), state })),
    resources: resources.map((one) => ({
      ...one,
      vmid: null,
      nodes: one.nodes.map(ours),
      promotedOn: one.promotedOn?.map(ours) ?? [],
    })),
  };
}

export const pacemakerWorkloads = (fleet: Fleet, clusterId: string): Workloads => ({
  isProxmox: false,
  listsGuests: LISTS_MACHINES,
  questions: () => [
    { name: 'name', command: 'timeout 10 crm_node --name 2>/dev/null || uname -n' },
    { name: 'services', command: AUTOSTART },
    { name: 'machines', command: `${LISTS_MACHINES}; exit 0` },
  ],

  see: async (looks) => {
    const names = new Map([...looks].map(([name, look]) => [linesOf(look, 'name')[0] ?? name, name]));
    const ha = await askPacemakerHa(fleet, clusterId).then(
      (answer) => (answer === null ? err('Pacemaker is not running on any node.') : ok(renamed(answer.view, names))),
      (error: unknown) => err(withFullStop(`The state of Pacemaker is unknown: ${messageOf(error)}`)),
    );
    const machines = (ha.ok ? ha.value.resources : []).filter(({ name }) => name.endsWith(':VirtualDomain'));
    const managedOn = (node: string): number => machines.filter(({ nodes }) => nodes.includes(node)).length;
    return { guests: [], ha, nodes: new Map([...looks].map(([name, look]) => [name, nodeOf(look, managedOn(name))])) };
  },

  ask: async (question, { nodeId }) => {
    if (question.kind !== 'forecast') return err('A guest list is not available for Pacemaker clusters.');
    const { members } = fleet.cluster(clusterId);
    const earlier = question.after.flatMap((name) => members.find((one) => one.name === name)?.nodeId ?? []);
    const names = new Map(members.map((one) => [one.nodeId, one.name]));
    const readScene = (): Scene => describeScene(assessFacts(fleet.observed(clusterId)));
    // A file of a VM may have been deleted since the last observation. A host that fails here keeps its former answers.
    if (readScene().pacemaker?.workloads.some(({ isMachine }) => isMachine))
      await Promise.allSettled(members.flatMap(({ hostId }) => (hostId === null ? [] : fleet.host(hostId).observe())));
    const forecast = await askMembers(
      membersOf(fleet, clusterId),
      standbyForecastScript(nodeId, earlier),
      (printed) => {
        const read = readStandbyForecast(printed, nodeId, names, readScene());
        if (!read.ok) throw new Error(read.error);
        return read.value;
      },
    );
    return ok(forecast);
  },

  // The attribute shows at once, and the run's own gates wait for the resources.
  standby: async (node, isOn) => {
    await requestPacemakerStandby(fleet, await surveyCluster(fleet, clusterId), node, isOn);
  },

  act: async (_startServices, run) => {
    const ran = await run(`systemctl start --no-block ${UNITS}`);
    if (ran?.hasFailed === true) throw new Error(ran.output);
    return ran !== null;
  },
});
