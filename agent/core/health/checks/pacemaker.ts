/** The third and fourth checks on Pacemaker: its resources run, and would recover. */
import { listed } from '../../conf/named-node.ts';
import { isOrAre } from '../../counted.ts';
import { haFindings } from '../checkup/ha-rules.ts';
import { finding } from '../finding.ts';
import { findPacemakerStatus } from '../cluster/workloads.ts';
import { answerFor, type Probe } from './check.ts';

const CRM_MON = 'crm_mon --one-shot --inactive';

export const probePacemaker: Probe = (facts) => {
  const [main] = facts.partitions;
  const status = main?.quorate === true ? findPacemakerStatus(main) : null;
  if (status === null) return [];
  const { dc, isPaused, isQuorate } = status.value;
  if (dc === null || !isQuorate) {
    const summary = dc === null ? 'Pacemaker has no DC' : 'Pacemaker has no quorum';
    const remedy = {
      text: 'An election takes up to a minute. If this lasts, check "journalctl -b -u pacemaker".',
      command: CRM_MON,
    };
    return [finding('no-dc', 'warning', `${summary}, so it does not start or recover resources.`, { summary, remedy })];
  }
  // Without a name in corosync.conf, Pacemaker calls a node differently.
  const nodes = status.value.nodes.map(({ name, nodeId, state }) => ({
    name: facts.nodes.find((node) => node.nodeId === nodeId)?.name ?? name,
    state: state === 'unclean' ? 'pending' : state,
  }));
  const resources = status.value.resources.map((resource) => ({ ...resource, name: resource.id }));
  const found = haFindings(
    { isPaused, isQuorate, nodes, resources, checks: [] },
    // running-changes.ts decides whether a change explains maintenance mode.
    { ...facts.cluster, underWay: [] },
    [],
  );
  const unmanaged = isPaused ? [] : nodes.flatMap(({ name, state }) => (state === 'maintenance' ? name : []));
  if (unmanaged.length > 0) {
    const summary = `${listed(unmanaged)} ${isOrAre(unmanaged)} in maintenance mode`;
    const remedy = 'When maintenance is finished, turn off maintenance mode.';
    found.push(
      finding('ha-paused', 'warning', `${summary}: HA does not recover resources there.`, { summary, remedy }),
    );
  }
  const ignored =
    isPaused || unmanaged.length > 0
      ? []
      : resources.flatMap(({ id, isManaged, isWanted }) => (isWanted && !isManaged ? id : []));
  if (ignored.length > 0) {
    const summary = `${listed(ignored)} ${isOrAre(ignored)} unmanaged`;
    const remedy = 'When maintenance is finished, let Pacemaker manage the resources again.';
    found.push(
      finding('ha-paused', 'warning', `${summary}: Pacemaker does not recover unmanaged resources.`, {
        summary,
        remedy,
      }),
    );
  }
  const unpromoted = resources.filter(
    ({ isManaged, isWanted, needsPromotion, promotedOn, state }) =>
      needsPromotion && isWanted && isManaged && state === 'running' && promotedOn.length === 0,
  );
  if (unpromoted.length > 0) {
    const ids = unpromoted.map(({ id }) => id);
    const summary = `${listed(ids)} ${isOrAre(ids)} not promoted`;
    const remedy = { text: 'Check the promotion scores and the constraints.', command: CRM_MON };
    found.push(finding('ha-not-running', 'warning', `${summary} on any online node.`, { summary, remedy }));
  }
  const running = resources.flatMap(({ id, isFenceDevice, state }) =>
    state === 'running' && !isFenceDevice ? id : [],
  );
  const disabled = resources.flatMap(({ id, isFenceDevice, isWanted }) => (isWanted || isFenceDevice ? [] : id));
  return [...found, ...answerFor('workloads', 'yes', running), ...answerFor('workloads', 'off', disabled)];
};
