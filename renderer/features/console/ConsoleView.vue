<script setup lang="ts">
import { FitAddon } from '@xterm/addon-fit';
import { Terminal, type ITheme } from '@xterm/xterm';
import '@xterm/xterm/css/xterm.css';
import { RotateCw } from '@lucide/vue';
import { useResizeObserver } from '@vueuse/core';
import { nextTick, onBeforeUnmount, onMounted, ref, useTemplateRef, watch, watchEffect } from 'vue';
import pLimit from 'p-limit';
import { capitalize } from '../../../agent/core/typography.ts';
import type { ConsoleOutput } from '../../../electron/host/api.ts';
import { backend } from '../../shared/connection/backend.ts';
import { asError } from '../../shared/connection/call.ts';
import { tokenColour } from '../../shared/design/environment.ts';
import { useTheme } from '../../shared/stores/theme.ts';
import { useToasts } from '../../shared/stores/toasts.ts';
import Button from '../../shared/ui/Button.vue';
import { type ConsoleTab, hostNameOf } from './consoles.ts';

const ANSI = ['black', 'red', 'green', 'yellow', 'blue', 'magenta', 'cyan', 'white'] as const;

/** Makes the colours of a terminal from the tokens of the page, as they are now. */
function terminalTheme(): ITheme {
  const theme: ITheme = {
    background: tokenColour('ground'),
    foreground: tokenColour('text'),
    cursor: tokenColour('accent'),
    cursorAccent: tokenColour('ground'),
    selectionBackground: tokenColour('accent-line'),
    scrollbarSliderBackground: tokenColour('line-strong'),
    scrollbarSliderHoverBackground: tokenColour('line-control'),
    scrollbarSliderActiveBackground: tokenColour('line-control'),
  };
  for (const name of ANSI) {
    const bright = `bright${capitalize(name)}` as `bright${Capitalize<typeof name>}`;
    theme[name] = tokenColour(`ansi-${name}`);
    theme[bright] = tokenColour(`ansi-bright-${name}`);
  }
  return theme;
}

const { tab, active } = defineProps<{ tab: ConsoleTab; active: boolean }>();
const emit = defineEmits<{ opened: [consoleId: string | null]; leave: [] }>();
const theme = useTheme();
const toasts = useToasts();
const place = useTemplateRef<HTMLElement>('place');
/** Why the console is no longer open. */
const ended = ref<string | null>(null);

/** Characters per call; a long paste is sent in parts. */
const MAX_INPUT = 50_000;
/** Pause before the back end is asked again after its connection was lost, in milliseconds. */
const RETRY_MS = 500;

const terminal = new Terminal({
  cursorBlink: true,
  scrollback: 10_000,
  minimumContrastRatio: 4.5,
  fontSize: 12,
  lineHeight: 1.25,
  fontFamily: getComputedStyle(document.documentElement).getPropertyValue('--font-mono'),
});
const fit = new FitAddon();
terminal.loadAddon(fit);
let isGone = false;
/** Output from before a reload holds questions of programs to the terminal, which were answered then. */
let isReplaying = false;
const inTurn = pLimit(1);

terminal.onData((text) => {
  if (isReplaying || tab.consoleId === null || ended.value !== null) return;
  const { consoleId } = tab;
  for (let at = 0; at < text.length; at += MAX_INPUT) {
    const part = text.slice(at, at + MAX_INPUT);
    inTurn(() => backend.writeConsole(consoleId, part)).catch(() => undefined);
  }
});
terminal.onResize(({ cols, rows }) => {
  if (tab.consoleId !== null) backend.resizeConsole(tab.consoleId, { columns: cols, rows }).catch(() => undefined);
});
terminal.attachCustomKeyEventHandler((event) => {
  if (event.type !== 'keydown' || !(event.ctrlKey || event.metaKey)) return true;
  // On a Mac the browser copies and pastes by itself.
  const copies = event.ctrlKey && event.code === 'KeyC' && (event.shiftKey || terminal.hasSelection());
  if (copies) {
    event.preventDefault();
    void copy();
    return false;
  }
  // The browser pastes, and xterm hears of it.
  if (event.code === 'KeyV' && event.shiftKey) return false;
  if (event.code !== 'Backquote') return true;
  event.preventDefault();
  emit('leave');
  return false;
});

