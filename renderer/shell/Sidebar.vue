<script setup lang="ts">
import { CircleQuestionMark, LogOut, Search } from '@lucide/vue';
import { computed } from 'vue';
import { hasLogin, logOut } from '../shared/connection/transport.ts';
import { narrow } from '../shared/design/environment.ts';
import MarkFrame from '../features/color-and-read-only/MarkFrame.vue';
import { helpOpen, openPalette, toggleHelp } from '../shared/routing/overlays.ts';
import { keyCaps } from '../shared/ui/shortcuts.ts';
import { route, screenLinks, type Screen } from '../shared/routing/route.ts';
import { labelScreen, listScreens } from '../shared/routing/screens.ts';
import { useEventLog } from '../shared/stores/event-log.ts';
import { useDrafts } from '../shared/drafts/store.ts';
import { useFleet } from '../shared/stores/fleet.ts';
import IconButton from '../shared/ui/IconButton.vue';
import Tooltip from '../shared/ui/Tooltip.vue';
import { isFirewallFile } from '../shared/words/firewall-words.ts';
import ClusterChoice from './ClusterChoice.vue';
import LiveMark from './LiveMark.vue';
import NotificationSwitch from './NotificationSwitch.vue';
import ThemeMenu from './ThemeMenu.vue';

const fleet = useFleet();
const log = useEventLog();
const drafts = useDrafts();

/** The screens with edits of this cluster that are neither applied nor saved. */
const edited = computed(
  () =>
    new Set<Screen>(
      drafts.all
        .filter(({ cluster }) => cluster === fleet.cluster?.id)
        .map(({ path }) =>
          path.startsWith('corosync.conf') ? 'configuration' : isFirewallFile(path) ? 'firewall' : 'files',
        ),
    ),
);

/** The problems of the chosen cluster's network, by its last test. */
const badNetwork = computed(
  () =>
    fleet.snapshot?.networkTests
      .find(({ clusterId }) => clusterId === (fleet.cluster?.id ?? null))
      ?.findings.filter(({ severity }) => severity === 'error').length ?? 0,
);

/** The items of each screen that need attention. One incident makes dozens of warnings, so the timeline shows no number. */
const notes = computed((): Partial<Record<Screen, { count: number; words: string; isDot?: true }>> => ({
  network: { count: badNetwork.value, words: 'problems found' },
  timeline: { count: log.unseenProblems, words: 'new warnings and errors', isDot: true },
  hosts: { count: fleet.waiting.length, words: 'waiting for input' },
}));
const screens = computed(() =>
  // One cluster needs no overview.
  listScreens(fleet)
    .filter((screen) => screen !== 'overview' || fleet.clusters.length > 1)
    .map((screen) => {
      const note = notes.value[screen] ?? null;
      return { screen, ...labelScreen(screen, fleet), note: note?.count === 0 ? null : note };
    }),
);
</script>

<template>
  <aside class="sidebar">
    <div class="brand">
      <svg class="mark" viewBox="0 0 32 32" width="24" height="24" aria-hidden="true">
        <circle cx="16" cy="17" r="10.5" class="ring" />
        <circle cx="16" cy="6.5" r="4.5" class="node" />
        <circle cx="25.1" cy="22.3" r="4.5" class="node" />
        <circle cx="6.9" cy="22.3" r="4.5" class="node" />
      </svg>
      <span class="name wide">Ringmaster</span>
    </div>
    <Tooltip text="Search or run a command" side="right" :disabled="!narrow">
      <button
        type="button"
        class="find"
        :aria-label="narrow ? 'Search or run a command' : undefined"
        data-testid="open-palette"
        @click="openPalette()"
      >
        <Search class="icon icon-16" aria-hidden="true" />
        <span class="text wide">Search…</span>
        <kbd class="wide">{{ keyCaps('Mod+K').join(' ') }}</kbd>
      </button>
    </Tooltip>
    <MarkFrame><ClusterChoice /></MarkFrame>
    <nav class="links" aria-label="Screens">
      <Tooltip
        v-for="{ screen, text, icon, note } in screens"
        :key="screen"
        :text="text"
        side="right"
        :disabled="!narrow"
      >
        <a
          class="link"
          :href="screenLinks[screen]"
          :aria-current="(route.screen === 'node' ? 'topology' : route.screen) === screen ? 'page' : undefined"
          :aria-label="narrow ? text : undefined"
        >
          <component :is="icon" class="icon icon-16" aria-hidden="true" />
          <span class="text wide">{{ text }}</span>
          <span v-if="edited.has(screen)" class="edited" title="Unsaved changes" data-testid="unsaved-edit">
            <span class="unseen"> unsaved changes</span>
          </span>
          <span v-if="note?.isDot" class="edited news" title="New warnings" data-testid="timeline-news">
            <span class="unseen">, {{ note.words }}</span>
          </span>
          <span v-else-if="note !== null" class="note">
            {{ note.count }}<span class="unseen"> {{ note.words }}</span>
          </span>
        </a>
      </Tooltip>
    </nav>
    <div class="space"></div>
    <footer class="foot">
      <LiveMark v-if="fleet.snapshot !== null" />
      <span class="space"></span>
      <NotificationSwitch />
      <ThemeMenu />
      <IconButton
        label="Help (F1)"
        :icon="CircleQuestionMark"
        :aria-pressed="helpOpen"
        data-testid="open-help"
        @click="toggleHelp()"
      />
      <IconButton v-if="hasLogin" label="Log out" :icon="LogOut" data-testid="log-out" @click="logOut()" />
    </footer>
  </aside>
