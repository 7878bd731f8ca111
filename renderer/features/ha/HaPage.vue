<script setup lang="ts">
import { CircleHelp, EllipsisVertical, HeartPulse, MapPin, ServerCrash, Unlink, X } from '@lucide/vue';
import { computed, ref } from 'vue';
import type { ClusterView, HaResource, HaRule, HaView } from '../../../electron/host/api.ts';
import { backend } from '../../shared/connection/backend.ts';
import { PAGE_ASKS_AGAIN } from '../../shared/connection/freshness.ts';
import { describeStatus } from '../../shared/words/node-status.ts';
import type { Tone } from '../../shared/words/host-words.ts';
import { useGuests } from '../../shared/stores/guests.ts';
import type { OpenDialog } from '../../shared/stores/dialog-kinds.ts';
import { useDialogs } from '../../shared/stores/dialogs.ts';
import { useToasts } from '../../shared/stores/toasts.ts';
import Badge from '../../shared/ui/Badge.vue';
import Banner from '../../shared/ui/Banner.vue';
import { disarmWords } from '../../shared/words/disarm-words.ts';
import EmptyState from '../../shared/ui/EmptyState.vue';
import Fold from '../../shared/ui/Fold.vue';
import IconButton from '../../shared/ui/IconButton.vue';
import Loading from '../../shared/ui/Loading.vue';
import Menu, { type MenuEntry } from '../../shared/ui/Menu.vue';
import Name from '../../shared/ui/Name.vue';
import NameWithState from '../../shared/ui/NameWithState.vue';
import { count, momentWords } from '../../shared/words/time.ts';
import { whyNotNow } from '../../shared/stores/guard.ts';
import { opens } from '../../shared/ui/guarded-entry.ts';
import GuardedButton from '../../shared/ui/GuardedButton.vue';
import DialogButton from '../../shared/ui/DialogButton.vue';
import { useHaState } from './ha-state.ts';
import { FENCING_EFFECTS, haVerdict, listSwitchedOff, markUnmonitored } from './ha-verdict.ts';
import { hasError, isNamed, nodeTone, removalOf, resourceWords, ruleWords, titleOf, worstFirst } from './ha-words.ts';
import { standbyWords } from '../../shared/words/standby-words.ts';

/** Shows the resources of HA, its rules, and how the cluster fences a node that no longer answers. */
const { cluster } = defineProps<{ cluster: ClusterView }>();
const guests = useGuests();
const dialogs = useDialogs();
const toasts = useToasts();
const { ask, error, state } = useHaState(cluster.id);

const dialogFor = (question: 'add' | 'pause' | 'fencing'): OpenDialog => ({
  kind: 'ha',
  clusterId: cluster.id,
  ask: { kind: question, guest: null },
});
const nameOfId = (id: string): string => {
  const resource = state.value?.resources.find((one) => one.id === id);
  return resource === undefined ? id : titleOf(resource, guests.guests ?? []);
};
const rows = computed(() =>
  worstFirst(markUnmonitored(state.value?.resources ?? [], cluster.health.checks)).map((one) => ({
    resource: one,
    title: titleOf(one, guests.guests ?? []),
    ...resourceWords(one),
  })),
);
const rules = computed(() =>
  (state.value?.rules ?? []).flatMap((rule) => {
    const words = ruleWords(rule, nameOfId);
    return words === null ? [] : [{ rule, words, request: removalOf(rule, state.value?.resources ?? []) }];
  }),
);
const lacking = computed(() => state.value?.checks.filter((check) => check.state !== 'pass') ?? []);
const verdict = computed(() =>
  state.value === null ? null : haVerdict(state.value, cluster.health.haGaps, listSwitchedOff(cluster.health.checks)),
);
/** An installed Pacemaker that nobody has set up is no fault. */
const isStopped = computed(() => state.value?.pacemaker === 'stopped' && state.value.isSetUp !== false);
const MANAGER_NAMES = { pacemaker: 'Pacemaker', proxmox: 'Proxmox VE HA' };
const empty = computed(() => {
  const seen = state.value;
  if (seen === null || seen.resources.length > 0 || isStopped.value) return null;
  if (seen.canChange)
    return { title: 'No guests are managed by HA yet', words: 'HA restarts a guest when the guest or its node fails.' };
  const { procedures, runsWorkloads } = cluster.capabilities;
  const tool = procedures.haSetup.unavailable?.command;
  return runsWorkloads
    ? {
        title: `${MANAGER_NAMES[seen.by]} has no resources`,
        words: `HA restarts a resource on another node when its node fails.${tool === undefined ? '' : ` Add resources with “${tool}”.`}`,
      }
    : {
        title: 'No resource manager',
        words:
          'This cluster runs only Corosync. Restarting services after a node failure requires Pacemaker or Proxmox VE HA.',
      };
});

