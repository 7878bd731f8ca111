/** Runs `ringmaster-agent COMMAND [ARGUMENTS]`. One bundle has all commands, and some also have a small one (small-bundles/). */
import { dispatch, type Commands } from './dispatch.ts';

const commands: Commands = {
  // `pvecm explain` can read saved logs without a cluster node. It then skips the other pvecm commands, which are slow to load in a checkout.
  pvecm: async (args) =>
    (args[0] === 'explain' ? (await import('./health/pvecm-explain.ts')).ofSavedLogs(args.slice(1)) : null) ??
    import('./pvecm.ts'),
  pmxcfs: () => import('./file-system/pmxcfs.ts'),
  engine: () => import('./engine/engine.ts'),
  supervise: () => import('./installation/supervise.ts'),
  service: () => import('./installation/service.ts'),
  rpc: () => import('./rpc.ts'),
  probe: () => import('./health/probe.ts'),
  guest: () => import('./guests/guest.ts'),
  qm: () => import('./guests/qm.ts'),
  pct: () => import('./guests/pct.ts'),
  vzdump: () => import('./guests/vzdump.ts'),
  qmrestore: () => import('./guests/qmrestore.ts'),
  pvesm: () => import('./guests/pvesm.ts'),
  pvesh: () => import('./guests/pvesh.ts'),
  'mount-storage': () => import('./guests/mount-storage.ts'),
  'container-root': () => import('./guests/container-root.ts'),
  prepare: () => import('./engine/prepare.ts'),
  witness: () => import('./members/qdevice.ts'),
  guests: () => import('./guests/guests.ts'),
  metrics: () => import('./health/metrics.ts'),
  'receive-guest': () => import('./guests/receive-guest.ts'),
  'firewall-rules': () => import('./firewall/firewall-rules.ts'),
  'kept-guest': () => import('./ha/ha-guest.ts'),
  'check-move': () => import('./ha/check-move.ts'),
  'own-report': () => import('./health/own-report.ts'),
  'bridge-part': () => import('./guests/bridge-part.ts'),
  'ha-part': () => import('./ha/ha-part.ts'),
  'rolling-part': () => import('./rolling/rolling-part.ts'),
  'rolling-leader': () => import('./rolling/rolling-leader.ts'),
  install: () => import('./installation/install.ts'),
  uninstall: () => import('./installation/uninstall.ts'),
  greet: () => import('./members/greet.ts'),
  version: () => import('./installation/version.ts'),
};

export const runCommand = (): Promise<void> => dispatch(commands);
