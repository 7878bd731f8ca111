/** Faults of our agent's database, its disk and its process. Pure. */
import { pick, shuffle } from '../choose.ts';
import { NODES, type NodeName } from '../cluster.ts';
import { caused, incidental, pickNodes, stopUnit, type Fault, type FaultGenerator } from '../fault.ts';
import { ALL_LOST, LEDGER, writeFileSoon } from './ledger.ts';

export const PMXCFS = 'ringmaster-pmxcfs';
/** The target gives this directory a small disk of its own. */
export const HOME = '/var/lib/ringmaster';
export const DISK_MB = 320;
export const TREE = `${HOME}/tree`;
const DATABASE = `${TREE}/config.db`;
const DELETE = `rm -f ${DATABASE} ${DATABASE}-wal ${DATABASE}-shm`;

/** The file `unsaved` is newer than every backup. */
function destroy(label: string, nodes: readonly NodeName[], script: string, isStopped: boolean): Fault {
  return {
    label: `config.db of ${nodes.join(' ')} ${label}${isStopped ? '' : ' while pmxcfs runs'}`,
    facts: [caused(nodes, 'disk'), incidental(isStopped ? nodes : [], 'restart')],
    steps: [
      { nodes: ['hp1'], script: writeFileSoon('unsaved') },
      ...(isStopped ? [{ nodes, script: stopUnit(PMXCFS) }] : []),
      { nodes, script },
      ...(nodes.length === NODES.length ? [{ nodes: ['hp1'] as const, script: `echo ${ALL_LOST} >> ${LEDGER}` }] : []),
      ...(isStopped ? [{ nodes, script: `timeout 15 systemctl start ${PMXCFS}` }] : []),
    ],
    destroysDatabase: true,
    recovery: 'reset',
  };
}

export const deleteDatabase: FaultGenerator = (chance) => {
  const nodes = shuffle(chance, NODES).slice(0, pick(chance, [1, 1, 2]));
  return destroy('deleted', nodes.sort(), DELETE, chance.happens(0.75));
};

export const deleteAllDatabases: FaultGenerator = (chance) => destroy('deleted', NODES, DELETE, chance.happens(0.75));

export const damageDatabase: FaultGenerator = (chance) => {
  const overwrite = (page: number): string =>
    `dd status=none if=/dev/urandom of=${DATABASE} bs=4096 seek=${page} count=2 conv=notrunc`;
  const [label, script] = pick(chance, [
    ['overwritten at its start', overwrite(0)],
    ['overwritten in its tables', overwrite(1)],
    ['truncated', `truncate -s 6000 ${DATABASE}`],
    ['emptied', `truncate -s 0 ${DATABASE}`],
  ] as const);
  return destroy(label, pickNodes(chance), `rm -f ${DATABASE}-wal\n${script}`, true);
};

/** SQLite's log has its space already, so the database notices a full disk only after some megabytes. */
const WRITE_BALLAST = `for number in 1 2 3 4 5 6 7 8 9 10; do
  timeout -s KILL 8 dd status=none if=/dev/urandom of=/etc/pve/ballast-$number bs=900K count=1 iflag=fullblock || break
done`;

export const fillDisk: FaultGenerator = (chance) => {
  const nodes = pickNodes(chance);
  const writer = NODES.find((node) => !nodes.includes(node)) ?? 'hp1';
  const fill = `grep -q '^small-disk ${HOME} ' /proc/mounts || exit
dd status=none if=/dev/zero of=${HOME}/filler bs=1M count=${DISK_MB} 2>&1 | grep -q 'No space'`;
  return {
    label: `disk full on ${nodes.join(' ')}`,
    facts: [caused(nodes, 'disk')],
    steps: [
      { nodes, script: fill },
      { nodes: [writer], script: WRITE_BALLAST },
    ],
    isFirst: true,
    external: { named: /is full|no space|free (up )?space/i, fix: { nodes, script: `rm ${HOME}/filler` } },
    recovery: 'reset',
  };
};

export const freezePmxcfs: FaultGenerator = (chance) => {
  const nodes = shuffle(chance, NODES).slice(0, pick(chance, [1, 1, 2]));
  return {
    label: `pmxcfs frozen on ${nodes.sort().join(' ')}`,
    // The watchdog of systemd may kill the frozen process.
    facts: [caused(nodes, 'stall'), incidental(nodes, 'crash')],
    steps: [{ nodes, script: `systemctl kill --signal=STOP ${PMXCFS}` }],
    changesMembership: true,
    recovery: 'reset',
  };
};
