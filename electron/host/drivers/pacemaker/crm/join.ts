/** Plans the join of hosts to a cluster that crmsh manages. They join one after the other, and a failure takes all of them back. */
import { model, parse } from '../../../../../agent/core/conf/index.ts';
import { valueOf } from '../../../../../agent/core/health/observation/observation.ts';
import { runsPacemaker } from '../../../../../agent/core/health/observation/host-state.ts';
import { backupStep } from '../../adopted/membership/backup.ts';
import type { PlanJoin } from '../../adopted/membership/operations.ts';
import { mergeInstallations, planInstallation, type Requirement } from '../../adopted/membership/packages.ts';
import { prepareProcedure } from '../../adopted/membership/procedure.ts';
import { planSshTrust, type Login } from '../../adopted/membership/ssh-trust.ts';
import { absentOf } from '../../adopted/survey.ts';
import { CIB_DIRECTORY } from '../membership/host-steps.ts';
import { prepareJoinGuards } from '../membership/join-guards.ts';
import { queryCib } from '../membership/standby-steps.ts';
import { inspectCrmHost, isAtLeast, usesCsync2, type CrmFacts, type CrmHost } from './facts.ts';
import { buildJoinCommand, canSeed, checkJoin, describeJoinLosses } from './join-rules.ts';
import { banStep, planHostJoin } from './join-steps.ts';
import { readSettings } from './settings.ts';
import { listLoginsOf, restoreSettingsStep } from './steps.ts';

const requirePackage = (name: string, program = name): Requirement => ({ program, package: name });

/** From 4.5 on, crmsh runs every remote command through sudo, also as root. */
const requireOnEveryNode = (seed: CrmFacts): Requirement[] => [
  requirePackage('crmsh', 'crm'),
  requirePackage(usesCsync2(seed) ? 'csync2' : 'cpio'),
  ...(isAtLeast(seed, 4, 5) ? [requirePackage('sudo')] : []),
];

/** crmsh needs every node to log in at every other by name, and a joining node also at itself. */
const listLogins = (members: readonly CrmHost[], joining: readonly CrmHost[]): Login[] => [
  ...joining.flatMap((from) => listLoginsOf(from, [...members, ...joining])),
  ...members.flatMap((from) => listLoginsOf(from, joining)),
];

export const planCrmJoin: PlanJoin = async (fleet, clusterId, hosts, chosen) => {
  const guards = await prepareJoinGuards(fleet, clusterId, hosts, 'crm', chosen);
  const { after, nodes, startTimeoutMs, steps, survey } = guards;
  const conf = survey.present;
  const names = [...survey.nodes, ...nodes].map(({ name }) => name);
  const running = survey.nodes.filter(({ facts }) => runsPacemaker(facts.observation));
  const [members, joining] = await Promise.all([
    Promise.all(running.map(({ host }) => inspectCrmHost(host, names))),
    Promise.all(
      nodes.map(async ({ facts, host, numericAddresses }) => ({
        ...(await inspectCrmHost(host, names)),
        linkAddresses: numericAddresses.map(({ address }) => address),
        interfaces: valueOf(facts?.observation.addresses) ?? [],
      })),
    ),
  ]);
  const seed = members.find(({ crm }) => canSeed(conf, crm)) ?? members.find(({ crm }) => crm.version !== null);
  if (seed === undefined) throw new Error('Pacemaker is not running on any node that has crmsh. Start it first.');
  const settings = readSettings(await queryCib(seed.host));
  const stopped = survey.nodes.filter((node) => !running.includes(node));
  const offline = [...new Set([...absentOf(survey), ...stopped].map(({ name }) => name))];
  const facts = { conf, settings, members: members.map(({ crm }) => crm), seed: seed.crm, offline, joining };

  const onNewNode = [
    ...requireOnEveryNode(seed.crm),
    requirePackage('pacemaker', 'pacemakerd'),
    ...(model(parse(conf)).quorum.device === null ? [] : [requirePackage('corosync-qdevice')]),
    ...(guards.usesSbd ? [requirePackage('sbd')] : []),
  ];
  const [trust, ...installations] = await Promise.all([
    planSshTrust(listLogins(members, joining)),
    ...members.map(({ host }) => planInstallation(host, requireOnEveryNode(seed.crm))),
    ...joining.map(({ host }) => planInstallation(host, onNewNode)),
  ]);
  const installation = mergeInstallations(installations);
  const saveCib = backupStep(seed.host, 'before-crm-join', [`${CIB_DIRECTORY}/cib.xml`]);
  const joins = joining.flatMap((host, index) =>
    planHostJoin({
      joining: host,
      seed,
      others: [...members.filter((member) => member !== seed), ...joining.slice(0, index)],
      conf,
      command: buildJoinCommand(seed.crm, host),
      startTimeoutMs,
    }),
  );
  const procedure = prepareProcedure({
    tool: 'crm',
    checks: [...guards.checks, checkJoin(facts), ...installation.checks, ...trust.checks],
    losses: [...guards.losses, ...describeJoinLosses(facts, after)],
    tolerance: guards.tolerance,
    confirmations: installation.confirmations,
    health: guards.health,
    steps: [
      ...installation.steps,
      ...trust.steps,
      ...steps.clear,
      { ...saveCib, undo: restoreSettingsStep(seed.host, settings) },
      ...joining.map(({ host }) => banStep(seed.host, host)),
      ...joins,
      ...steps.boot,
      ...steps.release,
    ],
  });
  return { ...procedure, places: guards.places, apart: null };
};
