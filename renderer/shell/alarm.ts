/** Tells outside of the page's contents how the clusters are: toasts, notifications, the window's title and its icon. */
import { computed, watch, watchEffect } from 'vue';
import { verdictTone } from '../../agent/core/health/presenter/label.ts';
import { nameVersion } from '../../agent/core/conf/version-words.ts';
import { describeAlarm } from '../../agent/core/health/presenter/alarm.ts';
import { isWorse } from '../../agent/core/health/checks/membership.ts';
import { isUnderWay } from '../../agent/core/rolling/run.ts';
import { restWords } from '../../agent/core/rolling/words.ts';
import type { ClusterHealth, ClusterView } from '../../electron/host/api.ts';
import { isExplainedByTrial } from '../../agent/core/health/trial-scope.ts';
import { useLocalConf } from '../features/configuration/local-file.ts';
import { silentSince } from '../shared/connection/freshness.ts';
import icon from '../shared/design/icon.svg?raw';
import { isAsPlanned } from '../features/rolling/run-state.ts';
import { route } from '../shared/routing/route.ts';
import { labelScreen } from '../shared/routing/screens.ts';
import { useFleet } from '../shared/stores/fleet.ts';
import { useToasts } from '../shared/stores/toasts.ts';
import { useNotices } from '../shared/stores/shown-notices.ts';
import { notify } from './notifications.ts';
import { isExplainedBy } from './planned-work.ts';
import { isOnTrial, trialEndWords } from '../shared/words/trial-words.ts';

/** The colours of the icon, on light and dark windows. */
const ICON_COLOURS = { good: '#5b7bff', warn: '#e0951f', bad: '#e0463c' } as const;

/** Warnings give no alarm. A cluster that is at risk anyway gives one when a node fails. */
const alarmOf = ({ isSound, label, level }: ClusterHealth): string =>
  isSound ? 'good' : level === 'at-risk' ? label : level;

/** Call once, in the component that lives as long as the page. */
export function useAlarm(): void {
  const fleet = useFleet();
  const toasts = useToasts();
  const notices = useNotices();
  const localConf = useLocalConf();

  const worst = computed(() =>
    fleet.liveClusters.reduce<ClusterView | null>(
      (found, one) =>
        !one.health.isSound &&
        !isAsPlanned(one) &&
        !isExplainedByTrial(one) &&
        isWorse(one.health.level, found?.health.level ?? 'good')
          ? one
          : found,
      null,
    ),
  );
  const tone = computed(() => {
    if (silentSince.value !== null) return 'bad';
    const found = worst.value === null ? 'good' : verdictTone(worst.value.health);
    return found === 'bad' || found === 'warn' ? found : 'good';
  });

  watchEffect(() => {
    const { screen } = route.value;
    const trouble = worst.value === null ? null : `${worst.value.name}: ${worst.value.health.label}`;
    const page = labelScreen(screen, fleet).text;
    const tried = fleet.clusters.find(isOnTrial);
    const trial = tried?.trial === undefined ? null : `${tried.name}: ${nameVersion(tried.trial.version)} unconfirmed`;
    const alert = silentSince.value !== null ? 'No response' : (trouble ?? trial);
    // An unsaved file stays in the title on other screens, but not in the cluster's editor, where Ctrl+S does not save it.
    const name =
      localConf.editor === 'file' || (localConf.editor === null && localConf.isModified)
        ? localConf.document?.name
        : undefined;
    const file = name === undefined ? null : `${localConf.isModified ? '● ' : ''}${name}`;
    const parts = [file, alert ?? (localConf.editor === 'file' ? null : page), 'Ringmaster'];
    document.title = parts.filter((part) => part !== null).join(' – ');
  });

  watch(
    tone,
    (now) => {
      const link = document.querySelector<HTMLLinkElement>('link[rel="icon"]');
      const picture = icon.replaceAll(ICON_COLOURS.good, ICON_COLOURS[now]);
      if (link !== null) link.href = `data:image/svg+xml,${encodeURIComponent(picture)}`;
    },
    { immediate: true },
  );

  /** The verdict on each cluster that the user knows of. */
  const told = new Map<string, ClusterHealth>();
  watch(
    () => fleet.liveClusters,
    (clusters) => {
      for (const cluster of clusters) {
        const { id, name, health } = cluster;
        if (isExplainedByTrial(cluster) || isAsPlanned(cluster) || isExplainedBy(fleet.operations, cluster)) continue;
        const before = told.get(id) ?? health;
        told.set(id, health);
        if (alarmOf(before) === alarmOf(health)) continue;
        const isGood = health.isSound;
        const words = describeAlarm(health.alarm, Date.now());
        // The strip above the page tells the trouble of the cluster that is shown.
        if (isGood || id !== fleet.cluster?.id)
          toasts.showHealth(isGood ? 'good' : isWorse(health.level, before.level) ? 'bad' : 'warn', name, words, id);
        else toasts.withdraw(id);
        notify(name, words, id);
      }
    },
    { immediate: true },
  );

  watch(
    () => fleet.clusters,
    (clusters, former) => {
      for (const cluster of clusters) {
        const { id, name, trial } = cluster;
        const before = former.find((one) => one.id === id)?.trial;
        if (before === undefined && trial !== undefined) toasts.withdraw(`trial ${id}`);
        const words = before === undefined || trial !== undefined ? null : trialEndWords(cluster, before);
        if (words === null) continue;
        // The bar below the page has the result of an apply from this computer.
        const isOwn = fleet.operations.some(
          ({ clusterId, isOpen, kind }) => clusterId === id && kind === 'apply-conf' && isOpen,
        );
        if (!isOwn && !notices.current.some(({ clusterId, kind }) => clusterId === id && kind === 'apply-conf'))
          toasts.show('warn', name, words, `trial ${id}`);
        notify(name, words, id);
      }
      for (const { id, name, rolling } of clusters) {
        const wasUnderWay = isUnderWay(former.find((one) => one.id === id)?.rolling?.run ?? null);
        if (rolling === undefined || !wasUnderWay || (rolling.run.pause ?? rolling.run.outcome) === null) continue;
        notify(name, restWords(rolling.run), id);
      }
    },
  );
}
