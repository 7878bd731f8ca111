/** Plans the join of hosts with `pcs cluster node add`. */
import { deviceOf } from '../../../../../agent/core/conf/index.ts';
import { corosyncVersionOf, packageOf } from '../../../../../agent/core/health/observation/host-state.ts';
import type { PlanJoin } from '../../adopted/membership/operations.ts';
import { mergeInstallations } from '../../adopted/membership/packages.ts';
import { prepareProcedure } from '../../adopted/membership/procedure.ts';
import { OPENSSL_PACKAGE } from '../../adopted/qdevice/preparation.ts';
import type { NewNode } from '../../adopted/new-node.ts';
import { prepareJoinGuards } from '../membership/join-guards.ts';
import { checkConf, checkVersions, describeRewrite, skipOffline } from './checks.ts';
import { collectFenceAgents, collectHost, collectNodes } from './collect.ts';
import { listUnreachable, PCS_PACKAGE, planPackages, QDEVICE_PACKAGE } from './collect.ts';
import { statusOf } from './facts.ts';
import { listJoinSteps } from './join-steps.ts';
import { checkAlgorithm } from './qdevice-checks.ts';
import { planTrust } from './trust.ts';

const STACK_PACKAGES = [
  { program: 'corosync', package: 'corosync' },
  { program: 'pacemakerd', package: 'pacemaker' },
];
const SBD_PACKAGE = { program: 'sbd', package: 'sbd' };

const lacksCorosync = ({ facts }: NewNode): boolean =>
  facts === null ||
  (corosyncVersionOf(facts.observation) === null && packageOf(facts.observation, 'corosync') === null);

export const planPcsJoin: PlanJoin = async (fleet, clusterId, hosts, chosen) => {
  const guards = await prepareJoinGuards(fleet, clusterId, hosts, 'pcs', chosen);
  const { nodes, survey } = guards;
  const device = deviceOf(survey.present);
  const peers = [...nodes.map(({ name }) => name), ...(device === null ? [] : [device.host])];
  const members = await collectNodes(survey, survey.nodes, peers);
  const [leader] = members;
  const joining = await Promise.all(
    nodes.map(async (node) => ({
      ...(await collectHost({ ...node, address: node.addresses[0]?.address ?? node.name })),
      node,
    })),
  );
  // "pcs cluster node add" has the pcsd of the QDevice server sign a certificate, even with `tls: off`.
  const canPcsAdd =
    device === null || (leader.facts.hasQDeviceCertificates && statusOf(leader, device.host) === 'online');

  const fenceAgents = await collectFenceAgents(leader, joining);
  const requirements = [
    ...STACK_PACKAGES,
    PCS_PACKAGE,
    ...(device === null ? [] : [QDEVICE_PACKAGE, OPENSSL_PACKAGE]),
    ...(guards.usesSbd ? [SBD_PACKAGE] : []),
    ...fenceAgents.requirements,
  ];
  const installation = mergeInstallations(
    await Promise.all([planPackages(members, [PCS_PACKAGE]), planPackages(joining, requirements)]),
  );
  const trust = planTrust({ members, joining });
  const skipped = skipOffline(survey.present, listUnreachable(survey));
  // The installation replaces the shared check, which refuses a host without Corosync.
  const replaced = nodes
    .filter(lacksCorosync)
    .map(({ name }) => (nodes.length === 1 ? 'corosync' : `corosync-${name}`));
  const steps = listJoinSteps({ guards, members, joining, trust, flags: skipped.flags, canPcsAdd });
  return {
    apart: null,
    places: guards.places,
    ...prepareProcedure({
      tool: 'pcs',
      checks: [
        ...guards.checks.filter(({ id }) => !replaced.includes(id)),
        ...checkVersions([...members, ...joining]),
        ...checkConf(survey),
        ...checkAlgorithm(guards.after),
        ...fenceAgents.checks,
        ...installation.checks,
        ...trust.checks,
      ],
      confirmations: [...installation.confirmations, ...skipped.confirmations],
      passwords: trust.passwords,
      losses: [
        ...guards.losses,
        ...(canPcsAdd ? describeRewrite(survey.present) : []),
        ...skipped.losses,
        ...trust.losses,
      ],
      tolerance: guards.tolerance,
      health: guards.health,
      steps: [...installation.steps, ...steps],
    }),
  };
};
