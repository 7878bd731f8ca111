/** Checks that a host holds nothing that a new Pacemaker cluster would destroy, and plans its packages. Changes nothing. */
import { listed } from '../../../../../agent/core/conf/named-node.ts';
import { modelOf } from '../../../../../agent/core/conf/read-model.ts';
import { isExample } from '../../../../../agent/core/health/observation/configured-cluster.ts';
import { isCorosyncHost, runsDaemon } from '../../../../../agent/core/health/observation/host-state.ts';
import { valueOf, type Observation } from '../../../../../agent/core/health/observation/observation.ts';
import { notConnected } from '../../../fleet/remote-host.ts';
import { planInstallation, type Installation } from '../../adopted/membership/packages.ts';
import { commandStep, failOn } from '../../adopted/membership/procedure.ts';
import { TrialHost } from '../../adopted/trial/trial-host.ts';
import type { DesignedNode } from '../../creation/design.ts';
import { listCibs } from '../membership/cib-check.ts';
import { askStack } from '../membership/member-facts.ts';
import { collectHost, PCS_PACKAGE } from './collect.ts';
import type { PcsHost } from './facts.ts';
import { CONF_FILE, runAll } from './steps.ts';

export interface FoundingHost extends PcsHost {
  readonly node: DesignedNode;
  /** The cluster services that start at boot, and those that run. */
  readonly enabled: readonly string[];
  readonly running: readonly string[];
  /** Null if the host is free. */
  readonly whyTaken: string | null;
}

const INSTALL_MS = 1_200_000;

const PACKAGES = [
  { program: 'corosync', package: 'corosync' },
  { program: 'pacemakerd', package: 'pacemaker' },
  PCS_PACKAGE,
];
/** Debian's pacemaker only recommends these tools, together with the fence agents of every cloud. */
const DEBIAN_PACKAGES = [...PACKAGES, { program: 'crm_mon', package: 'pacemaker-cli-utils' }];

function whyConfStays({ isMember, name }: DesignedNode, { diskConf }: Observation): string | null {
  if (diskConf.state === 'unreadable') return `${CONF_FILE} cannot be read on ${name}.`;
  const conf = valueOf(diskConf);
  if (isMember || conf === null) return null;
  const { nodelist } = modelOf(conf);
  return nodelist.length === 0 || !isExample(nodelist)
    ? `${name} has a ${CONF_FILE} that is not the distribution's example. If no cluster needs it, move it away.`
    : null;
}

export async function inspectFoundingHost(node: DesignedNode, peers: readonly string[]): Promise<FoundingHost> {
  const { addresses, link, name, nodeId } = node;
  if (link.ssh === null) throw new Error(notConnected(name));
  const host = new TrialHost(name, nodeId, link.ssh);
  const reading = await link.observe();
  const { observation } = reading;
  const [pcs, stack, cibs] = await Promise.all([
    collectHost({ name, address: addresses[0]?.address ?? name, host }, peers),
    askStack({ host, facts: isCorosyncHost(observation) ? reading : null }),
    listCibs(host),
  ]);
  const reasons = [
    whyConfStays(node, observation),
    cibs.some(({ hasResources }) => hasResources) &&
      `The CIB of ${name}, or a backup of it, has resources. If they are no longer needed, run "pcs cluster destroy" there.`,
    cibs.some(({ version }) => version === null) && `The CIB of ${name} cannot be read, so it may have resources.`,
    stack.runsPacemakerRemote && `${name} is a Pacemaker Remote node. Remove it from its cluster first.`,
    stack.sbd?.isEnabled === true &&
      runsDaemon(observation, 'sbd') === true &&
      `sbd is running on ${name}, and may reset the host. Disable it first, and set it up again in the new cluster.`,
  ].filter((reason) => typeof reason === 'string');
  const daemons = { corosync: 'corosync', pacemaker: 'pacemakerd' };
  return {
    ...pcs,
    node,
    enabled: stack.enabled,
    running: Object.entries(daemons).flatMap(([unit, daemon]) => (runsDaemon(observation, daemon) ? unit : [])),
    whyTaken: reasons.join(' ') || null,
  };
}

/** Other distributions keep these packages in repositories that the administrator must enable, so they get only the command. */
export async function planStackInstallation(hosts: readonly PcsHost[]): Promise<Omit<Installation, 'confirmations'>> {
  const planned = await Promise.all(
    hosts.map(async ({ facts: { hasApt }, host }) => {
      const { checks, steps } = await planInstallation(host, hasApt ? DEBIAN_PACKAGES : PACKAGES);
      return { checks, host, hasApt, command: steps[0]?.command ?? null };
    }),
  );
  const manual = planned.map(
    ({ command, hasApt, host }) =>
      command !== null && !hasApt && `Enable the high availability repository on ${host.name}, and run: ${command}`,
  );
  const id = 'install-stack';
  const title = 'Install Corosync, Pacemaker and pcs';
  const steps = planned.flatMap(({ command, hasApt, host }) =>
    command === null || !hasApt
      ? []
      : commandStep(host, {
          id,
          title,
          command: `${command} --no-install-recommends`,
          timeoutMs: INSTALL_MS,
        }),
  );
  const command = [...new Set(steps.map((step) => step.command))].join('\n');
  const where = listed(steps.map((step) => step.where));
  return {
    checks: [...planned.flatMap(({ checks }) => checks), ...failOn('packages', 'Required packages', manual)],
    steps:
      steps.length === 0
        ? []
        : [{ id, title, where, command, run: (context) => runAll(steps.map((step) => step.run(context))) }],
  };
}
