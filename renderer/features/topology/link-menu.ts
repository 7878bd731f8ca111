/** The actions for a link of the cluster: the menu of its line, of the legend and of the panel. */
import { Cable, ChartLine, Copy, Network, PencilLine, Unplug } from '@lucide/vue';
import type { ClusterView } from '../../../electron/host/api.ts';
import { goTo } from '../../shared/routing/route.ts';
import { useToasts } from '../../shared/stores/toasts.ts';
import type { MenuEntry } from '../../shared/ui/Menu.vue';
import { opens, procedureEntries } from '../../shared/ui/guarded-entry.ts';
import { failLink, whatIf } from './what-if.ts';

export function linkEntries(cluster: ClusterView, link: number): MenuEntry[] {
  const toasts = useToasts();
  const addresses = cluster.members.flatMap((member) =>
    member.addresses.filter((one) => one.link === link).map(({ address }) => `${address} ${member.name}`),
  );
  const isFailing = whatIf.value?.link === link;
  const offline: MenuEntry[] = [
    { kind: 'label', text: `Link ${link}` },
    {
      kind: 'item',
      text: `Copy link ${link} addresses`,
      icon: Copy,
      run: () =>
        void toasts.attempt('Could not copy the addresses', () => navigator.clipboard.writeText(addresses.join('\n'))),
    },
    {
      kind: 'item',
      text: `Simulate failure of link ${link}`,
      icon: Unplug,
      chosen: isFailing,
      isOnCanvas: true,
      ...(cluster.facts.lacksVotes && { disabled: true, why: 'The votes are unknown.' }),
      run: () => {
        failLink(isFailing ? null : link);
        goTo({ screen: 'topology', rest: '', cluster: cluster.id });
      },
    },
  ];
  if (!cluster.capabilities.isLive) return offline;
  const history: MenuEntry = {
    kind: 'item',
    text: `Show link ${link} history`,
    icon: ChartLine,
    run: () => goTo({ screen: 'network', rest: '', cluster: cluster.id, query: { link: String(link) } }),
  };
  const test = procedureEntries(cluster, 'networkTest', {
    kind: 'item',
    text: 'Test the network',
    icon: Cable,
    run: () => goTo({ screen: 'network', rest: '', cluster: cluster.id }),
  });
  return [
    ...offline,
    // A demo that cannot test its network has no history either.
    ...(test.length > 0 || cluster.simulated !== true ? [history] : []),
    ...test,
    ...procedureEntries(cluster, 'addressChange', {
      kind: 'item',
      text: `Change subnet of link ${link}…`,
      icon: Network,
      ...opens({ kind: 'change-address', clusterId: cluster.id, subject: { kind: 'subnet', link } }),
    }),
    ...procedureEntries(cluster, 'liveChange', {
      kind: 'item',
      text: `Change or remove link ${link}…`,
      icon: PencilLine,
      ...opens({ kind: 'addresses', clusterId: cluster.id, link }),
    }),
  ];
}
