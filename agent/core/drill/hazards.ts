/** The reasons why a drill would harm the other nodes, or could not be measured. Each is a sentence. Pure. */
import { cmapOf } from '../conf/cmap.ts';
import { listed } from '../conf/named-node.ts';
import { modelOf } from '../conf/read-model.ts';
import { parse } from '../conf/syntax.ts';
import type { Facts } from '../health/cluster/facts.ts';
import { findPacemaker } from '../health/cluster/pacemaker.ts';
import { forecastMembership } from '../health/forecast/membership.ts';
import type { Fault } from './drill.ts';
import { decideRace } from './fence-race.ts';

const CUT_POWER = 'Cut its power instead.';

/** Pacemaker follows the quorum of Corosync, also where the /etc/pve of our agent would need more. */
function keepsQuorumAlone({ cluster }: Facts, victim: string): boolean {
  const { notStoring: _, ...quorum } = cluster.quorum;
  const idsOf = (isVictim: boolean): number[] =>
    cluster.nodes.flatMap(({ name, nodeId }) => ((name === victim) === isVictim ? nodeId : []));
  const loss = { nodeIds: idsOf(false), withoutQDevice: idsOf(true) };
  return forecastMembership({ ...cluster, quorum, deciding: 'corosync' }, loss).quorate;
}

/** The cases of pe_can_fence (lib/pengine/utils.c) for a partition without quorum. */
function listPacemakerHazards(facts: Facts, victim: string): string[] {
  const pacemaker = findPacemaker(facts);
  if (pacemaker === null) return [];
  const { cib, nameOf, workloads } = pacemaker;
  if (cib?.options.fencing === undefined)
    return [`no-quorum-policy could not be read, so it is unknown whether ${victim} would fence the other nodes.`];
  if (facts.cluster.ignoresQuorum)
    return [
      `no-quorum-policy is ignore, so ${victim} could fence the other nodes without quorum. Set it to stop, or cut the power instead.`,
    ];
  const remotes = workloads.flatMap(({ id, nodes }) =>
    id in (cib.options.remoteAddresses ?? {}) && nodes.map(nameOf).includes(victim) ? id : [],
  );
  return remotes.length === 0
    ? []
    : [
        `${victim} could fence ${listed(remotes)} without quorum, because it holds the Pacemaker Remote connection. Move that first, or cut the power instead.`,
      ];
}

/** Null unless the isolated node keeps quorum too. */
export const findRace = (facts: Facts, conf: string, victim: string): ReturnType<typeof decideRace> | null =>
  keepsQuorumAlone(facts, victim) ? decideRace(facts, conf, victim) : null;

/** An isolated node still reaches the fence devices, so nothing may allow it to use them first. */
export function listIsolationHazards(facts: Facts, conf: string, victim: string): string[] {
  const race = findRace(facts, conf, victim);
  if (race?.ok === false) return [race.error];
  const { device, waitForAll } = modelOf(conf).quorum;
  // qdevice_net_algo_lms_disconnected in qdevice-net-algo-lms.c.
  if (device?.algorithm === 'lms' && waitForAll)
    return [
      `With the algorithm lms and wait_for_all, ${victim} may keep the votes of the QDevice, so either side could fence the other. ${CUT_POWER}`,
    ];
  return listPacemakerHazards(facts, victim);
}

export const DLM_SETTINGS_SHELL = '! pidof dlm_controld > /dev/null || dlm_tool dump_config';

/** dlm_controld asks for a fencing by itself, whatever no-quorum-policy says (dlm.conf(5)). */
export const listDlmHazards = (victim: string, settings: string): string[] =>
  /^enable_quorum_fencing=0/m.test(settings) && !/^enable_fencing=0/m.test(settings)
    ? [`DLM on ${victim} has enable_quorum_fencing=0, so it could fence the other nodes. ${CUT_POWER}`]
    : [];

/** The values of syslog_priority that hide a new membership. A lost link or token is logged one level below. */
const ABOVE_NOTICE = ['warning', 'err', 'crit', 'alert', 'emerg'];

/** The times of a drill come from the messages that Corosync sends to syslog. */
export function listLoggingGaps(conf: string, { kind }: Fault): string[] {
  const hiding = kind === 'link' ? ['notice', ...ABOVE_NOTICE] : ABOVE_NOTICE;
  return [...cmapOf(parse(conf))].flatMap(([key, value]) => {
    const name = /^logging\.(?:logger_subsys\.(?:KNET|TOTEM|QUORUM|QDEVICE)\.)?(\w+)$/.exec(key)?.[1];
    const isOff = name === 'to_syslog' && value === 'no';
    return isOff || (name === 'syslog_priority' && hiding.includes(value))
      ? `The drill could not be measured, because corosync.conf has "${name}: ${value}". Set it to ${isOff ? 'yes' : 'info'}.`
      : [];
  });
}
