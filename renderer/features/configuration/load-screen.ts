/** The editor is the largest part of the page, so it is loaded on demand. */
import type { Component } from 'vue';

let loading: Promise<{ default: Component }> | undefined;

/** Callers share one promise, so those that wait for the code continue before Vue builds the editor. */
export const loadConfigurationScreen = (): Promise<{ default: Component }> =>
  (loading ??= import('./ConfigurationScreen.vue'));