</template>

<style scoped>
.sidebar {
  display: flex;
  flex: none;
  flex-direction: column;
  gap: var(--gap-2);
  width: 216px;
  padding: var(--gap-3);
  border-right: 1px solid var(--line);
  background: var(--ground-sunken);
  overflow: hidden auto;
}

.sidebar > * {
  flex-shrink: 0;
}

.brand {
  display: flex;
  align-items: center;
  gap: 10px;
  height: 40px;
  padding: 0 var(--gap-2);
}

.mark {
  flex: none;
}

.ring {
  fill: none;
  stroke: var(--accent-line);
  stroke-width: 2.5;
}

.node {
  fill: var(--accent);
  stroke: var(--ground-sunken);
  stroke-width: 2;
}

.name {
  font: var(--type-l);
  font-weight: 600;
  letter-spacing: -0.01em;
}

.find {
  display: flex;
  align-items: center;
  gap: var(--gap-2);
  width: 100%;
  height: 34px;
  padding: 0 6px 0 10px;
  border: 1px solid var(--line-control);
  border-radius: var(--radius-2);
  background: var(--surface);
  color: var(--text-faint);
  text-align: left;
  cursor: pointer;
}

.find:hover {
  background: var(--surface-hover);
}

.links {
  display: flex;
  flex-direction: column;
  gap: 2px;
  margin-top: var(--gap-1);
}

.link {
  position: relative;
  display: flex;
  align-items: center;
  gap: 10px;
  height: 32px;
  padding: 0 var(--gap-2);
  border-radius: var(--radius-2);
  color: var(--text-muted);
  font-weight: 500;
  text-decoration: none;
  transition: background var(--quick) var(--ease);
}

.link:hover {
  background: var(--surface-hover);
  color: var(--text);
}

.link[aria-current='page'] {
  background: var(--surface-active);
  color: var(--text);
}

.link[aria-current='page'] .icon {
  color: var(--accent);
}

.text {
  flex: 1;
}

.note {
  min-width: 18px;
  padding: 0 5px;
  border-radius: var(--radius-full);
  background: var(--warn-soft);
  color: var(--warn);
  font: var(--type-xs);
  font-weight: 600;
  line-height: 18px;
  text-align: center;
}

.edited {
  width: 6px;
  height: 6px;
  margin-right: 6px;
  border-radius: 50%;
  background: var(--accent);
}

.news {
  background: var(--warn);
}

.space {
  flex: 1;
}

.foot {
  display: flex;
  align-items: center;
  padding-left: 10px;
}

@media (max-width: 1150px) {
  .sidebar {
    align-items: center;
    width: 56px;
    padding: var(--gap-3) 7px;
    scrollbar-width: none;
  }

  .wide {
    display: none;
  }

  .find {
    justify-content: center;
    width: 40px;
    padding: 0;
  }

  .foot {
    flex-direction: column;
    padding: 0;
  }

  .link {
    justify-content: center;
    width: 40px;
    height: 36px;
  }

  .edited {
    position: absolute;
    right: 2px;
    bottom: 6px;
    margin: 0;
  }

  .note {
    position: absolute;
    top: 0;
    right: -2px;
  }
}

/* All buttons stay in sight in the smallest window. */
@media (max-width: 1150px) and (max-height: 700px) {
  .brand {
    display: none;
  }

  .link {
    height: 32px;
  }
}
</style>
