/** Faults of our agent's processes, database and disks. */
import assert from 'node:assert/strict';
import { AGENT_PROGRAM } from '../../../agent/os/engine-preference.ts';
import { PMXCFS, TREE } from '../../broken-states/agent/store-faults.ts';
import { LINKS } from '../../broken-states/cluster.ts';
import { cutOff, waitForMembers } from '../../broken-states/corosync-faults.ts';
import { waitFor } from '../../broken-states/fault.ts';
import { checkMember, clusterOf, TREE_MB, type AgentRig } from '../agent-rig.ts';
import { assertProtectsFirst, expectAlarm } from '../forced-quorum.ts';
import type { Proof } from '../proof.ts';
import type { FaultId } from '../../../agent/core/health/finding-ids.ts';

type AgentProof = Proof<AgentRig>;

/** The third node has the fault, and must be a working member after the fix. */
export const onThirdNode = (fault: FaultId, script: string, more: Partial<AgentProof> = {}): AgentProof => ({
  faults: [fault],
  provoke: async ({ nodes }) => void (await nodes[2].runOnConsole(script)),
  verify: ({ nodes }) => checkMember(nodes[2]),
  ...more,
});

const checkAll = async ({ nodes }: AgentRig): Promise<void> => void (await Promise.all(nodes.map(checkMember)));

const fill = (file: string, megabytes: number): string =>
  `dd status=none if=/dev/zero of=${file} bs=1M count=${megabytes} 2>&1 | grep -q 'No space'`;

const backupFailed: AgentProof = {
  faults: ['node-backup-failed'],
  provoke: async ({ nodes }) =>
    void (await nodes[0].runOnConsole(`set -e
mount -t tmpfs -o size=32m backups ${TREE}/backup
${fill(`${TREE}/backup/filler`, 33)}
systemctl restart ${PMXCFS}`)),
  proves: 'detection',
  byHand: async ({ nodes }) => void (await nodes[0].runOnConsole(`rm ${TREE}/backup/filler`)),
  verify: async ({ nodes }) => void (await nodes[0].runOnConsole(`ls ${TREE}/backup/*.db`)),
  restore: async ({ nodes }) => void (await nodes[0].attemptOnConsole(`umount --lazy ${TREE}/backup`)),
};

const [, { network, nic }] = LINKS;
const setPrefix = (from: number, to: number): string =>
  `ip address add ${network}.3/${to} dev ${nic} && ip address delete ${network}.3/${from} dev ${nic}`;

const broadcastAddress = onThirdNode('node-address-broadcast', setPrefix(24, 30), {
  proves: 'detection',
  byHand: async ({ nodes }) => void (await nodes[2].runOnConsole(setPrefix(30, 24))),
  verify: async ({ nodes }) => void (await nodes[2].runOnConsole('! pvecm status 2>&1 | grep broadcast')),
  restore: async ({ nodes }) => void (await nodes[2].attemptOnConsole(setPrefix(30, 24))),
});

const HOLD_PORT = `perl -MIO::Socket::INET -e '$socket = IO::Socket::INET->new(LocalPort => 5405, Proto => "udp") or die; sleep 600'`;
const SLOW_START = `/run/systemd/system/${PMXCFS}.service.d`;

const fullDisks: AgentProof = {
  faults: ['store-failed', 'read-only'],
  async provoke({ nodes }) {
    for (const host of nodes.slice(0, 2)) await host.runOnConsole(fill(`${TREE}/filler`, TREE_MB));
    // SQLite's log has its space already, so the database notices a full disk only after some megabytes.
    await nodes[2].runOnConsole(`for _ in $(seq 10); do
  timeout -s KILL 8 dd status=none if=/dev/urandom of=/etc/pve/ballast bs=900K count=1 iflag=fullblock || break
done`);
  },
  proves: 'detection',
  async byHand({ nodes }) {
    for (const host of nodes.slice(0, 2)) await host.runOnConsole(`rm ${TREE}/filler`);
  },
  verify: checkAll,
  async restore({ nodes }) {
    for (const host of nodes) await host.attemptOnConsole(`rm -f ${TREE}/filler; timeout 5 rm /etc/pve/ballast`);
  },
};

const allDatabasesDeleted: AgentProof = {
  faults: ['tree-emptied'],
  async provoke({ nodes }) {
    for (const script of [`systemctl stop ${PMXCFS} && rm ${TREE}/config.db*`, `systemctl start ${PMXCFS}`])
      await Promise.all(nodes.map((host) => host.runOnConsole(script)));
  },
  verify: checkAll,
};

const writesOnBothSides: AgentProof = {
  faults: ['set-aside'],
  async provoke({ nodes: [first, , third] }) {
    await third.runOnConsole(`${cutOff('hp3').script}\n${waitForMembers(1)}\npvecm expected 1`);
    await third.runOnConsole(waitFor('echo forced > /etc/pve/forced', 30));
    await first.runOnConsole(waitFor('echo majority > /etc/pve/majority', 30));
    await third.runOnConsole('nft delete table inet fault');
  },
  proves: 'fix',
  async byHand(rig, { remedy }) {
    const [first] = rig.nodes;
    assert.ok(remedy?.action?.kind === 'review-set-aside' && remedy.command !== undefined);
    assert.match(await first.runOnConsole(remedy.command), /forced/);
    await first.runOnConsole(`pvecm set-aside restore ${remedy.action.id} forced`);
    await rig.app.api.dismissSetAside(clusterOf(rig).id, remedy.action.id);
  },
  verify: async ({ nodes }) => void (await nodes[1].runOnConsole('cat /etc/pve/forced /etc/pve/majority')),
};

