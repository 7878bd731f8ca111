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
  const { devices, enabledProperty, isActing, isFencingEnabled, resources, unfenced, usesWatchdog } = pacemaker;
  const isOurs = examined.some(({ hasAgent }) => hasAgent);
  const command = isOurs ? 'pvecm ha status' : 'crm_mon --one-shot --inactive';
  const found = (severity: Severity, message: string, text: string, step: string, nodes: readonly string[] = []) =>
    // Without resources, nothing depends on fencing yet.
    finding(ID, resources === 0 ? 'info' : severity, message, {
      nodes,
      evidence: [{ node, text }],
      remedy: { text: step, command },
    });
  const setUp = `Configure a fence device for every node, test it, and set ${enabledProperty}=true.`;
  if (!isFencingEnabled) {
    const message =
      'Fencing is disabled in Pacemaker: if a node is isolated, its resources may run twice and corrupt their data.';
    return [found('error', message, `${enabledProperty} is false. Resources: ${resources}.`, setUp)];
  }
  if (devices.length === 0 && !usesWatchdog) {
    const message = 'Pacemaker has no way to fence a node, so it cannot recover resources.';
    return [
      found('error', message, 'The Pacemaker configuration has neither a fence device nor a watchdog timeout.', setUp),
    ];
  }
  const faults: Finding[] = [];
  const broken = isActing ? devices.filter(({ runs }) => !runs).map(({ id }) => id) : [];
  if (broken.length > 0) {
    const message = `The fence ${verbFor(broken, 'device', 'devices')} ${listed(broken)} ${verbFor(broken, 'is', 'are')} not working.`;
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
    const text = `No fence device covers ${listed(bare)}${usesWatchdog ? ', and sbd is not running there' : ''}.`;
    const step = usesWatchdog
      ? 'Start sbd on the affected nodes. The sbd service starts together with Corosync.'
      : 'Add a fence device for every node.';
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
      'Set up fencing again, in the app or with "pvecm ha add --fence". This starts Pacemaker on every node.';
    const message = `Pacemaker is not running on ${listed(unknown)}, so HA cannot start guests there.`;
    faults.push(
      found('warning', message, `Pacemaker responds on ${node}, but not on ${listed(unknown)}.`, step, unknown),
    );
  }
  if (strangers.length > 0) {
    const step = 'If a node was renamed, run "pvecm ha pause" and "pvecm ha resume" to update its name in Pacemaker.';
    const text = `crm_mon lists the nodes ${listed(pacemaker.nodes)}.`;
    faults.push(
      found(
        'error',
        `Pacemaker does not list ${listed(strangers)} under the expected node name.`,
        text,
        step,
        strangers,
      ),
    );
  }
  if (unfenced.length > 0) {
    const step = 'Repair the fence device and test it. "stonith_admin --cleanup --history=*" then clears the history.';
    const text = 'The last entry in the crm_mon fencing history is a failure.';
    faults.push(found('warning', `The last attempt to fence ${listed(unfenced)} failed.`, text, step, unfenced));
  }
  return faults;
}

export const FENCING_RULES = [pacemakerFencing];
