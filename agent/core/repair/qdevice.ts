/** Finds out why a QDevice does not vote, and whether it will after the repair. Also finds the rest of one that was half removed. */
import { model, parse } from '../conf/index.ts';
import { hasSystemd, runsDaemon } from '../health/observation/host-state.ts';
import { valueOf } from '../health/observation/observation.ts';
import type { ClusterEvidence, RepairHost } from './evidence.ts';
import { isRunning, UNITS, bootOf, isInstalled, hasQDeviceVote } from './host.ts';
import { nodeNames, causeOn, correctionOn, diagnosed, type Member } from './roster.ts';
import type { Findings, RepairCause } from './plan-types.ts';
import { findTlsError, formatCertificateRemoval, planCertificates } from './qdevice-certificates.ts';
import type { Restarts } from './restarts.ts';
import { stepOn, type Step } from './step.ts';

export interface QDeviceRepair extends Findings {
  readonly willVote: boolean;
  readonly startsServer: boolean;
  /** Nodes that keep Corosync running, and restart only their QDevice client. */
  readonly restarting: readonly Member[];
  /** The clients cannot connect whatever the repair does, so it does not start them. */
  readonly isBlocked?: boolean;
  /** Steps that replace or delete certificates. They run after the QDevice clients have stopped. */
  readonly steps: readonly Step[];
}

const NONE = { willVote: false, startsServer: false, restarting: [], steps: [] };

/** A client that knew the earlier CA logs only this, because the new certificate has the same issuer and serial number. */
const BROKEN_OFF = /qdevice.*Unhandled error when reading from server/;

const withReconnection = (cause: RepairCause): RepairCause => ({ ...cause, action: { kind: 'add-qdevice' } });

/** A new setup fails while the old certificates exist. */
function listRemovalSteps(members: readonly Member[], backupDirectory: string): Step[] {
  const command = `SYSTEMCTL_SKIP_SYSV=1 systemctl disable --now corosync-qdevice || exit
systemctl reset-failed corosync-qdevice 2>/dev/null
${formatCertificateRemoval(backupDirectory)}`;
  const title = 'Disable the QDevice client and delete its certificates';
  return members.map((member) => stepOn(member, { kind: 'remove-qdevice-client' }, title, command));
}

function planLeftovers(members: readonly Member[], { kind }: ClusterEvidence, backupDirectory: string): QDeviceRepair {
  // Debian's package enables the client, which then fails at every boot. Only certificates show that there was a QDevice.
  const hasLeftovers = members.some(({ node }) => (node.certificates ?? null) !== null);
  const hasFailed = ({ observation }: RepairHost): boolean =>
    valueOf(observation.units)?.[UNITS.qdevice]?.state === 'failed';
  const left = members.filter(({ node }) => hasFailed(node) || (hasLeftovers && bootOf(node, 'qdevice') === 'enabled'));
  const wasUsed = hasLeftovers || kind === 'proxmox';
  if (kind === 'agent' || !wasUsed || left.length === 0) return NONE;
  const affected = members.filter((member) => left.includes(member) || (member.node.certificates ?? null) !== null);
  const causes = correctionOn('qdevice', left, 'Disable the QDevice client on');
  return { ...NONE, causes, steps: listRemovalSteps(affected, backupDirectory) };
}