/** The advice is followed with the agent's own command. */
export const forcedQuorum: AgentProof = {
  faults: ['forced-quorum'],
  async provoke(rig) {
    const [first, ...others] = rig.nodes;
    for (const host of others) await host.runOnConsole(`${AGENT_PROGRAM} service stop engine`);
    await first.runOnConsole(`${waitForMembers(1)}\npvecm expected 1`);
    await expectAlarm(() => clusterOf(rig), 'forced-quorum');
    assertProtectsFirst(clusterOf(rig));
    assert.match(await first.runOnConsole('pvecm status'), /^Do not start or reconnect hp2 and hp3 yet\./m);
    await first.runOnConsole(waitFor('echo forced > /etc/pve/forced-work', 30));
  },
  proves: 'fix',
  async byHand({ nodes: [first, ...others] }, { remedy }) {
    await first.runOnConsole(/run "(pmxcfs prefer)" on hp1/.exec(remedy?.text ?? '')?.[1] ?? assert.fail(remedy?.text));
    for (const [index, host] of others.entries())
      await host.runOnConsole(`${AGENT_PROGRAM} service start engine\n${waitForMembers(index + 2)}`);
  },
  async verify(rig) {
    await checkAll(rig);
    await rig.nodes[2].runOnConsole('grep forced /etc/pve/forced-work');
  },
  restore: async ({ nodes }) => void (await nodes[0].attemptOnConsole('timeout 5 rm /etc/pve/forced-work')),
};

export const localMode = onThirdNode('node-local-mode', '', {
  async provoke(rig) {
    await rig.nodes[2].runOnConsole(`systemctl stop ${PMXCFS} && sleep 3 && pmxcfs -l <&- >/dev/null 2>&1`);
    await expectAlarm(() => clusterOf(rig), 'node-local-mode');
  },
  // On Corosync, a node in local mode is a member and accepts writes too.
  async verify({ nodes }) {
    await nodes[2].runOnConsole('grep -q cluster /etc/pve/.members');
    await checkMember(nodes[2]);
  },
});

export const frozenPmxcfs = onThirdNode('node-silent', `systemctl kill --signal=STOP ${PMXCFS}`, {
  restore: async ({ nodes }) => void (await nodes[2].attemptOnConsole(`systemctl kill --signal=CONT ${PMXCFS}`)),
});

export const damagedDatabase = onThirdNode(
  'node-database-damaged',
  `systemctl stop ${PMXCFS} && cd ${TREE} && rm -f config.db-wal &&
dd status=none if=/dev/urandom of=config.db bs=4096 count=2 conv=notrunc && systemctl start --no-block ${PMXCFS}`,
);

const SHARED_CONF = '/etc/pve/corosync.conf';
const raiseVersion = `perl -pe 's/(config_version: )(\\d+)/$1 . ($2 + 1)/e'`;

const rejectedConf: AgentProof = {
  faults: ['conf-rejected'],
  provoke: async ({ nodes }) =>
    void (await nodes[0].runOnConsole(`set -e
${raiseVersion} ${SHARED_CONF} | sed 's/ring1_addr: ${network}.3$/ring1_addr: nosuchhost.invalid/' > ${SHARED_CONF}.new
mv ${SHARED_CONF}.new ${SHARED_CONF}
${waitFor(`test -f ${SHARED_CONF}.refused`, 60)}`)),
  proves: 'detection',
  byHand: async ({ nodes }) =>
    void (await nodes[0].runOnConsole(
      `sed -i 's/nosuchhost.invalid/${network}.3/' ${SHARED_CONF}.refused && mv ${SHARED_CONF}.refused ${SHARED_CONF}`,
    )),
  async verify(rig) {
    await rig.nodes[0].runOnConsole('! pvecm status | grep "cannot be used"');
    await checkAll(rig);
  },
};

export const PROOFS = [
  [backupFailed, broadcastAddress],
  frozenPmxcfs,
  localMode,
  forcedQuorum,
  onThirdNode('node-failed', `systemctl stop ${PMXCFS}`),
  damagedDatabase,
  onThirdNode(
    'node-port-taken',
    `systemctl stop ${PMXCFS} && systemd-run --quiet --collect --unit=hold-port ${HOLD_PORT.replaceAll('$', '$$$$')} && sleep 1 && systemctl start ${PMXCFS}`,
    { restore: async ({ nodes }) => void (await nodes[2].attemptOnConsole('systemctl stop hold-port')) },
  ),
  // The device appears only after pmxcfs has started. A test host cannot load a module.
  onThirdNode(
    'node-not-mounted',
    `mount --bind /run/systemd/inaccessible/sock /dev/fuse && systemctl restart ${PMXCFS} && umount /dev/fuse`,
  ),
  onThirdNode(
    'node-starting',
    `mkdir -p ${SLOW_START} && printf '[Service]\\nExecStartPre=timeout 200 sh -c "while [ -d ${SLOW_START} ]; do sleep 1; done"\\n' > ${SLOW_START}/slow.conf &&
systemctl daemon-reload && systemctl stop ${PMXCFS} && systemctl start --no-block ${PMXCFS} && sleep 5`,
    {
      proves: 'detection',
      byHand: async ({ nodes }) => void (await nodes[2].runOnConsole(`rm -r ${SLOW_START} && systemctl daemon-reload`)),
    },
  ),
  onThirdNode('keys-differ', `head -c 256 /dev/urandom > /etc/corosync/authkey && systemctl restart ${PMXCFS}`),
  rejectedConf,
  fullDisks,
  writesOnBothSides,
  allDatabasesDeleted,
];
