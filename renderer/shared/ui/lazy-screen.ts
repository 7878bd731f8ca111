/** Loads the code of a screen when it is first opened. */
import { defineAsyncComponent, type Component } from 'vue';
import Loading from './Loading.vue';

const RELOADS = 'ringmaster.reloads-for-a-screen';
const MAX_RELOADS = 3;

/**
 * Chromium breaks downloads off when a network interface of the computer changes, and never asks again for a module that has failed.
 * So the page is loaded anew; the address and the edits outlive that.
 */
export const lazyScreen = (load: () => Promise<{ default: Component }>): Component =>
  defineAsyncComponent({
    loader: async () => {
      try {
        const { default: screen } = await load();
        sessionStorage.removeItem(RELOADS);
        return screen;
      } catch (error) {
        const reloads = Number(sessionStorage.getItem(RELOADS));
        // Without its server the page would be lost too.
        const isServed = await fetch(window.location.pathname).then(
          ({ ok }) => ok,
          () => false,
        );
        if (!isServed || reloads >= MAX_RELOADS) throw error;
        sessionStorage.setItem(RELOADS, String(reloads + 1));
        window.location.reload();
        return Loading;
      }
    },
    loadingComponent: Loading,
    delay: 0,
  });
