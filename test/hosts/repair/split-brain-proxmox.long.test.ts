/** The split-brain matrix on Proxmox VE with HA and watchdogs. */
import assert from 'node:assert/strict';
import { COUNTER_QUERY } from '../../../agent/core/tool-output/pve-database.ts';
import { READ_COUNTER } from '../../../agent/core/repair/split-brain/side-commands.ts';
import { until } from '../../../agent/os/wait.ts';
import { SHARED_DIRECTORY } from '../lab/rack.ts';
import { PveCluster } from '../proxmox/pve-cluster.ts';
import { describeMatrix } from './split-brain/matrix.ts';
import { BACKUPS, NAME, type SplitTarget } from './split-brain/target.ts';

const LIST_BACKUPS = `find ${BACKUPS} -name 'config.db*' -exec cat {} + | grep -aoP '${NAME}(?=\\.txt)'`;

/** The running stand-in for pmxcfs has only its counter in config.db. A backup counts for the changes up to that counter. */
const COUNTERS = `${SHARED_DIRECTORY.onHosts}/counters`;
const noteCounter = (name: string): string => `echo "$(${READ_COUNTER}) ${name}" >> ${COUNTERS}`;
const LIST_BY_COUNTER = `find ${BACKUPS} -name config.db | while read -r file; do
  awk -v saved="$(sqlite3 "$file" '${COUNTER_QUERY}')" '$1 <= saved { print $2 }' ${COUNTERS}
done`;

/** With all nodes online, a lock that nobody renews only costs two minutes. */
const EXPIRE_LOCKS = `[ "$(grep -c '"online": 1' /etc/pve/.members)" != 3 ] ||
  timeout 10 find /etc/pve/priv/lock -maxdepth 1 -name 'ha_*' ! -newermt '25 seconds ago' -exec rmdir {} +`;

/** A side without the manager would wait two minutes for its lock, and so would the stop of its HA. */
const TAKE_OVER = String.raw`master=$(grep -oP '"master_node": ?"\K[^"]+' /etc/pve/ha/manager_status)
grep -q "\"$master\": {.*\"online\": 1" /etc/pve/.members || rmdir /etc/pve/priv/lock/ha_manager_lock || true`;

async function open(): Promise<SplitTarget> {
  const cluster = await PveCluster.up({ hasShortHaRounds: true });
  const { lab, nodes } = cluster;
  const [hp1, , hp3] = nodes;
  const homes = new Map([
    [100, hp1],
    [103, hp3],
    [110, hp1],
    [113, hp3],
  ]);
  const isAtHome = async (vmid: number): Promise<boolean> =>
    (await cluster.nodesRunning(vmid)).join() === homes.get(vmid)?.name;
  await cluster.addGuests([...homes].map(([vmid, node]) => ({ vmid, node, isHa: vmid < 110 })));
  const runs = async (vmid: number, copies: number): Promise<boolean> =>
    (await cluster.nodesRunning(vmid)).length === copies;
  return {
    lab,
    nodes,
    haIds: ['100', '103'],
    listResets: () => cluster.resets.map(({ node }) => node),
    async prepare() {
      for (const vmid of [100, 103]) {
        if (!(await isAtHome(vmid)))
          await hp1.runOnConsole(`ha-manager crm-command relocate vm:${vmid} ${homes.get(vmid)?.name}`);
        const hasMoved = async (): Promise<boolean> => (await hp1.attemptOnConsole(EXPIRE_LOCKS)) && isAtHome(vmid);
        assert.ok(await until(hasMoved, 200_000, 1000));
      }
      await cluster.waitForHa();
    },
    setFencing: () => undefined,
    hurry: TAKE_OVER,
    forceQuorum: 'pvecm expected 1',
    startTwice: async () => assert.ok(await until(async () => (await runs(100, 2)) && runs(103, 2), 330_000, 1000)),
    data: {
      write: (name, count) =>
        `timeout 60 sh -c '[ -e /etc/pve/.members ] && for n in $(seq ${count}); do echo $n > /etc/pve/${name}.txt || exit; done' || exit
${cluster.isReal ? '' : noteCounter(name)}`,
      list: `ls /etc/pve | grep -oP '${NAME}(?=\\.txt)'`,
      listBackups: cluster.isReal ? LIST_BACKUPS : LIST_BY_COUNTER,
    },
    async findProblem() {
      const { stdout } = await hp1.attemptOnConsole(
        `${EXPIRE_LOCKS}\ncat /etc/pve/.members /etc/pve/ha/manager_status`,
      );
      const areRunning = (await Promise.all([...homes.keys()].map((vmid) => runs(vmid, 1)))).every(Boolean);
      return areRunning && stdout.match(/"online": 1/g)?.length === 3 ? null : stdout;
    },
    waitForBoots: () => cluster.waitForBoots(),
    close: () => cluster.down(),
  };
}

describeMatrix('a split brain of Proxmox VE', ['hold', 'stop', 'raise-counter'], open);
