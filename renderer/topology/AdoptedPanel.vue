<script setup lang="ts">
import { Check, Minus, Plus } from '@lucide/vue';
import { computed } from 'vue';
import type { AdoptedCluster, ClusterView } from '../../electron/host/api.ts';
import { offeredForm } from '../hosts/host-form.ts';
import { useDialogs } from '../stores/dialogs.ts';
import { useFleet } from '../stores/fleet.ts';
import Badge from '../ui/Badge.vue';
import Banner from '../ui/Banner.vue';
import Button from '../ui/Button.vue';
import Name from '../ui/Name.vue';
import { adoptedWords } from '../words/cluster-words.ts';
import { texts } from '../words/texts/topology.ts';

/** The side panel of a cluster without our agent: its software, and what can be changed from here. */
const { cluster, adopted } = defineProps<{ cluster: ClusterView; adopted: AdoptedCluster }>();
const dialogs = useDialogs();
const fleet = useFleet();
const from = computed(() => {
  const hostId = cluster.reportedBy ?? cluster.members.find((member) => member.hostId !== null)?.hostId ?? null;
  return hostId === null ? null : (fleet.host(hostId)?.host ?? null);
});
const quiet = computed(() => cluster.reportedBy === null);
</script>

<template>
  <section class="stack-3 side-section" aria-labelledby="adopted-title" data-testid="adopted">
    <header>
      <h2 id="adopted-title">{{ texts.readOverSsh }}</h2>
      <p class="badges">
        <Badge tone="accent" data-testid="adopted-badge">{{ texts.nothingInstalled }}</Badge>
        <Badge>{{ adoptedWords(adopted) }}</Badge>
      </p>
    </header>
    <Banner v-if="quiet" tone="quiet">{{ texts.noNodeIsReachableShowing }}</Banner>
    <p v-if="cluster.findings.length === 0 && !quiet" class="fine" data-testid="adopted-fine">
      {{ texts.filesAndVersionsMatch }}
    </p>
    <div v-if="adopted.offers.length > 0">
      <h3>{{ texts.moreNodesOfThisCluster }}</h3>
      <ul class="offers">
        <li v-for="offer in adopted.offers" :key="offer.nodeId" class="row-2">
          <span class="about stack-0 fills">
            <Name class="name" :text="offer.name" />
            <span class="truncate mono address">{{ offer.address }}</span>
          </span>
          <Button
            size="s"
            :icon="Plus"
            :aria-label="texts.addAsHost(offer.name)"
            @click="dialogs.open({ kind: 'add-host', known: offeredForm(offer, from) })"
          >
            {{ texts.add }}
          </Button>
        </li>
      </ul>
    </div>
    <details>
      <summary>{{ texts.whatCanBeDone }}</summary>
      <ul class="words">
        <li v-for="one in adopted.can" :key="one"><Check class="icon good" :aria-label="texts.can" />{{ one }}</li>
        <li v-for="one in adopted.cannot" :key="one" class="muted">
          <Minus class="icon" :aria-label="texts.cannot" />{{ one }}
        </li>
      </ul>
    </details>
  </section>
</template>

<style scoped>
.badges {
  display: flex;
  flex-wrap: wrap;
  gap: var(--gap-1);
  margin-top: var(--gap-1);
}

.fine,
.address {
  color: var(--text-muted);
  font: var(--type-s);
}

.offers,
.words {
  display: flex;
  flex-direction: column;
  gap: var(--gap-2);
  margin-top: var(--gap-2);
}

.name {
  font-weight: 600;
}

.words {
  font: var(--type-s);
}

.words li {
  display: flex;
  gap: var(--gap-2);
}

.icon {
  width: 14px;
  height: 14px;
  flex: none;
  margin-top: 2px;
}

.good {
  color: var(--good);
}

summary {
  cursor: pointer;
  color: var(--text-muted);
}
</style>
