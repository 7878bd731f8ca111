/** A rolling update or reboot on Proxmox VE, through its own tools. */
import { readScript } from '../../../../agent/os/read-script.ts';
import { predictDrain } from '../../../../agent/core/health/forecast/proxmox.ts';
import { RUNNING_GUESTS_SHELL } from '../../../../agent/core/tool-output/proxmox-guests.ts';
import { err, ok } from '../../../../agent/core/result.ts';
import { defineFunctions, quoteAll, withValues } from '../../../../agent/core/shell-word.ts';
import type { GuestView } from '../../api.ts';
import type { Fleet } from '../../fleet/fleet.ts';
import { askMembers } from '../../read-host/ask-members.ts';
import { membersOf } from '../adopted/members.ts';
import type { Workloads } from '../adopted/rolling/edge.ts';
import { surveyCluster } from '../adopted/survey.ts';
import { untilSeen } from '../adopted/until-seen.ts';
import { progressOf, whyRefused } from './guest-progress.ts';
import { conntrackOption, proxmoxCommand, reasonIn, shutdownSeconds, type ProxmoxRequest } from './guests.ts';
import { isMigrating, serviceOfGuest, type Service } from './ha-status.ts';
import { proxmoxState } from './ha.ts';
import { whyNoMigration, whyNoStart, type AskNode } from './rolling-checks.ts';
import { confIn, proxmoxQuestions, readProxmoxNode, workloadsIn, type ProxmoxLook } from './rolling-facts.ts';
import { requestProxmoxStandby } from './standby.ts';

/** A guest without a time of its own gets that of a node's shutdown (stopall in PVE/API2/Nodes.pm of pve-manager). */
const SHUTDOWN_S = 180;

const SHUT_DOWN_BESIDE_HA_SCRIPT = readScript('shut-down-beside-ha.sh', import.meta.url);

/**
 * HA cuts the power of a machine at the end of its time limit (shutdown in src/PVE/HA/Resources/PVEVM.pm), and qm alone does not. So
 * HA ignores the machine meanwhile. The manager then drops it from its file, and the node's own daemon reads that every ten seconds.
 * After a failure HA has the machine again, and starts it if it ends late.
 */
const shutdownBesideHa = (sid: string, shutdown: string): string =>
  defineFunctions({ shut_down_vm: shutdown }) + withValues(SHUT_DOWN_BESIDE_HA_SCRIPT, { sid });

/** `seconds`: the time that the guest gets for a shutdown. */
export function commandOfRun(
  guest: GuestView,
  request: ProxmoxRequest,
  service: Service | undefined,
  seconds: number,
): string {
  // qm would fail on the lock of a migration that HA has just begun, while ha-manager only queues a request.
  if (service !== undefined && request.kind === 'move')
    return quoteAll(['ha-manager', 'migrate', service.sid, request.target]);
  const stops =
    request.kind === 'shut-down' || (request.kind === 'move' && guest.kind === 'container' && guest.state !== 'off');
  const command = proxmoxCommand(guest, request) + (stops ? ` --timeout ${seconds}` : '');
  return stops && service !== undefined && guest.kind === 'vm' ? shutdownBesideHa(service.sid, command) : command;
}

export function proxmoxWorkloads(fleet: Fleet, clusterId: string): Workloads {
  let last: ProxmoxLook | null = null;
  function lastLook(): ProxmoxLook {
    if (last === null) throw new Error('The cluster state has not been read yet.');
    return last;
  }
  // Many guests have their disks on one storage, and each call of pvesh takes a second of a processor.
  const answers = new Map<string, Promise<string>>();
  const askNode: AskNode = (node, script) => {
    const own = membersOf(fleet, clusterId).filter(({ name }) => name === node);
    return answers.getOrInsertComputed(`${node} ${script}`, () => askMembers(own, script, (printed) => printed));
  };

  return {
    isProxmox: true,
    listsGuests: RUNNING_GUESTS_SHELL,
    questions: proxmoxQuestions,

    see: async (looks) => {
      const nodes = new Map([...looks].map(([name, look]) => [name, readProxmoxNode(look)]));
      answers.clear();
      last = { nodes, state: await proxmoxState(fleet, clusterId, true) };
      return { ...workloadsIn(last), nodes: new Map([...nodes].map(([name, { seen }]) => [name, seen])) };
    },

    ask: async (question) => {
      const look = lastLook();
      if (question.kind === 'forecast') return ok({ choices: predictDrain(look.state.ha, question.node), effects: [] });
      const { vmid } = question;
      const guest = look.state.guests.find((one) => one.vmid === vmid);
      if (guest === undefined) return err(`Guest ${vmid} no longer exists.`);
      const why = await (question.kind === 'start'
        ? whyNoStart(look, askNode, guest)
        : whyNoMigration(look, askNode, guest, question.target));
      return why === null ? ok(null) : err(why);
    },

    standby: async (node, isOn) => {
      const { ha, maintained } = lastLook().state;
      // Without services no manager may be awake to read a request, so only the app notes the standby.
      const isOfHa = ha.services.length > 0 || maintained.includes(node.name);
      fleet.setStandby(node.hostId, isOn && !isOfHa);
      const look = isOfHa
        ? await requestProxmoxStandby(fleet, await surveyCluster(fleet, clusterId), node, isOn)
        : null;
      if (look !== null) await untilSeen(look);
    },

    act: async (action, run) => {
      if (action.kind === 'start-services') throw new Error('Proxmox VE starts its services itself.');
      const { node, vmid } = action;
      const before = await proxmoxState(fleet, clusterId, true);
      const listed = before.guests.find((one) => one.vmid === vmid);
      const service = serviceOfGuest(before.ha, vmid);
      // HA brings its guests home by itself when a standby ends.
      if (listed?.node !== node || (service !== undefined && isMigrating(service))) return true;
      const request: ProxmoxRequest =
        action.kind === 'migrate' ? { kind: 'move', target: action.target } : { kind: action.kind };
      const why = whyRefused(before, vmid, request);
      if (why !== null) throw new Error(why);
      const runs = lastLook().nodes.get(node)?.running.includes(vmid) === true;
      const guest = { ...listed, state: runs ? 'running' : 'off' } as const;
      const conf = confIn(lastLook(), guest);
      const command = commandOfRun(guest, request, service, (conf && shutdownSeconds(conf)) ?? SHUTDOWN_S);
      const option = service === undefined ? await conntrackOption(membersOf(fleet, clusterId), guest, request) : '';
      const ran = await run(command + option);
      if (ran?.hasFailed === true) throw new Error(reasonIn(ran.output));
      const progress = progressOf(guest, request, before.time);
      if (ran !== null && service !== undefined)
        await untilSeen(async () => progress(await proxmoxState(fleet, clusterId, false)));
      return ran !== null;
    },
  };
}
