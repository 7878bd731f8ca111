<script setup lang="ts">
import { computed, ref, shallowRef, watch } from 'vue';
import type { ProposedChange } from '../../../agent/core/conf/change-report/change-report.ts';
import { setConfigVersion, type Diagnostic, type Machine } from '../../../agent/core/conf/index.ts';
import { formatGroup, groupProblems } from '../../../agent/core/conf/problem-groups.ts';
import type { ProfileId } from '../../../agent/core/conf/profiles.ts';
import { isAboutReload } from '../../../agent/core/conf/review.ts';
import { buildTimeline } from '../../../agent/core/conf/watchdogs/failure-timeline.ts';
import { nameVersion } from '../../../agent/core/conf/version-words.ts';
import type { ApplyConfRequest, ClusterView, ConfPlan } from '../../../electron/host/api.ts';
import { useCall } from '../../shared/connection/call.ts';
import { backend } from '../../shared/connection/backend.ts';
import { useDrawer } from '../../shared/stores/drawer.ts';
import Banner from '../../shared/ui/Banner.vue';
import Button from '../../shared/ui/Button.vue';
import Dialog from '../../shared/ui/Dialog.vue';
import Loading from '../../shared/ui/Loading.vue';
import { whyNotNow } from '../../shared/stores/guard.ts';
import ApplyCommands from './ApplyCommands.vue';
import ExportPlanMenu from './ExportPlanMenu.vue';
import { knownFactsOf } from './known-facts.ts';
import PlanView from './PlanView.vue';
import TrialTime from './TrialTime.vue';
import VersionOffer from './VersionOffer.vue';
import WakeOffer from './WakeOffer.vue';

/** Shows the plan and starts the apply. Its steps are then in the drawer, and every page asks for a confirmation. */
const { cluster, text, current, digest, machines, profile, problems, rollbacks } = defineProps<{
  cluster: ClusterView;
  text: string;
  /** The file that the text was made from, and its digest. */
  current: string;
  digest: string;
  machines: readonly Machine[];
  profile: ProfileId | undefined;
  /** The problems that the editor shows. */
  problems: readonly Diagnostic[];
  /** The earlier applies of this edit that were not kept. */
  rollbacks: string | null;
}>();
const emit = defineEmits<{ close: []; started: [planned: string] }>();

const drawer = useDrawer();
const plan = shallowRef<ConfPlan | null>(null);
const planning = useCall();
const starting = useCall();
const disarmHa = ref(false);
const raiseTimers = ref(true);
const allowQuorumLoss = ref(false);
/** The config_version that can be added to a file without one. */
const offeredVersion = ref<number | null>(null);
const addsVersion = ref(false);
const within = ref<'30' | '60' | '120' | '300'>('60');

function look(): void {
  void planning.runLatest(async () => {
    plan.value = null;
    allowQuorumLoss.value = false;
    const wanted =
      addsVersion.value && offeredVersion.value !== null ? setConfigVersion(text, offeredVersion.value) : text;
    const planned = await backend.planConf(cluster.id, wanted, digest);
    if (wanted === text) offeredVersion.value = planned.offeredVersion ?? null;
    // An agent plans without the fencing setup of Pacemaker.
    const lacksFencing = cluster.fencing !== undefined && knownFactsOf(cluster).hasTree && !planned.merged;
    const timeline = lacksFencing ? buildTimeline(planned.text, { ...knownFactsOf(cluster), running: current }) : null;
    plan.value = { ...planned, ...(timeline !== null && { timeline }) };
    disarmHa.value = plan.value.ha?.needsDisarm ?? false;
  });
}
// Another apply may take the version while this dialog is open.
watch([() => text, () => digest, addsVersion], () => starting.busy.value || look(), { immediate: true });

/** The plan lacks the warnings that only this window has, such as those for the platform that the user has selected. */
const shownPlan = computed((): ConfPlan | null => {
  if (plan.value === null) return null;
  const { repeats } = plan.value;
  const known = new Set(repeats.flatMap(({ rules }) => rules));
  const added = groupProblems(
    problems.filter((found) => found.severity === 'warning' && !isAboutReload(found) && !known.has(found.rule)),
  ).map((group) => ({ warning: formatGroup(group), rules: [group.lead, ...group.others].map(({ rule }) => rule) }));
  const warnings = [rollbacks ?? [], added.map(({ warning }) => warning), plan.value.warnings].flat();
  return { ...plan.value, warnings, repeats: [...repeats, ...added] };
});

const request = computed((): ApplyConfRequest | null => {
  if (plan.value === null) return null;
  const { baseDigest, method, text: planned, version } = plan.value;
  const confirmWithinMs = Number(within.value) * 1000;
  const timers = plan.value.timers === undefined ? {} : { raiseTimers: raiseTimers.value };
  const choices = { disarmHa: disarmHa.value, ...timers, ...(allowQuorumLoss.value && { allowQuorumLoss: true }) };
  return { text: planned, baseDigest, method, version, confirmWithinMs, ...choices };
});

