<script setup lang="ts">
import { Unlink } from '@lucide/vue';
import { computed } from 'vue';
import { isStandInId } from '../../../agent/core/health/observation/partial-facts.ts';
import { toSentence } from '../../../agent/core/typography.ts';
import type { ClusterMember, ClusterView } from '../../../electron/host/api.ts';
import { useNow } from '../../shared/design/environment.ts';
import { useFleet } from '../../shared/stores/fleet.ts';
import Name from '../../shared/ui/Name.vue';
import { hostWords } from '../../shared/words/host-words.ts';
import { linkWords } from '../../shared/words/member-links.ts';
import { bytes, clockTime, count, duration, shortDate } from '../../shared/words/time.ts';
import { standbyWords } from '../../shared/words/standby-words.ts';

/** The state and the links of a node, in its panel and on its page. The slot stands below the number of its guests. */
const { cluster, member } = defineProps<{ cluster: ClusterView; member: ClusterMember }>();

const fleet = useFleet();
const now = useNow();
const host = computed(() => fleet.host(member.hostId));
const isConnected = computed(() => host.value?.connection.kind === 'connected');
const links = computed(() =>
  member.addresses.map((address) => ({
    ...address,
    peers: member.links.filter(({ link }) => link === address.link).flatMap((link) => linkWords(link, cluster.members)),
  })),
);

const own = computed(() => cluster.topology.nodes.find(({ nodeId }) => nodeId === member.nodeId));

const DAY_MS = 86_400_000;
function sinceWords(sinceMs: number): string {
  const since = now.value - sinceMs > DAY_MS ? shortDate(sinceMs) : clockTime(sinceMs);
  return `${since}, for ${duration(Math.max(0, now.value - sinceMs))}`;
}

const versions = computed(() => {
  const { runningVersion, diskVersion } = member;
  if (cluster.facts.isPartial) return `${runningVersion || diskVersion || 'unknown'}`;
  if (runningVersion === null && diskVersion === null) return 'unknown (unreachable)';
  if (runningVersion === 0 && diskVersion === null && cluster.configVersion === 0) return 'no config_version';
  const differs = runningVersion !== null && runningVersion !== cluster.configVersion;
  const running = runningVersion === null ? 'not running' : `${runningVersion}`;
  const disk = diskVersion === runningVersion ? '' : `, ${diskVersion ?? 'none'} on disk`;
  return `${running}${disk}${differs ? `, other nodes: ${cluster.configVersion}` : ''}`;
});
/** The node's present report. */
const report = computed(() => fleet.reportOf(member.hostId));
</script>

