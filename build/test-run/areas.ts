/** The area of a test is its folder below the suite. It has the name of the source folders that the test covers. Pure. */

/** Every landing runs these. */
export const CORE: readonly string[] = [
  // Each of these crosses several areas.
  'node/ha/ha',
  'node/guests/migration/guest-migration',
  'node/edit-conf/apply-faults',
  'node/adopted/adopt-rollback',
  'node/installation/upgrade-pvecm',
  'node/installation/upgrade-older',
  'node/replica/jepsen',
  'hosts/changes/cluster-corosync',
  // These take seconds, or up to two minutes.
  'hosts/forecast/power-cuts-pcs',
  'node/firewall/guest-firewall-packets',
  'node/firewall/firewall-nft',
  'node/may-stop/may-stop',
  'node/adopted/proxmox/proxmox-files',
  'e2e/guests/guests',
  'e2e/firewall/firewall',
  'e2e/join/join',
  'e2e/upgrade/upgrade',
  'e2e/web/entrance',
  'node/adopted/proxmox/proxmox-host',
  'node/engine/engine-daemon',
  'node/installation/agent-lifecycle',
  'node/installation/stored-node',
  'node/lab/lab-cluster',
  'node/ssh/login-shells',
  'node/ssh/ssh-connection',
  'sim/replica/blocked-acks',
  'sim/rolling/faults',
  'sim/rollout/by-hand',
  'sim/rollout/confirmed-sample',
  'sim/rollout/rollouts',
  'unit/cli/cli-manual',
  'unit/cli/promised-commands',
  'unit/configuration/cli-pvecm-conf',
  'unit/configuration/conf-limits',
  'unit/engine/quorum-safety',
  'unit/engine/quorum-tree',
  'unit/engine/totem-links-ring',
  'unit/file-system/cli-pmxcfs-restore',
  'unit/file-system/jepsen-checkers',
  'unit/file-system/mount-store-power',
  'unit/file-system/mount-store-restore',
  'unit/file-system/replica-random',
  'unit/firewall/firewall-large-files',
  'unit/guests/storage-nfs',
  'unit/health/printed-remedies',
  'unit/host/host-app',
  'unit/incidents/incident-cuts',
  'unit/incidents/incident-files',
  'unit/installation/bundle-tar',
  'unit/installation/electron-download',
  'unit/installation/failing-log',
  'unit/probe/probe',
  'unit/test-run/landing',
  'unit/updates/updates',
].map((name) => `test/${name}.long.test.ts`);

/** These files on real nodes have generated cases. A landing runs a share of them. */
export const GENERATED: readonly string[] = [
  'test/node/guests/gate/guest-meetings.long.test.ts',
  'test/node/installation/upgrade-older.long.test.ts',
];

const areasOf = (test: string): string[] => test.split('/').slice(2, -1);

export const testsOfArea = (area: string, tests: readonly string[]): string[] =>
  tests.filter((test) => test.split('/').slice(1, -1).includes(area));

/**
 * Counts the folders that lie between a source file and a test, over the nearest name that both paths have. Infinity when they
 * have none. A word in the name of one of the two files counts as a folder above its own.
 */
export function distanceBetween(source: string, test: string): number {
  const folders = source.split('/').slice(0, -1);
  // `agent`, `electron` and `renderer` hold everything, so they name only the files that stand in them.
  const ofSource = (folders.length > 1 && folders[0] !== 'build' ? folders.slice(1) : folders).toReversed();
  const ofTest = areasOf(test).toReversed();
  const stepsTo = (name: string, path: string, above: readonly string[]): number =>
    above.includes(name) ? above.indexOf(name) : stemOf(path).split('-').includes(name) ? 1 : Infinity;
  const distance = Math.min(
    ...[...ofSource, ...ofTest].map((name) => stepsTo(name, source, ofSource) + stepsTo(name, test, ofTest)),
  );
  // rolling/rolling is the main test of its area, and rolling/pacemaker-plan covers a corner of it.
  return stemOf(test) === ofTest[0] ? distance : distance + 0.5;
}

const stemOf = (path: string): string => path.split('/').at(-1)?.split('.')[0] ?? '';