async function copy(): Promise<void> {
  const text = terminal.getSelection();
  if (text === '') return;
  await toasts.attempt('Could not copy the text', () => navigator.clipboard.writeText(text));
  terminal.clearSelection();
}

async function open(): Promise<void> {
  ended.value = null;
  try {
    const size = { columns: terminal.cols, rows: terminal.rows };
    const { asRoot, guest, hostId } = tab;
    const consoleId =
      guest === undefined
        ? await backend.openConsole(hostId, size, asRoot)
        : await backend.openGuestConsole(guest.clusterId, guest.vmid, size);
    if (isGone) return void backend.closeConsole(consoleId);
    emit('opened', consoleId);
    await follow(consoleId, 0);
  } catch (error) {
    ended.value = asError(error).message;
  }
}

/** Shows the output until the console has ended. While a part is drawn, the next one is on its way. */
async function follow(consoleId: string, from: number): Promise<void> {
  let next = from;
  const read = (): Promise<ConsoleOutput | null> => backend.readConsole(consoleId, next).catch(() => null);
  let coming = read();
  while (!isGone) {
    const output = await coming;
    if (output === null) {
      await new Promise((resolve) => setTimeout(resolve, RETRY_MS));
      coming = read();
      continue;
    }
    next = output.at + output.text.length;
    if (output.ended === null) coming = read();
    await new Promise<void>((shown) => terminal.write(output.text, shown));
    isReplaying = false;
    if (output.ended === null) continue;
    ended.value = output.ended;
    return;
  }
}

async function again(): Promise<void> {
  terminal.write('\r\n\x1b[0m');
  emit('opened', null);
  terminal.focus();
  await open();
}

useResizeObserver(place, () => {
  if (place.value !== null && place.value.clientHeight > 0) fit.fit();
});

onMounted(async () => {
  if (place.value === null) return;
  terminal.options.theme = terminalTheme();
  terminal.open(place.value);
  watchEffect(() => terminal.textarea?.setAttribute('aria-label', `Console of ${hostNameOf(tab)}`));
  if (active) {
    fit.fit();
    terminal.focus();
  }
  if (tab.consoleId === null) return open();
  isReplaying = true;
  await follow(tab.consoleId, 0);
});
onBeforeUnmount(() => {
  isGone = true;
  terminal.dispose();
  if (tab.consoleId !== null) backend.closeConsole(tab.consoleId).catch(() => undefined);
});
watch(
  () => active,
  async (isActive) => {
    await nextTick();
    if (isActive) terminal.focus();
  },
);
watch(
  () => theme.dark,
  async () => {
    await nextTick();
    terminal.options.theme = terminalTheme();
  },
);
</script>

<template>
  <div class="console" data-testid="console">
    <div ref="place" class="screen"></div>
    <div v-if="ended !== null" class="ended" role="status">
      <p class="muted fills">{{ ended }}</p>
      <Button size="s" :icon="RotateCw" data-testid="console-again" @click="again()">Reconnect</Button>
    </div>
  </div>
</template>

<style scoped>
.console {
  display: flex;
  flex-direction: column;
  height: 100%;
  background: var(--ground);
}

.screen {
  flex: 1;
  min-height: 0;
  margin: var(--gap-2) var(--gap-1) 0 var(--gap-3);
  overflow: hidden;
}

.ended {
  display: flex;
  align-items: center;
  gap: var(--gap-3);
  padding: var(--gap-2) var(--gap-3);
  border-top: 1px solid var(--line);
  background: var(--surface);
}
</style>
