<script setup lang="ts">
import { TooltipProvider } from 'reka-ui';
import { useTimeout } from '@vueuse/core';
import { computed, defineAsyncComponent, provide, type Component } from 'vue';
import StoppedTrialBar from './features/apply/StoppedTrialBar.vue';
import TrialBar from './features/apply/TrialBar.vue';
import CaptureBar from './shell/CaptureBar.vue';
import NotInCapture from './features/captures/NotInCapture.vue';
import { LIVE_MENUS } from './features/configuration/canvas/part-menu.ts';
import FileDialogs from './features/configuration/document/FileDialogs.vue';
import DraftDialogs from './features/configuration/DraftDialogs.vue';
import { loadConfigurationScreen } from './features/configuration/load-screen.ts';
import { isFileInWindow, useLocalConf } from './features/configuration/local-file.ts';
import { silentSince } from './shared/connection/freshness.ts';
import { useConsoles } from './features/console/consoles.ts';
import DemoBar from './features/demo/DemoBar.vue';
import NeedsRoot from './features/demo/NeedsRoot.vue';
import FirewallTrial from './features/firewall/FirewallTrial.vue';
import NewLoginBar from './features/hosts/NewLoginBar.vue';
import UnaskedNodes from './features/hosts/UnaskedNodes.vue';
import MarkBar from './features/color-and-read-only/MarkBar.vue';
import Overlays from './features/palette/Overlays.vue';
import OperationsBar from './features/operation/OperationsBar.vue';
import RollingBar from './features/rolling/RollingBar.vue';
import { helpOpen } from './shared/routing/overlays.ts';
import DamagedSettings from './shell/DamagedSettings.vue';
import { lazyScreen } from './shared/ui/lazy-screen.ts';
import { route, type Screen } from './shared/routing/route.ts';
import { useAlarm } from './shell/alarm.ts';
import MissingCluster from './shell/MissingCluster.vue';
import Sidebar from './shell/Sidebar.vue';
import StateBanner from './shell/StateBanner.vue';
import StartScreen from './shell/StartScreen.vue';
import ShutdownBar from './features/shutdown/ShutdownBar.vue';
import { useDialogs } from './shared/stores/dialogs.ts';
import { useFleet } from './shared/stores/fleet.ts';
import { useTheme } from './shared/stores/theme.ts';
import FileIntake from './features/intake/FileIntake.vue';
import { clusterEntries } from './features/topology/cluster-menu.ts';
import { linkEntries } from './features/topology/link-menu.ts';
import { nodeEntries } from './features/topology/node-menu.ts';
import TopologyScreen from './features/topology/TopologyScreen.vue';
import Toasts from './shared/ui/Toasts.vue';
import ChangeReport from './shell/ChangeReport.vue';

const fleet = useFleet();
const consoles = useConsoles();
/** Holds the terminal emulator, so it is loaded with the first console. */
const ConsolePanel = defineAsyncComponent(() => import('./features/console/ConsolePanel.vue'));
/** Holds the manual, so it is loaded when somebody opens the help. */
const HelpPanel = defineAsyncComponent(() => import('./features/help/HelpPanel.vue'));
/** The dialogs would delay the first screen. They load soon after it, or when one is opened. */
const AppDialogs = defineAsyncComponent(() => import('./shell/AppDialogs.vue'));
const DIALOGS_LOAD_AFTER_MS = 3000;
const dialogs = useDialogs();
const hasStarted = useTimeout(DIALOGS_LOAD_AFTER_MS);
useTheme();
provide(LIVE_MENUS, { clusterEntries, linkEntries, nodeEntries });

const screens: Record<Screen, Component> = {
  overview: lazyScreen(() => import('./features/overview/OverviewScreen.vue')),
  topology: TopologyScreen,
  configuration: lazyScreen(loadConfigurationScreen),
  guests: lazyScreen(() => import('./features/guests/GuestsScreen.vue')),
  storage: lazyScreen(() => import('./features/storage/StorageScreen.vue')),
  firewall: lazyScreen(() => import('./features/firewall/FirewallScreen.vue')),
  network: lazyScreen(() => import('./features/network/NetworkScreen.vue')),
  files: lazyScreen(() => import('./features/files/FilesScreen.vue')),
  timeline: lazyScreen(() => import('./features/timeline/TimelineScreen.vue')),
  hosts: lazyScreen(() => import('./features/hosts/HostsScreen.vue')),
  node: lazyScreen(() => import('./features/node/NodeScreen.vue')),
};
const local = useLocalConf();
const screen = computed(() => (local.isOnTopology ? 'configuration' : route.value.screen));
/** The nodes of a lab without root are processes of the user. */
const isRootless = computed(
  () => fleet.lab?.canCut === false && fleet.cluster?.members.some(({ hostId }) => fleet.host(hostId)?.lab) === true,
);
/** The shown screen, if it needs root and the lab has none. */
const unserved = computed(() => {
  const { rest, screen: name } = route.value;
  // A host in no cluster has its own guests, whatever cluster is shown.
  if (name === 'guests' && rest.startsWith('host/')) return null;
  return isRootless.value && (name === 'guests' || name === 'storage' || name === 'firewall') ? name : null;
});