const canSetUpFencing = computed(() => cluster.capabilities.procedures.fencing.unavailable === undefined);
const disarming = computed(() => disarmWords(cluster));

/** HA of Proxmox VE takes some rounds of ten seconds for it. */
const isResuming = ref(false);
async function resume(): Promise<void> {
  isResuming.value = true;
  await toasts.attempt(disarming.value.armFailed, async () => {
    await backend.pauseHa(cluster.id, false);
    await ask();
  });
  isResuming.value = false;
}
const removeRule = (request: ReturnType<typeof removalOf>): Promise<boolean> =>
  toasts.attempt('Could not remove the rule', async () => {
    if (request !== null) await backend.setHaRule(cluster.id, request, false);
    await ask();
  });
function entries(resource: HaResource, title: string): MenuEntry[] {
  const about = { name: resource.name, title };
  const others = (state.value?.resources ?? [])
    .filter((one) => one !== resource && isNamed(one))
    .map((one) => ({ value: one.name, text: titleOf(one, guests.guests ?? []) }));
  return [
    { kind: 'label', text: title },
    {
      kind: 'item',
      text: 'Add a placement rule…',
      icon: MapPin,
      testId: 'ha-add-rule',
      ...opens({ kind: 'ha', clusterId: cluster.id, ask: { kind: 'rule', about, others, done: ask } }),
    },
    {
      kind: 'item',
      text: 'Remove from HA…',
      icon: Unlink,
      testId: 'ha-let-go',
      ...opens({ kind: 'ha', clusterId: cluster.id, ask: { kind: 'remove', about } }),
    },
  ];
}
function clear({ id: name }: HaResource, title: string): void {
  dialogs.open({ kind: 'ha', clusterId: cluster.id, ask: { kind: 'clear', about: { name, title } } });
}
const deviceWords = ({ agent, targets }: HaView['fencing']['devices'][number]): string =>
  `${agent} fences ${targets.length === 0 ? 'all nodes' : targets.join(', ')}`;
const keyOf = ({ id }: HaRule): string => id;

const nodeStateLabels = computed(() => ({
  online: 'Online',
  pending: 'Starting',
  standby: standbyWords(cluster).label,
  maintenance: disarming.value.nodeState,
  offline: 'HA stopped',
  unclean: 'Awaiting fencing',
}));

/** HA knows more than the membership only about its own services, and about a fencing that it waits for. */
function describeNode(node: HaView['nodes'][number]): { state: string; tone: Tone } {
  const status = cluster.members.find(({ name }) => name === node.name)?.status;
  if (status?.isOut !== true)
    return { state: node.isOutside ? 'Not in HA' : nodeStateLabels.value[node.state], tone: nodeTone(node) };
  const { tone, words } = describeStatus(status);
  return node.state === 'unclean' ? { state: `${words}, awaiting fencing`, tone: 'bad' } : { state: words, tone };
}

const FENCING_NAMES = { none: 'None', watchdog: 'Watchdogs', devices: 'Fence devices' };

const RESET_WORDS = {
  done: (node: string, when: string) => `${node} was fenced ${when}`,
  confirmed: (node: string, when: string) => `${node} was confirmed as off ${when}`,
  failed: (node: string, when: string) => `${node} could not be fenced ${when}`,
  running: (node: string) => `${node} is being fenced`,
};
</script>

