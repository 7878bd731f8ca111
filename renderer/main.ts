import { createPinia } from 'pinia';
import { createApp, watch } from 'vue';
import App from './App.vue';
import { startFileCommands } from './features/configuration/document/file-commands.ts';
import { loadConfigurationScreen } from './features/configuration/load-screen.ts';
import { isFileInWindow } from './features/configuration/local-file.ts';
import { backend, keepConnected } from './shared/connection/backend.ts';
import { heard, watchFreshness } from './shared/connection/freshness.ts';
import './shared/design/tokens.css';
import './shared/design/base.css';
import './shared/design/classes.css';
import { isHidden } from './shared/design/environment.ts';
import { useDrafts } from './shared/drafts/store.ts';
import { openInput } from './features/intake/open-input.ts';
import { route } from './shared/routing/route.ts';
import { useEventLog } from './shared/stores/event-log.ts';
import { setOpener } from './shared/stores/intake.ts';
import { tellTreeChanged, useFleet } from './shared/stores/fleet.ts';

/** Feeds the stores from the back end, which it calls once `mayCall` has resolved. Call once, after Pinia is installed. */
function startStores(mayCall: Promise<unknown>): void {
  const fleet = useFleet();
  const log = useEventLog();
  const subscribe = async (): Promise<void> => {
    fleet.take(await backend.watch(isHidden.value ? 'hidden' : 'visible'));
    heard();
  };
  // Without a connection this fails, and the next connection subscribes by itself.
  watch(isHidden, () => subscribe().catch(() => undefined));
  void mayCall.then(watchFreshness);
  // A trial may end while another page is shown, also after a reload.
  const drafts = useDrafts();
  watch(
    () => drafts.hasConfEdit,
    (has) => has && void import('./features/configuration/store.ts').then(({ useConfEditor }) => useConfEditor()),
  );
  setOpener(openInput);
  startFileCommands();
  keepConnected(
    {
      beat: heard,
      snapshot: (snapshot) => {
        heard();
        fleet.take(snapshot);
      },
      event: (event) => log.add(event),
      treeChanged: tellTreeChanged,
    },
    async () => {
      await mayCall;
      await subscribe();
      log.take(await backend.eventLog());
    },
  );
}

// The editor's code loads while the rest of the page starts.
const editorLoaded = route.value.screen === 'configuration' && loadConfigurationScreen().catch(() => undefined);

const app = createApp(App);
app.use(createPinia());
// The window's main process serves no scripts while it loads the back end, which it does at the first call (electron/main.ts).
startStores(Promise.resolve(isFileInWindow() && editorLoaded));
app.mount('#app');