/** `base`: the file before the repair. */
export function planQDevice(
  base: string,
  text: string,
  { staying, starting }: Restarts,
  evidence: ClusterEvidence,
  backupDirectory: string,
): QDeviceRepair {
  const { nodelist, quorum } = model(parse(text));
  const { device } = quorum;
  const members = [...staying, ...starting];
  if (device === null && model(parse(base)).quorum.device === null)
    return planLeftovers(members, evidence, backupDirectory);
  if (device === null) {
    const clients = members.filter(
      ({ node }) => evidence.kind !== 'agent' && hasSystemd(node.observation) && isInstalled(node, 'qdevice'),
    );
    return { ...NONE, steps: listRemovalSteps(clients, backupDirectory) };
  }
  const silent = staying.filter(({ node }) => !hasQDeviceVote(node));
  const isVoting = silent.length < staying.length;
  const report = (some: readonly Member[], title: string, own: Partial<RepairCause>): RepairCause[] =>
    some.length === 0
      ? []
      : [{ kind: 'qdevice', isDiagnosed: true, nodes: nodeNames(some), title, details: [], advice: null, ...own }];
  if (silent.length === 0 && starting.length === 0) return { ...NONE, willVote: true };

  const weighted = nodelist.filter(({ votes }) => votes !== 1);
  if (!isVoting && device.algorithm === 'ffsplit' && weighted.length > 0) {
    const fault = 'The QDevice client exits, because the ffsplit algorithm needs exactly one vote for each node';
    return { ...NONE, causes: report(members, fault, { advice: 'Set quorum_votes to 1 for every node.' }) };
  }
  const { qnetd } = evidence;
  const startsServer = qnetd !== null && runsDaemon(qnetd.observation, 'corosync-qnetd') !== true;
  const cutOff = members.filter(({ node }) => node.reachesQnetd === false && !hasQDeviceVote(node));
  const isBundled = evidence.dialect === 'bundled';
  // With fewer than half of the nodes, ffsplit withholds its vote on purpose.
  const isEntitled = device.algorithm !== 'ffsplit' || members.length * 2 >= nodelist.length;
  if (!startsServer && cutOff.length > 0) {
    const fault = `The QDevice server ${device.host} does not accept connections on TCP port ${device.port}`;
    const server = isBundled ? 'ringmaster-witness' : 'corosync-qnetd';
    // Neither server starts without its keys, and only a login there would show that.
    const mayLackKeys = qnetd === null && !isVoting;
    const ofKeys = mayLackKeys
      ? ` If it does not start because its ${isBundled ? 'key is' : 'certificates are'} gone, reconnect the QDevice.`
      : '';
    const advice = `Start ${server} on ${device.host}, and check the firewall and the route to it.${ofKeys}`;
    const commands = qnetd === null ? [{ where: device.host, command: `systemctl enable --now ${server}` }] : [];
    const causes = report(cutOff, fault, { advice, commands });
    return { ...NONE, willVote: isVoting, causes: mayLackKeys ? causes.map(withReconnection) : causes };
  }
  const isTurnedAway = ({ node }: Member): boolean =>
    node.reachesQnetd === true &&
    (isBundled || (node.log.slice(-5).some((line) => BROKEN_OFF.test(line)) && findTlsError(node) === undefined));
  if (isEntitled && qnetd === null && !isVoting && silent.length > 0 && silent.every(isTurnedAway)) {
    const title = `The QDevice server ${device.host} accepts connections, but does not vote`;
    const advice = `It has probably lost ${isBundled ? 'the key of this cluster' : 'its certificates'}, as a container does without a volume. Reconnect the QDevice.`;
    return { ...NONE, causes: report(silent, title, { advice }).map(withReconnection) };
  }
  if (isBundled) {
    if (!isEntitled) return NONE;
    // The finding of the QDevice says the same, and has this command.
    const causes = causeOn('qdevice', silent, 'The QDevice is not voting for', [], 'Its status shows why.');
    return { ...NONE, willVote: silent.length === 0, causes };
  }
  const { faults, steps } = planCertificates(text, members, evidence, backupDirectory);
  const faulty = [...faults].filter(([{ node }]) => node.cleared === undefined);
  const advice = `Reconnect the QDevice, so that ${device.host} signs a new certificate. A container loses its CA unless /etc/corosync is a volume.`;
  const certificates = diagnosed(
    causeOn(
      'qdevice',
      faulty.map(([member]) => member),
      'The QDevice certificates are missing or do not match on',
      faulty.map(([{ name }, fault]) => `${name}: ${fault}`),
      steps.length > 0 ? null : advice,
    ),
    'Renew the QDevice certificates on',
  );
  if (faulty.length > 0 && steps.length === 0)
    return { ...NONE, willVote: isVoting, isBlocked: true, causes: certificates.map(withReconnection) };
  const restarting = silent.filter(({ node }) => isRunning(node, 'qdevice'));
  const oldVotes = model(parse(base)).quorum.device?.votes ?? device.votes;
  const causes = startsServer
    ? report(members, `corosync-qnetd is not running on ${qnetd.name}`, { purpose: 'Start the QDevice server' })
    : oldVotes !== device.votes
      ? report(
          members,
          `The ffsplit algorithm needs "votes: 1" in the device section, but the current value is ${oldVotes}`,
          { purpose: 'Give the QDevice one vote' },
        )
      : isEntitled && starting.length === 0 && faulty.length === 0
        ? correctionOn('qdevice', restarting, 'Restart the QDevice client on', [
            `The QDevice client is running, and ${device.host} accepts connections.`,
          ])
        : [];
  return {
    willVote: isEntitled,
    startsServer,
    restarting: restarting.filter((member) => isEntitled || faults.has(member)),
    causes: [...certificates, ...causes],
    steps,
  };
}
