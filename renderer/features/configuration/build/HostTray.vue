<script setup lang="ts">
import { computed } from 'vue';
import { useFleet } from '../../../shared/stores/fleet.ts';
import { useToasts } from '../../../shared/stores/toasts.ts';
import type { DraftRing } from '../canvas/draft-ring.ts';
import HostChips from '../canvas/HostChips.vue';
import type { LocalDocument } from '../document/document-state.ts';
import { useBuilding } from './building.ts';

/** The hosts that can become nodes of an open file. */
const { document, ring } = defineProps<{ document: LocalDocument; ring: DraftRing }>();
const building = useBuilding();

const placed = computed(() => building.listPlaced(document));
const hosts = computed(() =>
  building
    .listCandidates(document)
    .filter((host) => !placed.value.includes(host) && host !== building.findQDeviceHost(document)),
);

const findIndex = (part: string | null): number | null => ring.nodes.find(({ key }) => key === part)?.index ?? null;

function describe(name: string, part: string | null): string {
  if (part === ring.qdevice?.key) return `Use ${name} for the QDevice`;
  const wanted = findIndex(part) ?? placed.value.indexOf(null);
  const node = ring.nodes.find(({ index }) => index === wanted);
  return node === undefined ? `Add ${name} as a node` : `Use ${name} for ${node.label}`;
}

function drop(hostId: string, part: string | null): void {
  if (part !== ring.qdevice?.key) return void building.place(document.id, hostId, findIndex(part));
  const why = building.setQDeviceHost(document, useFleet().host(hostId)?.host.address ?? '');
  if (why !== null) useToasts().showRefusal(why);
}
</script>

<template>
  <HostChips :hosts="hosts" :describe="describe" @drop="drop" />
</template>