<template>
  <EmptyState
    v-if="state === null && error !== null"
    :icon="ServerCrash"
    title="Could not load the HA status"
    tone="bad"
  >
    <p>{{ error }}</p>
    <p>{{ PAGE_ASKS_AGAIN }}</p>
  </EmptyState>
  <Loading v-else-if="state === null" text="Loading the HA status" />
  <EmptyState v-else-if="isStopped" :icon="ServerCrash" title="Pacemaker is not responding" tone="bad">
    {{ state.reason }}
  </EmptyState>
  <EmptyState v-else-if="empty !== null" :icon="HeartPulse" :title="empty.title" data-testid="ha-empty">
    {{ empty.words }}
    <template v-if="state.canChange" #action>
      <DialogButton variant="primary" :icon="HeartPulse" data-testid="ha-keep" :dialog="dialogFor('add')">
        Add a guest to HA…
      </DialogButton>
    </template>
    <template v-else-if="canSetUpFencing" #action>
      <DialogButton data-testid="ha-change-fencing" :dialog="dialogFor('fencing')">Set up fencing…</DialogButton>
    </template>
  </EmptyState>
  <div v-else class="ha" data-testid="ha">
    <div class="main stack">
      <Banner v-if="error !== null" tone="warn">This page is outdated. {{ error }}</Banner>
      <Banner v-if="verdict !== null" :tone="verdict.tone" data-testid="ha-verdict">{{ verdict.text }}</Banner>
      <Banner v-if="state.isPaused" tone="warn" data-testid="ha-paused">
        <template v-if="!cluster.capabilities.disarmsHa && state.fencing.kind === 'watchdog'">
          HA is in maintenance mode: nothing is started or stopped until you end it. sbd ignores this mode and still
          resets a node that loses quorum.
        </template>
        <template v-else>{{ disarming.banner }}</template>
        <template #action>
          <GuardedButton
            size="s"
            :busy="isResuming"
            data-testid="ha-resume"
            :why="whyNotNow('arm-ha', cluster.id)"
            @click="resume()"
            >{{ disarming.arm }}</GuardedButton
          >
        </template>
      </Banner>
      <Fold v-if="lacking.length > 0" text="Unmet HA requirements" :icon="CircleHelp" data-testid="ha-lacking">
        <p v-for="{ id, title, detail } in lacking" :key="id" class="muted">{{ title }}: {{ detail }}</p>
      </Fold>
      <table class="resources" aria-label="HA resources">
        <thead>
          <tr>
            <th scope="col">Name</th>
            <th scope="col">State</th>
            <th scope="col">Node</th>
            <th></th>
          </tr>
        </thead>
        <tbody>
          <tr
            v-for="{ resource, title, tone, label, words } in rows"
            :key="resource.id"
            :data-testid="`ha-${resource.id}`"
          >
            <td>
              <Name :text="title" />
              <span v-if="title !== resource.name" class="sub"><Name :text="resource.name" /></span>
            </td>
            <td>
              <Badge :tone="tone" dot>{{ label }}</Badge>
              <span v-if="words !== ''" class="sub" :class="{ bad: tone === 'bad' }">{{ words }}</span>
              <GuardedButton
                v-if="hasError(resource, cluster.capabilities)"
                size="s"
                class="clear"
                :why="whyNotNow('clear-ha-error', cluster.id)"
                @click="clear(resource, title)"
                >Clear error…</GuardedButton
              >
            </td>
            <td><Name v-for="node in resource.nodes" :key="node" :text="node" class="on" /></td>
            <td class="more">
              <Menu v-if="state.canChange && isNamed(resource)" :entries="() => entries(resource, title)">
                <IconButton :label="`Actions for ${title}`" :icon="EllipsisVertical" />
              </Menu>
            </td>
          </tr>
        </tbody>
      </table>
      <div v-if="state.canChange">
        <DialogButton size="s" :icon="HeartPulse" data-testid="ha-keep" :dialog="dialogFor('add')"
          >Add a guest to HA…</DialogButton
        >
      </div>
    </div>
    <aside class="side side-column">
      <section>
        <h2>Nodes</h2>
        <NameWithState v-for="node in state.nodes" :key="node.name" :name="node.name" v-bind="describeNode(node)" />
      </section>
      <section>
        <h2>Fencing</h2>
        <p v-if="state.fencing.kind === 'none'" class="muted">{{ FENCING_NAMES.none }}</p>
        <Fold v-else :text="FENCING_NAMES[state.fencing.kind]" :icon="CircleHelp">
          <p class="muted">{{ FENCING_EFFECTS[state.fencing.kind] }}</p>
          <p
            v-for="device in state.fencing.devices.filter(({ runsOn }) => runsOn !== null)"
            :key="device.id"
            class="sub"
          >
            {{ deviceWords(device) }}
          </p>
        </Fold>
        <p
          v-for="device in state.fencing.devices.filter(({ runsOn }) => runsOn === null)"
          :key="device.id"
          class="muted"
        >
          {{ deviceWords(device) }}
          <span class="bad">is stopped</span>
        </p>
        <p v-for="reset in state.fencing.resets.slice(0, 5)" :key="`${reset.node} ${reset.atMs}`">
          {{
            RESET_WORDS[reset.isConfirmation ? 'confirmed' : reset.state](
              reset.node,
              reset.atMs === null ? '' : momentWords(reset.atMs),
            )
          }}
        </p>
        <div v-if="canSetUpFencing">
          <DialogButton size="s" data-testid="ha-change-fencing" :dialog="dialogFor('fencing')"
            >Set up fencing…</DialogButton
          >
        </div>
      </section>
      <section v-if="rules.length > 0">
        <h2>Rules</h2>
        <p v-for="{ rule, words, request } in rules" :key="keyOf(rule)" class="line">
          <span>
            {{ words }}
            <span v-if="rule.origin !== undefined" class="sub">{{ rule.origin }}</span>
            <span v-if="rule.unused !== undefined" class="sub bad">Not active: {{ rule.unused }}</span>
          </span>
          <IconButton
            v-if="state.canChange && request !== null"
            label="Remove this rule"
            :disabled="whyNotNow('set-up-ha', cluster.id) !== null"
            :icon="X"
            @click="removeRule(request)"
          />
        </p>
      </section>
      <section class="foot">
        <span class="muted">{{ MANAGER_NAMES[state.by] }} · {{ count(state.resources.length, 'resource') }}</span>
        <DialogButton v-if="!state.isPaused" size="s" data-testid="ha-pause" :dialog="dialogFor('pause')">
          {{ disarming.disarm }}
        </DialogButton>
      </section>
    </aside>
  </div>
