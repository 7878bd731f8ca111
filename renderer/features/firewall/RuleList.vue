<script setup lang="ts">
import {
  ArrowDown,
  ArrowUp,
  Ban,
  CircleCheck,
  EllipsisVertical,
  Layers,
  Power,
  TextCursorInput,
  Trash2,
} from '@lucide/vue';
import { computed } from 'vue';
import type { Diagnostic } from '../../../agent/core/conf/index.ts';
import type { Rule } from '../../../agent/core/firewall/conf/index.ts';
import type { RuleInForce } from '../../../agent/core/firewall/rules/in-force.ts';
import Badge from '../../shared/ui/Badge.vue';
import IconButton from '../../shared/ui/IconButton.vue';
import Menu from '../../shared/ui/Menu.vue';
import type { MenuEntry } from '../../shared/ui/Menu.vue';
import { givenWords, ruleWords } from '../../shared/words/firewall-words.ts';
import { removeLine, swapLines, switchRule } from './edit-text.ts';

/** Rules as sentences, in the order in which they are asked: those of one section of a file, or given ones with their reasons. */
const {
  disabled = false,
  given = [],
  problems = [],
  rules = [],
} = defineProps<{
  rules?: readonly Rule[];
  given?: readonly RuleInForce[];
  problems?: readonly Diagnostic[];
  disabled?: boolean;
}>();
const text = defineModel<string>({ default: '' });
const emit = defineEmits<{ reveal: [line: number] }>();

const toneOf = ({ action, group }: Rule): 'use' | 'allow' | 'refuse' =>
  group !== null ? 'use' : action?.text.toUpperCase() === 'ACCEPT' ? 'allow' : 'refuse';
const ICONS = { use: Layers, allow: CircleCheck, refuse: Ban } as const;

interface Row extends ReturnType<typeof ruleWords> {
  /** Null for a given rule. */
  readonly rule: Rule | null;
  readonly tone: keyof typeof ICONS;
  readonly isOff: boolean;
  /** Its problem, or its reason. */
  readonly remark: (Pick<Diagnostic, 'message'> & Partial<Pick<Diagnostic, 'severity'>>) | null;
}

const rows = computed((): Row[] => [
  ...rules.map((rule): Row => ({
    ...ruleWords(rule),
    rule,
    tone: toneOf(rule),
    isOff: !rule.isOn,
    remark: problems.find(({ line }) => line === rule.line) ?? null,
  })),
  ...given.map((one): Row => ({
    ...givenWords(one),
    note: '',
    rule: null,
    tone: one.action === 'ACCEPT' ? 'allow' : 'refuse',
    isOff: one.hiddenBy !== null,
    remark: { message: one.hiddenBy === null ? one.why : `Never reached: ${one.hiddenBy}` },
  })),
]);

function entriesOf(rule: Rule, index: number): readonly MenuEntry[] {
  const move = (other: Rule | undefined, words: string, icon: typeof ArrowUp): MenuEntry => ({
    kind: 'item',
    text: words,
    icon,
    disabled: disabled || other === undefined,
    run: () => {
      if (other !== undefined) text.value = swapLines(text.value, rule.line, other.line);
    },
  });
  return [
    move(rules[index - 1], 'Move up', ArrowUp),
    move(rules[index + 1], 'Move down', ArrowDown),
    {
      kind: 'item',
      text: rule.isOn ? 'Disable' : 'Enable',
      icon: Power,
      disabled,
      run: () => (text.value = switchRule(text.value, rule.line)),
    },
    { kind: 'item', text: 'Show in text editor', icon: TextCursorInput, run: () => emit('reveal', rule.line) },
    { kind: 'line' },
    {
      kind: 'item',
      text: text.value.split('\n')[rule.line - 1]?.includes('#') === true ? 'Remove with its comment' : 'Remove',
      icon: Trash2,
      danger: true,
      disabled,
      testId: 'remove-rule',
      run: () => (text.value = removeLine(text.value, rule.line)),
    },
  ];
}
</script>

<template>
  <ol class="stack-0" data-testid="rule-list">
    <li
      v-for="({ isOff, note, remark, rest, rule, tone, verb }, index) in rows"
      :key="`${index} ${rule?.line}`"
      class="rule"
      :class="{ off: isOff }"
    >
      <component :is="ICONS[tone]" class="icon icon-16" :class="tone" aria-hidden="true" />
      <div class="words fills breaks">
        <p>
          <strong>{{ verb }}</strong> {{ rest }}
          <span v-if="note !== ''" class="note">({{ note }})</span>
        </p>
        <p v-if="remark !== null" class="problem" :class="remark.severity">{{ remark.message }}</p>
      </div>
      <Badge v-if="rule === null">Built-in</Badge>
      <template v-else>
        <Badge v-if="isOff">Disabled</Badge>
        <button type="button" class="line" title="Show in text editor" @click="emit('reveal', rule.line)">
          line {{ rule.line }}
        </button>
        <Menu :entries="entriesOf(rule, index)">
          <IconButton label="Rule actions" :icon="EllipsisVertical" :data-testid="`rule-menu-${rule.line}`" />
        </Menu>
      </template>
    </li>
  </ol>
</template>

<style scoped>
.rule {
  display: flex;
  align-items: center;
  gap: var(--gap-3);
  min-height: 40px;
  padding: var(--gap-1) 0 var(--gap-1) var(--gap-1);
  border-top: 1px solid var(--line);
}

.allow {
  color: var(--accent);
}

.refuse {
  color: var(--text);
}

.use {
  color: var(--quiet);
}

.off .words {
  color: var(--text-muted);
}

.off .icon {
  color: var(--quiet);
}

.note {
  color: var(--text-muted);
}

.problem {
  color: var(--text-muted);
  font: var(--type-s);
}

.problem.error {
  color: var(--bad);
}

.problem.warning {
  color: var(--warn);
}

.line {
  flex: none;
  padding: 0;
  border: 0;
  background: none;
  color: var(--text-faint);
  font: var(--type-s);
  cursor: pointer;
}

.line:hover {
  color: var(--accent);
  text-decoration: underline;
}
</style>