<template>
  <dl class="facts">
    <template v-if="member.maintenanceMs !== null">
      <dt>{{ standbyWords(cluster).label }}</dt>
      <dd v-if="member.standby?.by === null">Set in the HA manager</dd>
      <dd v-else>
        Since {{ sinceWords(member.maintenanceMs)
        }}<span class="sub">{{ member.standby ? `By ${member.standby.by}` : 'Recorded in this app only.' }}</span>
      </dd>
    </template>
    <template v-if="member.offMark !== undefined">
      <dt>Marked off</dt>
      <dd data-testid="off-mark">
        Since {{ sinceWords(member.offMark.sinceMs) }}
        <span v-if="member.offMark.objection !== null" class="sub bad">{{ member.offMark.objection }}</span>
        <span v-else class="sub">Recorded in this app only, until the node has rejoined.</span>
        <span v-if="member.offMark.isOff && member.offMark.version < cluster.configVersion" class="sub">
          It has yet to get version {{ cluster.configVersion }} of corosync.conf.
        </span>
      </dd>
    </template>
    <template v-if="member.status.why !== undefined">
      <template v-if="member.status.sinceMs !== undefined">
        <dt>Left the cluster</dt>
        <dd data-testid="left-ring">{{ sinceWords(member.status.sinceMs) }}</dd>
      </template>
      <!-- A finding above says it with its remedy. -->
      <template v-if="!member.findings?.some(({ severity }) => severity === 'error')">
        <dt>Reason</dt>
        <dd>
          {{ member.status.why
          }}<span v-if="member.left && toSentence(member.left.reason) !== member.status.why" class="sub"
            >Reported by the cluster: {{ member.left.reason }}</span
          >
        </dd></template
      >
    </template>
    <template v-if="own?.role">
      <dt>Role</dt>
      <dd>{{ own.role }}</dd>
    </template>
    <template v-if="own !== undefined && own.resources.length > 0">
      <dt>Running</dt>
      <dd>{{ own.resources.map(({ id, note }) => (note === null ? id : `${id} (${note})`)).join(', ') }}</dd>
    </template>
    <template v-if="own !== undefined && own.failures.length > 0">
      <dt>Failed actions</dt>
      <dd>
        <p v-for="({ operation, reason, resource }, index) in own.failures" :key="index">
          {{ resource }} {{ operation }}: {{ reason }}
        </p>
      </dd>
    </template>
    <template v-if="own?.fencing">
      <dt>Fencing</dt>
      <dd>{{ own.fencing.detail }}</dd>
    </template>
    <template v-if="member.guests !== null">
      <dt>Guests</dt>
      <dd>{{ member.guests }}<slot /></dd>
    </template>
    <template v-if="report?.load">
      <dt>Memory</dt>
      <dd>{{ bytes(report.load.memoryUsed) }} of {{ bytes(report.load.memoryTotal) }}</dd>
    </template>
    <template v-for="{ link, address, peers } in links" :key="link">
      <dt>Link {{ link }}</dt>
      <dd :data-testid="`link-${link}`">
        <span class="mono">{{ address }}</span>
        <span v-for="{ peer, words, broken } in peers" :key="peer" class="sub peer" :class="{ bad: broken }">
          <span class="who"><Unlink v-if="broken" class="icon icon-12" aria-hidden="true" /><Name :text="peer" /></span>
          <span class="words">{{ words }}</span>
        </span>
      </dd>
    </template>
    <dt>Config version</dt>
    <dd>{{ versions }}</dd>
    <dt>Node ID</dt>
    <dd v-if="cluster.facts.isPartial && isStandInId(member.nodeId)">unknown</dd>
    <dd v-else>
      {{ member.nodeId }}<template v-if="member.votes !== 1">, {{ count(member.votes, 'vote') }}</template>
    </dd>
    <template v-if="!cluster.facts.isPartial && (host === null || host.host.name !== member.name || !isConnected)">
      <dt>Host</dt>
      <dd v-if="host !== null">{{ host.host.name }}<span class="sub">{{ hostWords(host).label }}</span></dd>
      <dd v-else>not added<span class="sub">To manage this node, add it under Hosts.</span></dd>
    </template>
    <template v-for="service in report?.services" :key="service.name">
      <template v-if="service.state !== 'running' || service.restarts > 0">
        <dt>{{ service.name === 'engine' ? 'Engine' : service.name }}</dt>
        <dd>
          {{ service.state
          }}<template v-if="service.restarts > 0">, restarted {{ count(service.restarts, 'time') }}</template
          ><span v-if="service.reason !== null" class="sub bad">{{ service.reason }}</span>
        </dd>
      </template>
    </template>
  </dl>
</template>

<style scoped>
.facts {
  display: grid;
  grid-template-columns: 84px minmax(0, 1fr);
  gap: 6px var(--gap-3);
}

dt {
  color: var(--text-faint);
}

dd {
  overflow-wrap: anywhere;
}

.sub {
  display: block;
  color: var(--text-muted);
  font: var(--type-s);
}

.bad,
.sub.bad {
  color: var(--bad);
}

/* A long text goes below the name of the node, which stays. */
.peer {
  display: flex;
  flex-wrap: wrap;
  gap: 0 var(--gap-2);
}

.who {
  display: flex;
  flex: 1 0 auto;
  align-items: center;
  gap: var(--gap-1);
  max-width: 100%;
}

.words {
  margin-left: auto;
  text-align: right;
}
</style>