</template>

<style scoped>
.ha {
  display: flex;
  height: 100%;
}

.main {
  flex: 1;
  min-width: 0;
  padding: var(--gap-4) var(--gap-6);
  overflow-y: auto;
}

.resources {
  width: 100%;
  border-collapse: collapse;
  /* A long name does not push the state out of sight. */
  table-layout: fixed;
}

th:nth-child(3) {
  width: 22%;
}

th:last-child {
  width: 40px;
}

th {
  padding: var(--gap-1) var(--gap-2);
  border-bottom: 1px solid var(--line-strong);
  color: var(--text-muted);
  font: var(--type-s);
  text-align: left;
}

td {
  padding: var(--gap-2);
  border-bottom: 1px solid var(--line);
  vertical-align: top;
  overflow-wrap: anywhere;
}

.sub {
  display: block;
  margin-top: 2px;
  color: var(--text-muted);
  font: var(--type-s);
}

.bad,
.sub.bad {
  color: var(--bad);
}

.clear {
  margin-top: var(--gap-2);
}

.on + .on::before {
  content: ', ';
}

.more {
  padding-block: var(--gap-1);
  text-align: right;
}

.side > section {
  display: flex;
  flex-direction: column;
  gap: var(--gap-2);
  padding: var(--gap-4);
  border-bottom: 1px solid var(--line);
}

.line {
  display: flex;
  align-items: center;
  justify-content: space-between;
  gap: var(--gap-2);
}

.side .foot {
  align-items: flex-start;
}

@media (max-width: 900px) {
  .ha {
    display: block;
    height: auto;
  }

  .side {
    width: auto;
    border-top: 1px solid var(--line);
    border-left: 0;
  }
}
</style>
