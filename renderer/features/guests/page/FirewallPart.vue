<script setup lang="ts">
import { computed, shallowRef } from 'vue';
import type { GuestDetails, GuestFirewall } from '../../../../electron/host/api.ts';
import { backend } from '../../../shared/connection/backend.ts';
import { useRegularLook } from '../../../shared/design/environment.ts';
import { goTo } from '../../../shared/routing/route.ts';
import Badge from '../../../shared/ui/Badge.vue';
import Button from '../../../shared/ui/Button.vue';
import type { GuestPlace } from '../place.ts';
import Part from './Part.vue';
import { firewallWords } from './detail-words.ts';

const { details, place, vmid } = defineProps<{ place: GuestPlace; vmid: number; details: GuestDetails }>();
const ofFiles = computed(() => firewallWords(details));
const hasPage = place.capabilities.firewall === 'agent';
/** Only our agents report whether the rules are in force. Without a report the page claims no state. */
const reported = shallowRef<GuestFirewall | null>(null);
async function look(): Promise<void> {
  const state = hasPage && ofFiles.value.isOn ? await backend.firewall(place.id).catch(() => null) : null;
  reported.value = state?.guests?.find((one) => one.vmid === vmid) ?? null;
}
useRegularLook(look);
void look();
const isInForce = computed(() => reported.value?.state === 'on' && reported.value.refusal === null);
const show = (): void =>
  goTo({
    cluster: place.id,
    screen: hasPage ? 'firewall' : 'files',
    rest: hasPage ? `${vmid}` : `firewall/${vmid}.fw`,
  });
</script>

<template>
  <Part title="Firewall">
    <template v-if="hasPage || (!place.isHost && details.firewall.isEnabled)" #action>
      <Button size="s" variant="ghost" @click="show()">Show rules</Button>
    </template>
    <p class="row-2">
      <Badge v-if="reported !== null && reported.state !== 'unknown'" :tone="isInForce ? 'good' : 'warn'" dot>{{
        isInForce ? 'Active' : 'Not active'
      }}</Badge>
      <span class="fills muted">{{ ofFiles.words }}</span>
    </p>
  </Part>
</template>