function go(): void {
  const made = request.value;
  if (made === null) return;
  void starting.run(async () => {
    drawer.follow(await backend.applyConf(cluster.id, made));
    emit('started', made.text);
  });
}

/** The apply would be refused with this sentence as long as HA stays armed. */
const refusal = computed(() => {
  const ha = plan.value?.ha ?? null;
  return ha === null || (ha.canDisarm && disarmHa.value) ? null : (ha.refusalWhileArmed ?? null);
});

const isRefused = computed(
  () => refusal.value !== null || (plan.value?.quorumLoss !== undefined && !allowQuorumLoss.value),
);

const describeHa = ({ advice, sentence, warningWhileDisarmed }: NonNullable<ConfPlan['ha']>): string =>
  [sentence, advice ?? [], (disarmHa.value && warningWhileDisarmed) || []].flat().join(' ');

const describeChange = ({
  changes,
  ha,
  method,
  nodes,
  quorumLoss,
  repeats = [],
  text: after,
  timers,
  warnings,
}: ConfPlan): ProposedChange => ({
  before: current,
  after,
  names: ['the current file', 'the new file'],
  facts: { ...knownFactsOf(cluster), machines, profile },
  live: {
    method,
    nodes,
    warnings: [
      ...(quorumLoss === undefined ? [] : [quorumLoss]),
      ...changes.flatMap(({ sentence, series }) => (series === 'authkey' ? sentence : [])),
      ...(ha === null ? [] : [describeHa(ha)]),
      ...warnings.filter((text) => !repeats.some(({ rules, warning }) => warning === text && rules.length > 0)),
      ...(timers?.manual ?? []),
    ],
    confirmWithinS: Number(within.value),
  },
});

const title = computed(() =>
  plan.value === null ? `Apply to ${cluster.name}` : `Apply ${nameVersion(plan.value.version)} to ${cluster.name}`,
);
/** The review opens in read-only mode too, so that its plan can be read and exported. */
const whyNotStart = computed(() => (starting.busy.value ? null : whyNotNow('apply-conf', cluster.id)));
</script>

<template>
  <Dialog
    :title="title"
    description="Every node rolls back automatically unless you keep the change."
    :width="660"
    data-testid="apply-dialog"
    @close="emit('close')"
  >
    <div class="stack">
      <Banner v-if="whyNotStart !== null" data-testid="apply-read-only">{{ whyNotStart }}</Banner>
      <WakeOffer :cluster-id="cluster.id" @returned="starting.busy.value || look()" />
      <Loading v-if="planning.busy.value" text="Checking the nodes" />
      <Banner v-if="planning.error.value !== null" tone="bad" data-testid="apply-refused">
        Nothing was changed. {{ planning.error.value }}
        <template #action><Button size="s" @click="look()">Try again</Button></template>
      </Banner>
      <Banner v-if="refusal !== null" tone="bad" data-testid="refused-while-armed">{{ refusal }}</Banner>
      <Banner v-if="plan?.quorumLoss !== undefined" tone="bad" data-testid="quorum-loss">
        <div class="stack-1">
          <p>{{ plan.quorumLoss }} Open the blocked path, or correct the file.</p>
          <label class="row-2">
            <input v-model="allowQuorumLoss" type="checkbox" data-testid="allow-quorum-loss" />
            Test the rollback: accept the outage until the nodes roll back
          </label>
        </div>
        <template #action><Button size="s" @click="look()">Test again</Button></template>
      </Banner>
      <PlanView
        v-if="shownPlan !== null"
        v-model:disarm-ha="disarmHa"
        v-model:raise-timers="raiseTimers"
        :plan="shownPlan"
        :current="current"
        :has-files="cluster.capabilities.shareFiles"
      >
        <!-- A merged plan starts from a newer file than the editor has. -->
        <template v-if="!shownPlan.merged" #export="{ shown }"
          ><ExportPlanMenu :describe="() => describeChange(shown)"
        /></template>
      </PlanView>
      <VersionOffer v-if="offeredVersion !== null" v-model="addsVersion" :version="offeredVersion" />
      <ApplyCommands v-if="request !== null && !isRefused" :cluster-id="cluster.id" :request="request" />
      <Banner v-if="starting.error.value !== null" tone="bad" data-testid="operation-failed">
        Nothing was changed. {{ starting.error.value }}
      </Banner>
    </div>
    <template #actions>
      <TrialTime v-model="within" />
      <Button @click="emit('close')">Cancel</Button>
      <Button
        :variant="allowQuorumLoss ? 'danger' : 'primary'"
        :disabled="plan === null || isRefused || whyNotStart !== null"
        :busy="starting.busy.value"
        data-testid="apply-go"
        @click="go()"
      >
        {{ allowQuorumLoss ? 'Apply and test the rollback' : 'Apply with automatic rollback' }}
      </Button>
    </template>
  </Dialog>
</template>
