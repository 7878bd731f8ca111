/** Rules for HA without working fencing. Then a guest either runs twice, or is never recovered. */
import { listed } from '../../conf/named-node.ts';
import { finding, type Finding, type Severity } from '../finding.ts';
import { verbFor, type CheckupRule, type Examination, type PacemakerFacts } from './facts.ts';

const ID = 'no-fencing';

const pacemakerFencing: CheckupRule = ({ examined }) => {
  const told = examined.flatMap(({ name, pacemaker }) => (pacemaker === null ? [] : { name, pacemaker }));
  const seen = told.find(({ pacemaker }) => pacemaker.isActing) ?? told[0];
  return seen === undefined ? [] : fencingFaults(seen.name, seen.pacemaker, examined);
};

function fencingFaults(node: string, pacemaker: PacemakerFacts, examined: readonly Examination[]): Finding[] {
  const { devices, isActing, isFencingEnabled, resources, unfenced, usesWatchdog } = pacemaker;
  const isOurs = examined.some(({ hasAgent }) => hasAgent);
  const command = isOurs ? 'pvecm ha status' : 'crm_mon --one-shot --inactive';
  const found = (severity: Severity, message: string, text: string, step: string, nodes: readonly string[] = []) =>
    // Without resources, nothing depends on fencing yet.
    finding(ID, resources === 0 ? 'info' : severity, message, {
      nodes,
      evidence: [{ node, text }],
      remedy: { text: step, command },
    });
  const setUp = 'Give every node a fence device, test it, and set stonith-enabled=true.';
  if (!isFencingEnabled) {
    const message =
      'Pacemaker runs without fencing: a resource of a node that is cut off may run twice, and damage its data.';
    return [found('error', message, `stonith-enabled is false. Resources: ${resources}.`, setUp)];
  }
  if (devices.length === 0 && !usesWatchdog) {
    const message = 'Pacemaker has no way to fence a node, so it recovers no resource.';
    return [found('error', message, 'Its configuration has no fence device, and no watchdog timeout.', setUp)];
  }
  const faults: Finding[] = [];
  const broken = isActing ? devices.filter(({ runs }) => !runs).map(({ id }) => id) : [];
  if (broken.length > 0) {
    const message = `The fence ${verbFor(broken, 'device', 'devices')} ${listed(broken)} ${verbFor(broken, 'does', 'do')} not work.`;
    const step = 'Check the address and the password of the device, then run "crm_resource --cleanup".';
    faults.push(found('warning', message, `crm_mon shows ${listed(broken)} as stopped or failed.`, step));
  }
  const isCovered = (name: string): boolean =>
    // Pacemaker ignores the case of a node's name.
    devices.some(
      ({ targets }) => targets.length === 0 || targets.some((one) => one.toLowerCase() === name.toLowerCase()),
    ) ||
    (usesWatchdog && examined.find((one) => one.name === name)?.runsSbd !== false);
  const bare = pacemaker.nodes.filter((name) => !isCovered(name));
  if (bare.length > 0) {
    const text = `No fence device names ${listed(bare)}${usesWatchdog ? ', and sbd does not run there' : ''}.`;
    const step = usesWatchdog ? 'Start sbd there: it starts with Corosync.' : 'Add a fence device for every node.';
    faults.push(found('error', `Pacemaker cannot fence ${listed(bare)}.`, text, step, bare));
  }
  // On other people's clusters Pacemaker may know a node by another name than corosync.conf.
  const unknown = examined
    .filter(({ hasAgent, name, pacemaker: own }) => hasAgent && own === null && !bare.includes(name))
    .filter(({ unchecked }) => unchecked.length === 0)
    .map(({ name }) => name);
  const strangers = examined.flatMap(({ hasAgent, name, pacemaker: own }) =>
    hasAgent && own !== null && !pacemaker.nodes.some((one) => one.toLowerCase() === name.toLowerCase()) ? name : [],
  );
  if (unknown.length > 0) {
    const step =
      'Set up the fencing again, in the app or with "pvecm ha add --fence": that starts Pacemaker on every node.';
    const message = `Pacemaker does not run on ${listed(unknown)}, so HA starts no guest there.`;
    faults.push(
      found('warning', message, `Pacemaker answers on ${node}, and not on ${listed(unknown)}.`, step, unknown),
    );
  }
  if (strangers.length > 0) {
    const step = 'If a node was renamed, "pvecm ha pause" and "pvecm ha resume" give Pacemaker the new name.';
    const text = `crm_mon has the nodes ${listed(pacemaker.nodes)}.`;
    faults.push(found('error', `Pacemaker does not know ${listed(strangers)} by that name.`, text, step, strangers));
  }
  if (unfenced.length > 0) {
    const step = 'Repair the fence device and test it. "stonith_admin --cleanup --history=*" then clears the history.';
    const text = 'The fencing history of crm_mon ends with a failure.';
    faults.push(found('warning', `The last fencing of ${listed(unfenced)} failed.`, text, step, unfenced));
  }
  return faults;
}

const proxmoxFencing: CheckupRule = ({ cluster, examined }) => {
  const nodes = examined.flatMap(({ name, proxmox }) => (proxmox === null ? [] : { ...proxmox, name }));
  if (nodes.every(({ haResources }) => haResources === 0)) return [];
  const faults: Finding[] = [];
  const bare = nodes.filter(({ hasWatchdog }) => !hasWatchdog).map(({ name }) => name);
  if (bare.length > 0)
    faults.push(
      finding(ID, 'error', `HA has guests, and ${listed(bare)} cannot be fenced: watchdog-mux does not run there.`, {
        nodes: bare,
        evidence: bare.map((node) => ({ node, text: 'The process watchdog-mux does not run.' })),
        remedy: {
          text: 'Find out why that service has ended, and start it.',
          command: 'systemctl status watchdog-mux',
        },
      }),
    );
  const disarmed = nodes.find((one) => one.disarmed !== null);
  // A trial of the app disarms HA for its duration.
  if (disarmed !== undefined && cluster.underWay.length === 0)
    faults.push(
      finding(ID, 'warning', 'HA is disarmed: it fences no node and recovers no guest.', {
        evidence: [{ node: disarmed.name, text: `ha-manager status: ${disarmed.disarmed}` }],
        remedy: 'When the work on the cluster is over, run "ha-manager crm-command arm-ha".',
      }),
    );
  return faults;
};

export const FENCING_RULES = [pacemakerFencing, proxmoxFencing];