const needsConnection = computed(() => {
  const { rest, screen: name } = route.value;
  const isOffline =
    ['overview', 'topology', 'configuration', 'hosts'].includes(name) || (name === 'timeline' && rest === 'files');
  return fleet.capture !== null && !isOffline;
});

useAlarm();

/** The result of a shutdown is in the bar below the page. */
const openShutdowns = computed(() =>
  fleet.snapshot?.shutdowns?.filter(({ phase }) => phase !== 'started' && phase !== 'undone'),
);

/** Screens that show the cluster's state. */
const ofCluster: readonly Screen[] = ['topology', 'node', 'guests', 'storage', 'network', 'files'];
const isOld = computed(
  () =>
    silentSince.value !== null || ((fleet.cluster?.asOfMs ?? null) !== null && ofCluster.includes(route.value.screen)),
);
</script>

<template>
  <TooltipProvider :delay-duration="400">
    <StartScreen v-if="fleet.snapshot === null && !isFileInWindow()" />
    <div v-else class="app">
      <Sidebar />
      <main class="main stack-0 fills" tabindex="-1">
        <DemoBar />
        <DamagedSettings v-if="fleet.snapshot?.damagedSettings" :notices="fleet.snapshot.damagedSettings" />
        <CaptureBar />
        <MarkBar v-if="fleet.capture === null" />
        <StateBanner />
        <template v-for="one in fleet.clusters" :key="one.id">
          <TrialBar v-if="one.trial !== undefined" :cluster="one" :trial="one.trial" />
          <StoppedTrialBar
            v-else-if="one.facts.stoppedTrial !== undefined && one.reportedBy !== null"
            :cluster="one"
            :stopped="one.facts.stoppedTrial"
          />
          <FirewallTrial
            v-if="one.firewallChange && !one.facts.stoppedTrial"
            :cluster="one"
            :open="one.firewallChange"
          />
          <RollingBar :cluster="one" />
          <NewLoginBar v-if="one.firewallChange" :cluster="one" />
        </template>
        <ShutdownBar v-for="one in openShutdowns" :key="one.id" :shutdown="one" />
        <UnaskedNodes />
        <MissingCluster />
        <div class="view" :class="{ old: isOld }">
          <!-- Keeps an unsaved edit and the open file while another screen is shown. -->
          <KeepAlive :include="['ConfigurationScreen', 'FilesScreen']">
            <NeedsRoot v-if="unserved !== null" :screen="unserved" />
            <NotInCapture v-else-if="needsConnection" />
            <component :is="screens[screen]" v-else :key="screen" />
          </KeepAlive>
        </div>
        <ConsolePanel v-if="consoles.tabs.length > 0" />
        <OperationsBar
          ><template #result="{ operation }"><ChangeReport :operation="operation" /></template
        ></OperationsBar>
      </main>
      <HelpPanel v-if="helpOpen" />
      <AppDialogs v-if="hasStarted || dialogs.current !== null" />
      <DraftDialogs
        v-if="fleet.cluster !== null && (screen === 'topology' || screen === 'configuration')"
        :cluster="fleet.cluster"
      />
      <FileDialogs />
      <Overlays />
      <FileIntake />
    </div>
    <Toasts />
  </TooltipProvider>
</template>

<style scoped>
.app {
  display: flex;
  height: 100%;
}

.main:focus {
  outline: none;
}

.view {
  flex: 1;
  min-height: 0;
  transition: filter var(--calm) var(--ease);
}

.old {
  filter: grayscale(1) opacity(0.65);
}

/* In a low window, as with a zoom of 200 %, the page keeps the whole height, and the strips above it scroll away. */
@media (max-height: 560px) {
  .main {
    overflow-y: auto;
    scroll-padding-bottom: 48px;
  }

  .view {
    flex: none;
    height: calc(100% - var(--operations-bar));
  }
}
</style>
