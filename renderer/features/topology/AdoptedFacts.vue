<script setup lang="ts">
import { computed } from 'vue';
import type { AdoptedNode, ClusterMember } from '../../../electron/host/api.ts';
import { programWords } from '../../shared/words/cluster-words.ts';
import { count, latency } from '../../shared/words/time.ts';

/** Shows the report of Corosync on a node without our agent. */
const { adopted, members } = defineProps<{ adopted: AdoptedNode; members: readonly ClusterMember[] }>();
const nameOf = (id: number): string => members.find(({ nodeId }) => nodeId === id)?.name ?? `node ${id}`;
const links = computed(() =>
  adopted.links.map(({ link, peer, connected, latencyUs, latencyMaxUs, mtu, downs }) => {
    const measured = latencyUs === null ? null : latency(latencyUs);
    const most = latencyMaxUs === null ? null : `max. ${latency(latencyMaxUs)}`;
    const room = mtu === null ? null : `MTU ${mtu}`;
    const falls = downs === 0 ? null : `down ${count(downs, 'time')}`;
    const words = [connected ? measured : 'no response', connected ? most : null, connected ? room : null, falls];
    return {
      key: `${peer}-${link}`,
      to: nameOf(peer),
      link,
      connected,
      words: words.filter((one) => one !== null).join(', '),
    };
  }),
);
</script>

<template>
  <div class="stack-2 small-text" data-testid="adopted-facts">
    <p class="programs">{{ programWords(adopted) }}</p>
    <table v-if="links.length > 0">
      <caption>
        Links, measured from this node
      </caption>
      <tbody>
        <tr v-for="one in links" :key="one.key">
          <th scope="row">{{ one.to }}<span class="link">link {{ one.link }}</span></th>
          <td :class="{ bad: !one.connected }">{{ one.words }}</td>
        </tr>
      </tbody>
    </table>
    <p v-if="adopted.statistics !== null" class="statistics">
      Since Corosync started: {{ count(adopted.statistics.ringsFormed, 'ring') }} formed, token lost
      {{ count(adopted.statistics.tokenLost, 'time') }},
      {{ count(adopted.statistics.retransmits, 'message') }} retransmitted.
    </p>
    <p v-for="gap in adopted.gaps" :key="gap" class="gap">{{ gap }}</p>
  </div>
</template>

<style scoped>
table {
  border-collapse: collapse;
}

caption {
  padding-bottom: 2px;
  color: var(--text-faint);
  text-align: left;
}

th {
  padding: 0 var(--gap-3) 0 0;
  font-weight: 400;
  text-align: left;
  vertical-align: top;
  white-space: nowrap;
}

.link {
  margin-left: var(--gap-1);
  color: var(--text-faint);
}

.statistics,
.gap {
  color: var(--text-muted);
}

.bad {
  color: var(--bad);
}
</style>
