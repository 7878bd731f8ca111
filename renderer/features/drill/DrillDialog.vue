<script setup lang="ts">
import { computed, ref, shallowRef, watch } from 'vue';
import { listed } from '../../../agent/core/conf/named-node.ts';
import { describeFault, listAffected, NOT_MEASURED, victimOf } from '../../../agent/core/drill/drill.ts';
import { parseService } from '../../../agent/core/drill/service.ts';
import type { DrillPlan, DrillRequest, Fault } from '../../../agent/core/drill/drill.ts';
import { backend } from '../../shared/connection/backend.ts';
import { useCall } from '../../shared/connection/call.ts';
import { goTo } from '../../shared/routing/route.ts';
import { useFleet } from '../../shared/stores/fleet.ts';
import { useGuests } from '../../shared/stores/guests.ts';
import ActionDialog from '../../shared/ui/ActionDialog.vue';
import Banner from '../../shared/ui/Banner.vue';
import Button from '../../shared/ui/Button.vue';
import Field from '../../shared/ui/Field.vue';
import SelectInput from '../../shared/ui/SelectInput.vue';
import TextField from '../../shared/ui/TextField.vue';
import { findGuest } from '../../shared/words/guest-facts.ts';
import DrillTimes from './DrillTimes.vue';

const { clusterId, fault: first } = defineProps<{ clusterId: string; fault: Fault | null }>();
const emit = defineEmits<{ close: [] }>();

const cluster = useFleet().clusters.find(({ id }) => id === clusterId);
const name = cluster?.name ?? '';
const nodes = (cluster?.members ?? []).map((member) => member.name);
const links = cluster?.facts.links ?? [];
const faults = new Map(
  [
    ...(['isolate', 'power'] as const).flatMap((kind) => nodes.map((node): Fault => ({ kind, node }))),
    ...(links.length > 1 ? links : []).flatMap((link) =>
      [null, ...nodes].map((node): Fault => ({ kind: 'link', link, node })),
    ),
    ...(cluster?.quorum.witness === undefined ? [] : [{ kind: 'qdevice' } as const]),
    ...(first === null ? [] : [first]),
  ].map((fault) => [describeFault(fault), fault]),
);
const options = [...faults.keys()].map((text) => ({ value: text, text }));
const GUEST_CHOICES = [
  { value: 'none', text: 'Choose…' },
  { value: 'migrate', text: 'Migrate them first' },
  { value: 'shut-down', text: 'Shut them down first' },
] as const;

/** The fencing delay of two nodes usually favors the first, which therefore cannot be isolated. */
const usual = options[nodes.length === 2 && cluster?.quorum.witness === undefined ? 1 : 0];
const chosen = ref(first === null ? (usual?.value ?? '') : describeFault(first));
const guests = ref<(typeof GUEST_CHOICES)[number]['value']>('none');
const service = ref('');
const typed = ref('');

const fault = computed<Fault>(() => faults.get(chosen.value) ?? { kind: 'qdevice' });
const watched = computed(() => parseService(service.value));
const isServiceWrong = computed(() => service.value.trim() !== '' && watched.value === null);
/** The service is left out, so that the app connects to no half-typed address. The start checks it. */
const request = computed<DrillRequest>(() => ({
  fault: fault.value,
  guests: guests.value === 'none' ? null : guests.value,
  watch: null,
}));

const plan = shallowRef<DrillPlan | null>(null);
const unprotected = shallowRef<DrillPlan['unprotected'] | null>(null);
const planning = useCall();
function makePlan(): void {
  const asked = request.value;
  plan.value = null;
  typed.value = '';
  void planning.runLatest(async () => {
    const answer = await backend.planDrill(clusterId, asked);
    if (asked === request.value) [plan.value, unprotected.value] = [answer, answer.unprotected];
  });
}
watch(chosen, () => {
  unprotected.value = null;
  guests.value = 'none';
});
watch(request, makePlan, { immediate: true });

const known = useGuests();
function formatName(id: string): string {
  const guest = findGuest(known.guests ?? [], id)?.name ?? null;
  return guest === null ? id : `${guest} (${id})`;
}
const interrupted = computed(() => plan.value?.forecast.interrupted.map((workload) => formatName(workload.name)) ?? []);
const isPossible = computed(() => plan.value?.refusals.length === 0);

async function start(): Promise<void> {
  const consent = { clusterName: typed.value.trim(), workloads: plan.value === null ? [] : listAffected(plan.value) };
  await backend.startDrill(clusterId, { ...request.value, watch: watched.value }, consent);
  goTo({ screen: 'topology', rest: '', cluster: clusterId });
}
</script>

<template>
  <ActionDialog
    :title="`Run a failure drill on ${name}`"
    :width="560"
    is-at-top
    data-testid="drill-dialog"
    action="Start the drill"
    action-test-id="drill-start"
    variant="danger"
    :disabled="!isPossible || isServiceWrong || typed.trim() !== name"
    :act="start"
    @close="emit('close')"
  >
    <Field v-slot="{ id }" label="Failure">
      <SelectInput :id="id" v-model="chosen" :options="options" data-testid="drill-fault" />
    </Field>
    <Field
      v-if="unprotected !== null && unprotected.guests.length > 0"
      v-slot="{ id }"
      :label="`Guests without HA: ${listed(unprotected.guests.map(formatName))}`"
      :hint="guests === 'migrate' ? `They migrate to ${unprotected.target}.` : ''"
    >
      <SelectInput :id="id" v-model="guests" :options="GUEST_CHOICES" data-testid="drill-guests" />
    </Field>
    <Banner v-if="planning.error.value !== null || (plan !== null && !isPossible)" tone="warn">
      <div class="stack-2" data-testid="drill-refusals">
        <p v-for="reason in plan?.refusals ?? [planning.error.value ?? '']" :key="reason" class="breaks">
          {{ reason }}
        </p>
        <div><Button size="s" @click="makePlan()">Check again</Button></div>
      </div>
    </Banner>
    <p v-else-if="plan === null" class="muted" role="status">Checking the cluster…</p>
    <template v-else>
      <Banner v-if="victimOf(fault) !== null" tone="warn" data-testid="drill-effects">
        <p class="breaks">
          {{ victimOf(fault) }} will {{ fault.kind === 'power' ? 'lose power' : 'be reset' }} without a shutdown, so
          make sure that you can reach its console.
          <strong v-if="interrupted.length > 0">This interrupts {{ listed(interrupted) }}.</strong>
        </p>
        <p v-for="warning in plan.warnings" :key="warning" class="breaks">{{ warning }}</p>
      </Banner>
      <DrillTimes v-if="victimOf(fault) !== null" :drill="{ plan, request, measured: NOT_MEASURED }" />
      <p class="muted small-text">
        {{ plan.forecast.basis }}
        {{
          plan.blocks.length === 0
            ? 'The app only watches, and tells you when to cut the power.'
            : `The block ends by itself after ${plan.blockS} s at the latest, also if this computer fails.`
        }}
      </p>
      <TextField
        v-if="cluster?.capabilities.realMachines"
        v-model="service"
        label="Service to watch (optional)"
        placeholder="192.0.2.10:443"
        hint="The app measures how long this TCP port is unreachable."
        :error="isServiceWrong ? 'Enter an address and a port, such as 192.0.2.10:443.' : null"
      />
      <TextField v-model="typed" :label="`Type ${name} to confirm`" data-testid="drill-name" />
    </template>
  </ActionDialog>
</template>
