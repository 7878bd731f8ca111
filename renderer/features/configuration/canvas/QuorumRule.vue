<script setup lang="ts">
import { computed, useId } from 'vue';
import { removeKey, setValue, type Dialect } from '../../../../agent/core/conf/index.ts';
import { QUORUM_FLAGS, withQuorumFlag, type QuorumFlag } from '../../../../agent/core/conf/setting-edits.ts';
import SelectInput from '../../../shared/ui/SelectInput.vue';
import Switch from '../../../shared/ui/Switch.vue';
import { effectWords, nameOfSetting, situationOf } from '../form/setting-words.ts';
import { settingsOf } from '../form/settings.ts';
import type { DraftRing } from './draft-ring.ts';
import { listTieBreakers } from './tie-breakers.ts';

/** The switches of votequorum(5), with the names and sentences of the form. */
const { ring, dialect } = defineProps<{ ring: DraftRing; dialect: Dialect }>();
const emit = defineEmits<{ edit: [text: string] }>();
const id = useId();

const flags = computed(() => {
  const { conf, text } = ring;
  const settings = settingsOf(text, dialect);
  const situation = situationOf(text, dialect);
  return (Object.keys(QUORUM_FLAGS) as QuorumFlag[]).flatMap((flag) => {
    const setting = settings.find((one) => one.id === `quorum.${flag}`);
    const isOn = conf.quorum[QUORUM_FLAGS[flag]];
    const isExcluded =
      flag === 'two_node' ? conf.nodelist.length !== 2 : flag !== 'wait_for_all' && conf.quorum.device !== null;
    if (setting === undefined || (isExcluded && !isOn)) return [];
    return [{ flag, isOn, name: nameOfSetting(setting), effect: effectWords(setting, situation) }];
  });
});

const tieBreaker = computed(() => ring.conf.quorum.autoTieBreakerNode ?? 'lowest');

function breakTies(node: string): void {
  const key = [ring.text, 'quorum', 'auto_tie_breaker_node'] as const;
  emit('edit', node === 'lowest' ? removeKey(...key) : setValue(...key, node));
}
</script>

<template>
  <template v-for="({ flag, isOn, name, effect }, index) in flags" :key="flag">
    <div class="row-3">
      <div class="fills">
        <label :for="`${id}-${flag}`">{{ name }}</label>
        <p :id="`${id}-${flag}-effect`" class="muted small-text">{{ effect }}</p>
      </div>
      <Switch
        :id="`${id}-${flag}`"
        :model-value="isOn"
        :aria-describedby="`${id}-${flag}-effect`"
        :data-first="index === 0 || undefined"
        @update:model-value="(on: boolean) => emit('edit', withQuorumFlag(ring.text, flag, on))"
      />
    </div>
    <SelectInput
      v-if="flag === 'auto_tie_breaker' && isOn"
      :model-value="tieBreaker"
      :options="listTieBreakers(ring, tieBreaker)"
      aria-label="Tie-breaker node"
      @update:model-value="breakTies"
    />
  </template>
</template>
