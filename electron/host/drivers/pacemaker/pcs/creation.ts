/** Plans a new Pacemaker cluster with `pcs cluster setup`. No step commits, so a failure leaves the hosts as they were. */
import { listed } from '../../../../../agent/core/conf/named-node.ts';
import { listMemberIds } from '../../../../../agent/core/health/observation/host-state.ts';
import { quoteAll } from '../../../../../agent/core/shell-word.ts';
import { BACKUP_DIRECTORY, backupWithUndo } from '../../adopted/membership/backup.ts';
import { commandStep, failOn, type HostStep } from '../../adopted/membership/procedure.ts';
import { firstMissing, until } from '../../adopted/wait.ts';
import type { Design } from '../../creation/design.ts';
import type { Features } from '../../driver.ts';
import { queryCib } from '../fence-devices/cib-steps.ts';
import { planFenceDevices, type PlannedFencing } from '../fence-devices/plan-devices.ts';
import { readPresentFencing } from '../fence-devices/present-fencing.ts';
import { clearHostSteps, scriptStep } from '../membership/host-steps.ts';
import { checkVersions } from './checks.ts';
import { inspectFoundingHost, planStackInstallation, type FoundingHost } from './creation-hosts.ts';
import { commandOnEach, CONF_FILE, PCS_MS, scriptOnEach, withAdvice } from './steps.ts';
import { planTrust } from './trust.ts';

const PCSD_FILES = ['/var/lib/pcsd/known-hosts', '/var/lib/pcsd/pcs_settings.conf', '/var/lib/pcsd/pcs_users.conf'];
const SETTLE_MS = 15_000;
const MEMBERSHIP_MS = 60_000;
/** Pacemaker first waits 20 s for a DC (dc-deadtime). */
const ONLINE_MS = 180_000;

/** With `pcs cluster setup --enable`, a reboot could start the file of pcs instead of the drawn one. */
const ENABLE = { id: 'enable', title: 'Start the cluster at boot', command: 'systemctl enable corosync pacemaker' };

const STICKINESS = 'crm_attribute --type rsc_defaults --name resource-stickiness';
/** RHEL 9 has the same default. Without it, running resources move whenever a node returns or a fence device starts. */
const KEEP_IN_PLACE = {
  id: 'stickiness',
  title: 'Keep running resources on their nodes',
  command: `${STICKINESS} --update 1`,
  script: `${STICKINESS} --query >/dev/null 2>&1 || ${STICKINESS} --update 1`,
};

/** pcs refuses a host with the example cluster of Debian's packages. `--force` would destroy any other cluster too. */
function listClearSteps({ enabled, host, name, node, running }: FoundingHost): HostStep[] {
  const start = `systemctl start ${quoteAll(running)}`;
  const check: HostStep = {
    id: `free-${name}`,
    title: `Check again that ${name} has no other cluster`,
    where: name,
    command: null,
    // The Pacemaker that a package has just started needs a moment until it responds.
    run: () => until(SETTLE_MS, async () => (await inspectFoundingHost(node, [])).whyTaken),
    ...(running.length > 0 && {
      undo: commandStep(host, { id: `restart-${name}`, title: `Start ${listed(running)} again`, command: start }),
    }),
  };
  return [
    check,
    ...clearHostSteps(host, enabled, 'before-creation'),
    backupWithUndo(host, 'pcsd-before-creation', PCSD_FILES),
  ];
}

