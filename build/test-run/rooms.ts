/** The long tests of each room of the product, and the core that every landing runs. Pure. */

/** Beginnings of paths below test/. A file may test several rooms. */
export const ROOMS: Readonly<Record<string, readonly string[]>> = {
  engine: [
    ...['sim/ring', 'sim/crowded', 'sim/many-nodes', 'sim/paths/', 'sim/defects/', 'unit/engine/', 'node/ring-'],
    ...['node/conformance', 'node/quorum-', 'node/engine-crash', 'node/lab-corosync', 'node/move-engine'],
    ...['node/sixteen-nodes', 'hosts/cluster-'],
  ],
  'file-system': ['sim/replica/', 'node/fs-', 'node/pmxcfs-', 'node/jepsen', 'node/large-folder', 'e2e/files'],
  configuration: [
    ...['sim/rollout/', 'sim/last-good/', 'node/apply-', 'node/bad-conf-', 'node/by-hand-', 'node/conf-'],
    ...['node/addresses-', 'node/rekey', 'e2e/editor', 'e2e/trial'],
  ],
  members: [
    ...['sim/witness/', 'unit/members/', 'node/node-list-', 'node/join-', 'node/broken-join', 'node/remove-node'],
    ...['node/leave-', 'node/last-survivor', 'node/witness-', 'node/pairs', 'hosts/witness', 'hosts/chapter'],
  ],
  guests: [
    'node/guest',
    'node/real-',
    'node/rolling',
    'hosts/guests',
    'hosts/first-guest',
    'hosts/bridge-',
    'e2e/guest',
    'e2e/storage',
  ],
  ha: [
    'node/ha',
    'node/guest-meetings',
    'node/pairs',
    'node/fence-',
    'node/beside-sbd',
    'node/real-container',
    'hosts/ha',
    'hosts/pacemaker',
  ],
  firewall: ['node/firewall', 'node/guest-firewall', 'node/proxmox-trial', 'hosts/firewall', 'e2e/firewall'],
  health: [
    ...['node/health-', 'node/probe-', 'unit/health/', 'node/metrics', 'node/incidents', 'node/may-stop'],
    ...['node/checkup-', 'node/ceph', 'e2e/link-graphs'],
  ],
  adopted: [
    'node/adopt-',
    'node/proxmox-',
    'node/pacemaker-plan',
    'node/checkup-adopted',
    'hosts/pacemaker',
    'e2e/proxmox',
  ],
  app: ['e2e/', 'node/ssh-', 'node/sudo-', 'node/lab-', 'hosts/web-service'],
  installation: [
    'node/upgrade-',
    'node/npm-',
    'hosts/agent',
    'hosts/install-',
    'hosts/updates',
    'unit/installation/',
    'unit/project/',
  ],
};

/** It has a file of every room. The first seven cross several rooms each; the others are cheap. */
export const CORE: readonly string[] = [
  ...['node/ha', 'node/pairs', 'node/guest-migration', 'node/apply-faults', 'node/upgrade-pvecm', 'node/jepsen'],
  ...['hosts/cluster-corosync', 'node/guest-firewall-packets', 'node/firewall-nft', 'node/may-stop'],
  ...['node/proxmox-files', 'e2e/guests'],
].map((name) => `test/${name}.long.test.ts`);

/** Its cases on real nodes are generated. All of them take most of an hour, and a landing runs a few. */
export const GENERATED = 'test/node/guests/gate/guest-meetings.long.test.ts';

/** Null when there is no such room. */
export function testsOfRoom(room: string, files: readonly string[]): string[] | null {
  const beginnings = Object.hasOwn(ROOMS, room) ? ROOMS[room] : undefined;
  if (beginnings === undefined) return null;
  return files.filter(
    (file) => file.endsWith('.long.test.ts') && beginnings.some((beginning) => file.startsWith(`test/${beginning}`)),
  );
}
