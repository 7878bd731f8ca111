<script setup lang="ts">
import { Trash2 } from '@lucide/vue';
import { computed } from 'vue';
import { model, parse, type ConfFacts, type Diagnostic } from '../../../../agent/core/conf/index.ts';
import { withoutLink } from '../../../../agent/core/conf/link-edits.ts';
import { withoutNode } from '../../../../agent/core/conf/node-edits.ts';
import { nodeSetting, withTyped } from '../../../../agent/core/conf/setting-edits.ts';
import { sectionsAt } from '../../../../agent/core/conf/syntax.ts';
import IconButton from '../../../shared/ui/IconButton.vue';
import TextInput from '../../../shared/ui/TextInput.vue';
import ProblemList from '../../../shared/editor/ProblemList.vue';
import { offersFor, type Machine } from '../../addresses/address-offers.ts';
import AddressField from '../../addresses/AddressField.vue';
import { showQuorumChanges } from '../canvas/quorum-notice.ts';

/** The nodelist as a table with a row per node and a column per link. */
const text = defineModel<string>({ required: true });
const { facts, links, machines, problems } = defineProps<{
  facts: ConfFacts;
  links: readonly number[];
  /** In the order of the nodelist. */
  machines: readonly Machine[];
  /** By the node's place in the nodelist. */
  problems: ReadonlyMap<number, readonly Diagnostic[]>;
}>();
const emit = defineEmits<{ refuse: [reason: string | null]; fix: [problem: Diagnostic]; reveal: [line: number] }>();

const nodes = computed(() => {
  const document = parse(text.value);
  const sections = sectionsAt(document, 'nodelist.node');
  return model(document).nodelist.map((node, index) => {
    const machine = machines[index];
    /** The value is shown as it is written, so that one that is no number stays visible. */
    const written = (name: string): string =>
      sections[index]?.entries.findLast((entry) => entry.name === name)?.value ?? '';
    return {
      node,
      index,
      who: node.name ?? `node ${node.nodeId ?? index + 1}`,
      problems: problems.get(index) ?? [],
      id: written('nodeid'),
      votes: written('quorum_votes'),
      offers: (link: number) => (machine === undefined ? [] : offersFor(machine, link)),
    };
  });
});
/** The ids of running nodes stay: the engine of a node with another id needs a restart of its own. */
const idsNeedWork = computed(() => {
  const ids = nodes.value.map(({ node }) => node.nodeId);
  return ids.some((id, index) => id === null || id < 1 || ids.indexOf(id) !== index);
});

const set = (index: number, name: string, value: string): void =>
  take(withTyped(text.value, nodeSetting(index, name), value));

function take(result: { ok: true; value: string } | { ok: false; error: string }): void {
  emit('refuse', result.ok ? null : result.error);
  if (result.ok) text.value = result.value;
}

function remove(index: number): void {
  const edited = withoutNode(text.value, index, facts);
  if (edited.ok) showQuorumChanges(text.value, edited.value);
  take(edited);
}

const typed = (event: Event): string => (event.target instanceof HTMLInputElement ? event.target.value.trim() : '');
</script>

<template>
  <div class="scroll" tabindex="0" role="region" aria-label="Nodes">
    <table class="table">
      <thead>
        <tr>
          <th scope="col">ID</th>
          <th scope="col">Name</th>
          <th scope="col">Votes</th>
          <th v-for="link in links" :key="link" scope="col">
            <span class="link">
              Link {{ link }}
              <IconButton
                v-if="links.length > 1"
                :label="`Remove link ${link} from every node`"
                :icon="Trash2"
                @click="take(withoutLink(text, link, facts.dialect))"
              />
            </span>
          </th>
          <th scope="col">
            <span class="unseen">Remove</span>
          </th>
        </tr>
      </thead>
      <tbody>
        <template v-for="{ node, index, who, id, votes, offers, problems: found } in nodes" :key="index">
          <tr :data-testid="`form-node-${node.nodeId}`" :data-setting="`node#${index}`">
            <td class="id">
              <TextInput
                v-if="idsNeedWork"
                class="short"
                mono
                :model-value="id"
                inputmode="numeric"
                :aria-label="`Id of ${who}`"
                @change="set(index, 'nodeid', typed($event))"
              />
              <template v-else>{{ node.nodeId }}</template>
            </td>
            <td>
              <TextInput
                class="name"
                mono
                :model-value="node.name ?? ''"
                :aria-label="`Name of node ${node.nodeId ?? index + 1}`"
                @input="typed($event) !== '' && set(index, 'name', typed($event))"
                @change="set(index, 'name', typed($event))"
              />
            </td>
            <td>
              <TextInput
                class="short"
                mono
                :model-value="votes"
                placeholder="1"
                inputmode="numeric"
                :aria-label="`Votes of ${who}`"
                @change="set(index, 'quorum_votes', typed($event))"
              />
            </td>
            <td v-for="link in links" :key="link">
              <AddressField
                :value="node.addresses.find((one) => one.link === link)?.address ?? ''"
                :offers="offers(link)"
                :label="`Address of ${who} on link ${link}`"
                @set="(address) => set(index, `ring${link}_addr`, address)"
                @typed="(address) => address !== '' && set(index, `ring${link}_addr`, address)"
              />
            </td>
            <td>
              <IconButton :label="`Remove ${who}`" :icon="Trash2" @click="remove(index)" />
            </td>
          </tr>
          <tr v-if="found.length > 0">
            <td :colspan="links.length + 4" class="problems">
              <ProblemList
                :problems="found"
                @fix="(problem) => emit('fix', problem)"
                @reveal="({ line }) => emit('reveal', line)"
              />
            </td>
          </tr>
        </template>
      </tbody>
    </table>
  </div>
</template>

<style scoped>
.scroll {
  overflow-x: auto;
}

.table {
  border-collapse: collapse;
}

th {
  padding: 0 var(--gap-3) var(--gap-1) 0;
  color: var(--text-muted);
  font: var(--type-s);
  font-weight: 600;
  text-align: left;
  white-space: nowrap;
}

.link {
  display: inline-flex;
  align-items: center;
  gap: var(--gap-1);
}

td {
  padding: 3px var(--gap-3) 3px 0;
}

.id {
  font: var(--type-code);
}

.name {
  width: 170px;
}

.short {
  width: 64px;
}

.problems {
  padding-bottom: var(--gap-3);
}
</style>
