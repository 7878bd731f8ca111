/** Combines a draft, the state of the running cluster and the What if scenario into the state of the diagram. */
import { computed, ref, watch } from 'vue';
import type { ConfFacts, Diagnostic, Machine as HostFacts } from '../../../../agent/core/conf/index.ts';
import type { ClusterView } from '../../../../electron/host/api.ts';
import type { Machine } from '../../addresses/address-offers.ts';
import { steady } from '../../../shared/ui/steady.ts';
import { applyEvidence } from '../../diagram/link-evidence.ts';
import { listDeviceVoters } from '../../diagram/live-state.ts';
import type { DeviceState, LinkState, NodeState } from '../../diagram/parts.ts';
import { listPorts } from '../../diagram/ports.ts';
import { isSplitBrain } from '../../../shared/words/cluster-words.ts';
import { count } from '../../../shared/words/time.ts';
import { listNodeStates } from './diagram-state.ts';
import type { DraftRing } from './draft-ring.ts';
import { findLinkRoles } from './link-roles.ts';
import { readDraftPaths, type LinkFaults } from './live-links.ts';
import { findLiveParts } from './live-nodes.ts';
import { describeSubnet } from '../../diagram/subnets.ts';
import { votesWithout, type DraftVotes } from './what-if.ts';

type Scenario = 'failures' | 'split';

/** The draft that a canvas edits. Its properties are reactive. */
export interface CanvasDraft {
  readonly ring: DraftRing;
  readonly facts: ConfFacts;
  /** Null for a file that belongs to no cluster. */
  readonly cluster: ClusterView | null;
  readonly problems: readonly Diagnostic[];
  /** While there is one, `ring` is that of the last text that parsed. */
  readonly syntaxError: Diagnostic | null;
  /** In the order of the nodelist. */
  readonly machines: readonly Machine[];
  /** They tell the addresses of host names. */
  readonly hostFacts: readonly HostFacts[];
  readonly faults: LinkFaults;
}

export function useDiagram(draft: CanvasDraft) {
  const live = steady(() => findLiveParts(draft.ring, draft.cluster));

  const scenario = ref<Scenario | null>(null);
  /** The keys of the parts that fail in What if. It starts with those that are down now. */
  const failed = ref<readonly string[]>([]);
  watch(scenario, () => (failed.value = Object.keys(live.value.offline)), { flush: 'sync' });
  // A key is a position in the nodelist, so in another file or nodelist it would mean another node.
  watch(
    [() => draft.facts.running, () => draft.ring.nodes.map(({ key, label }) => key + label).join()],
    () => (scenario.value = null),
  );
  const failedKeys = computed(() => (scenario.value === 'failures' ? failed.value : null));
  const down = computed(() => failedKeys.value ?? Object.keys(live.value.offline));

  /** Starts What if where it is off. */
  function toggleFailure(key: string): void {
    scenario.value = 'failures';
    failed.value = failed.value.includes(key) ? failed.value.filter((other) => other !== key) : [...failed.value, key];
  }

  // Unchanged nodes and links keep their identity, so that a keystroke renders only what it changes.
  const nodes = computed<readonly NodeState[]>((former = []) => {
    const problems = draft.syntaxError === null ? draft.problems : [];
    return listNodeStates(draft.ring, live.value, problems, failedKeys.value).map((node, place) => {
      const old = former[place];
      return old !== undefined && JSON.stringify(old) === JSON.stringify(node) ? old : node;
    });
  });
  const linkNumbers = steady(() => draft.ring.links.map(({ link }) => link));
  // Votes do not affect the subnets, which are slow to find for 256 addresses.
  const machines = steady(() => draft.machines.map((machine) => ({ ...machine, node: { ...machine.node, votes: 1 } })));
  const subnets = computed(() =>
    linkNumbers.value.map((link) => describeSubnet(link, machines.value, draft.hostFacts)),
  );
  const links = steady((): LinkState[] => {
    const { cluster, facts, faults, ring } = draft;
    const isRunning = ring.links.every(({ mark }) => mark === null) && scenario.value === null;
    return findLinkRoles(ring, facts.dialect, down.value, faults.pairs).map((predicted, index) => {
      const { key = '', mark = null } = ring.links[index] ?? {};
      const role = cluster === null || mark === 'added' ? predicted : applyEvidence(predicted, cluster, isRunning);
      const fault = down.value.includes(key) ? 'failed' : faults.links.find(({ link }) => link === role.link)?.fault;
      return { ...role, key, mark, subnet: subnets.value[index] ?? { text: '', detail: '' }, fault: fault ?? null };
    });
  });

  const ports = steady(() => listPorts(nodes.value, links.value, readDraftPaths(draft.ring, draft.cluster)));

  const votes = computed((): DraftVotes => {
    const { facts, faults, ring } = draft;
    const predicted = votesWithout(ring, facts, down.value, failedKeys.value === null ? [] : faults.pairs);
    // The file cannot tell that the nodes outside of the main partition have quorum too.
    const isSplit = failedKeys.value === null && draft.cluster !== null && isSplitBrain(draft.cluster);
    const counted = isSplit ? { ...predicted, isSplitBrain: true } : predicted;
    const isUnchanged = [...ring.nodes, ring.quorum, ring.qdevice].every((part) => (part?.mark ?? null) === null);
    if (failedKeys.value !== null || down.value.length === 0 || !isUnchanged || facts.ring === undefined)
      return counted;
    // The cluster knows more than the file, for example after `pvecm expected` or with last_man_standing.
    const { expectedVotes, quorate, quorum, totalVotes } = facts.ring.quorum;
    return { ...counted, expectedVotes, quorate, quorum, totalVotes };
  });
  const device = steady((): DeviceState | null => {
    const { cluster, ring } = draft;
    if (ring.qdevice === null) return null;
    const { host, key, mark } = ring.qdevice;
    const isDown = down.value.includes(key);
    const state = isDown
      ? (live.value.offline[key]?.toLowerCase() ?? 'failed')
      : count(votes.value.deviceVotes, 'vote');
    return { host, mark, state, isDown, voters: cluster && listDeviceVoters(cluster) };
  });

  return { scenario, down, toggleFailure, nodes, links, ports, device, votes };
}