function listSetupSteps(design: Design, leader: FoundingHost, founding: readonly FoundingHost[]): HostStep[] {
  const { clusterName, nodes, startsAtBoot, text } = design;
  const file = text.endsWith('\n') ? text : `${text}\n`;
  const hosts = founding.map(({ host }) => host);
  const listing = nodes.flatMap(({ addresses, name }) => [name, ...addresses.map(({ address }) => `addr=${address}`)]);
  const seen: HostStep = {
    id: 'membership',
    title: 'Wait until all nodes see each other',
    where: leader.name,
    command: 'corosync-quorumtool -l',
    run: () =>
      until(MEMBERSHIP_MS, () =>
        firstMissing(nodes, ({ name }, { observation }) => {
          const missing = nodes.find(({ nodeId }) => !listMemberIds(observation).includes(nodeId));
          return missing === undefined ? null : `${name} does not see ${missing.name}`;
        }),
      ),
  };
  return [
    commandStep(leader.host, {
      id: 'setup',
      title: 'Create the cluster and its keys',
      command: `pcs cluster setup ${quoteAll([clusterName, ...listing])}`,
      timeoutMs: PCS_MS,
    }),
    // The options of pcs cannot express node IDs, votes or logging.
    scriptOnEach(hosts, {
      id: 'install-conf',
      title: 'Install the drawn corosync.conf',
      command: `cat > ${CONF_FILE} && corosync -t`,
      script: `restore_corosync_conf ${Buffer.byteLength(file)} >/dev/null && check_file ${CONF_FILE}`,
      input: () => file,
    }),
    ...(startsAtBoot ? [commandOnEach(hosts, ENABLE)] : []),
    withAdvice(
      commandOnEach(hosts, { id: 'start-corosync', title: 'Start Corosync', command: 'systemctl start corosync' }),
      'See "journalctl -u corosync" there.',
    ),
    withAdvice(seen, "Check that the firewalls allow Corosync's UDP ports between the nodes."),
    // Pacemaker starts only now, so it never runs on a node that is cut off.
    commandOnEach(hosts, { id: 'start-pacemaker', title: 'Start Pacemaker', command: 'systemctl start pacemaker' }),
  ];
}

function waitForPacemaker({ host }: FoundingHost, names: readonly string[]): HostStep {
  const script = `for name in ${quoteAll(names)}; do is_online_in_pacemaker "$name" || echo "$name"; done`;
  const ask = scriptStep(host, {
    id: 'online',
    title: 'Wait until all nodes are online',
    command: 'pcs status',
    script,
  });
  return {
    ...ask,
    run: (context) =>
      until(ONLINE_MS, async () => {
        const offline = String(await ask.run(context));
        return offline === '' ? null : `Pacemaker does not list ${listed(offline.split('\n'))} as online`;
      }),
  };
}

const NO_FENCING: PlannedFencing = {
  checks: [
    {
      id: 'fencing',
      title: 'No fence device',
      state: 'warn',
      detail: 'Fencing stays enabled, so Pacemaker starts no resource until you set it up.',
    },
  ],
  confirmations: [],
  notes: [],
  prepare: [],
  configure: [],
};

export const planPcsCreation: Features['creation'] = async (_context, design) => {
  const { nodes } = design;
  const [first, ...later] = nodes;
  const names = nodes.map(({ name }) => name);
  const [leader, ...others] = await Promise.all([
    inspectFoundingHost(first, names),
    ...later.map((node) => inspectFoundingHost(node, [])),
  ]);
  const founding = [leader, ...others];
  const hosts = founding.map(({ host }) => host);
  // An interrupted build whose cluster does not run yet has nothing to keep, and starts over.
  const isRunning = founding.every(({ node, running }) => node.isMember && running.includes('pacemaker'));
  const present = isRunning ? readPresentFencing(await queryCib(leader.host), nodes) : undefined;
  const [installation, fencing] = await Promise.all([
    planStackInstallation(founding),
    design.fencing === undefined ? NO_FENCING : planFenceDevices(hosts, design.fencing, present),
  ]);
  const installs = installation.steps.length + fencing.confirmations.length > 0;
  const shared = {
    tool: 'pcs',
    confirmations: installs ? [{ id: 'install', text: `Install the missing packages on ${listed(names)}` }] : [],
    notes: fencing.notes,
    first,
    joins: [],
    lastSteps: fencing.configure,
  } as const;
  const online = [waitForPacemaker(leader, names), scriptOnEach([leader.host], KEEP_IN_PLACE)];
  if (isRunning) return { ...shared, checks: fencing.checks, steps: [...fencing.prepare, ...online] };

  const trust = planTrust({ isFounding: true, members: [leader], joining: others });
  const taken = failOn(
    'free',
    'The hosts have no other cluster',
    founding.map(({ whyTaken }) => whyTaken),
  );
  return {
    ...shared,
    checks: [...taken, ...checkVersions(founding), ...installation.checks, ...trust.checks, ...fencing.checks],
    passwords: trust.passwords,
    losses: [
      `Existing Corosync and Pacemaker files, such as Debian's example cluster, are moved to ${BACKUP_DIRECTORY}.`,
      ...(trust.losses.length === 0
        ? []
        : ['hacluster gets no password. The pcsd web UI and a manual "pcs host auth" need "passwd hacluster" first.']),
    ],
    steps: [
      ...installation.steps,
      ...fencing.prepare,
      ...founding.flatMap(listClearSteps),
      ...trust.steps,
      ...listSetupSteps(design, leader, founding),
      ...online,
    ],
  };
};
