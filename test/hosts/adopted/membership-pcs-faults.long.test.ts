/** Joins and removals with the real pcs that fail, need a password, or meet a dead node. Each test starts where the last one ended. */
import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, afterEach, before, describe, it } from 'node:test';
import { whyNoHosts } from '../lab/host-lab.ts';
import type { Host } from '../lab/host.ts';
import { PcsCluster } from '../pcs-cluster.ts';
import { PASSWORD } from '../pcs-setup.ts';
import { confirmAll, listCommands, PcsApp, readStarts, waitForOutput } from '../pcs-membership.ts';

const NEW_PASSWORD = 'new: it\'s "$ecret"';

const blockPort = (rule: string): string =>
  `nft 'add table inet fault; add chain inet fault in { type filter hook input priority 0; }; add rule inet fault in ${rule}'`;

/** The fault begins with the start of the unit, so the preflight cannot see it. */
const runBeforeStart = (unit: string, script: string): string => `set -e
mkdir -p /run/systemd/system/${unit}.service.d
cat > /root/fault.sh <<'END'\n${script}\nEND
printf '[Service]\\nExecStartPre=/bin/sh /root/fault.sh\\n' > /run/systemd/system/${unit}.service.d/fault.conf
systemctl daemon-reload`;

const END_FAULTS = `nft delete table inet fault; rm -f /run/systemd/system/*.service.d/fault.conf /root/recording
systemctl daemon-reload; systemctl reset-failed`;

/** Only the version is that of a pcs which accepts no tokens. The real pcs runs all other commands. */
const PRETEND_OLD_PCS = `printf '#!/bin/sh\\n[ "$1" != --version ] || exec echo 0.10.4\\nexec /usr/sbin/pcs "$@"\\n' > /usr/local/sbin/pcs
chmod 755 /usr/local/sbin/pcs`;

/** Collects the arguments of all processes until /root/recording is deleted. */
const RECORD_ARGUMENTS = String.raw`touch /root/recording
for _ in $(seq 2000); do [ -e /root/recording ] || break; cat /proc/[0-9]*/cmdline; sleep 0.3; done | tr '\0' '\n' | sort -u
journalctl --since -10min; cat /var/log/pcsd/* /var/lib/pcsd/*.conf /var/lib/pcsd/known-hosts; exit 0`;

describe('faults during membership changes with the real pcs', { skip: whyNoHosts() }, () => {
  let cluster: PcsCluster;
  let ours: PcsApp;
  let hp1: Host, hp2: Host, hp3: Host, spare: Host;

  /** All that a failed change must leave as it was. */
  const readCluster = async (members: readonly Host[], joining: readonly Host[]): Promise<string[]> => [
    ...(await readStarts(members)),
    await hp1.run(`cibadmin --query --scope constraints; cibadmin --query --scope nodes | grep -o 'uname="[^"]*"'
corosync-quorumtool -s | grep -E 'votes|^Quorum:'`),
    ...(await Promise.all(
      [...members, ...joining].map((host) =>
        host.run(`cat /etc/corosync/corosync.conf; ls /etc/corosync/authkey /etc/pacemaker/authkey /etc/corosync/qdevice/net/nssdb
grep -o '"hp[0-9]":' /var/lib/pcsd/known-hosts; getent shadow hacluster | cut -d : -f 2
systemctl is-enabled corosync corosync-qdevice pacemaker; exit 0`),
      ),
    )),
  ];

  before(async () => {
    cluster = await PcsCluster.up({ hasSpare: true });
    ({ spare } = cluster);
    [hp1, hp2, hp3] = cluster.nodes;
    const edit = "sed -i 's/^totem {/# Rack 4\\n&\\n    config_version: 7/' /etc/corosync/corosync.conf";
    await Promise.all(cluster.nodes.map((host) => host.run(edit)));
    await hp1.run('corosync-cfgtool -R');
    ours = await PcsApp.open(cluster.lab);
  });

  // A host that a test has switched off does not respond.
  afterEach(() => Promise.all([hp1, hp2, spare].map((host) => host.attempt(END_FAULTS))));

  after(async () => {
    await cluster.down();
    ours.close();
  });

  it('changes nothing when pcsd on the new host is unreachable', async () => {
    const id = await ours.findCluster(cluster.nodes);
    await spare.run(blockPort('tcp dport 2224 reject'));
    const earlier = await readCluster(cluster.nodes, [spare]);
    const { error } = await ours.finish(ours.app.api.join(id, [ours.hostId(spare)]), 'failed');
    assert.match(error ?? '', /hp5: Offline[^]*allows TCP port 2224/);
    assert.deepEqual(await readCluster(cluster.nodes, [spare]), earlier);
  });

  it('undoes a join whose UDP port is closed, and restores the comments', async () => {
    const id = await ours.findCluster(cluster.nodes);
    await spare.run(runBeforeStart('corosync', blockPort('udp dport 5405 drop')));
    const earlier = await readCluster(cluster.nodes, [spare]);
    const { error } = await ours.finish(ours.app.api.join(id, [ours.hostId(spare)]), 'failed');
    assert.match(error ?? '', /does not see hp5.*UDP ports.*The cluster is as healthy as before/);
    assert.deepEqual(await readCluster(cluster.nodes, [spare]), earlier);
  });

  it('sets two_node when one of three nodes leaves, and keeps config_version', async () => {
    const id = await ours.findCluster(cluster.nodes);
    const plan = (await ours.app.api.planRemoval(id, [3]))?.procedure;
    assert.ok(plan && listCommands(plan).includes('pcs cluster node remove hp3'));
    assert.match(plan.losses.join('\n'), /pcmk_host_list[^]*without its comment line/);
    assert.deepEqual(plan.tolerance, { before: 1, after: 1 });
    await ours.finish(ours.app.api.removeNodes(id, [3], false));
    assert.match(await hp2.run('cat /etc/corosync/corosync.conf'), /config_version: 7[^]*two_node: 1/);
    assert.match(await hp2.run('corosync-quorumtool -s'), /Flags: +2Node Quorate/);
    assert.match(
      await hp1.run('tar -xzOf /var/lib/ringmaster-backups/*removal.tar.gz etc/corosync/corosync.conf'),
      /# Rack 4/,
    );
    await hp1.run('crm_resource --wait --timeout 120s');
  });

  it('undoes a QDevice that does not vote', async () => {
    const members = [hp1, hp2];
    const id = await ours.findCluster(members);
    await hp2.run(runBeforeStart('corosync-qdevice', 'exit 1'));
    const earlier = await readCluster(members, []);
    const { error, steps } = await ours.finish(
      ours.app.api.addQDevice(id, { hostId: ours.hostId(cluster.qnetd) }),
      'failed',
    );
    assert.equal(steps.find(({ state }) => state === 'failed')?.id, 'qdevice-start');
    assert.match(error ?? '', /corosync-qdevice[^]*The cluster is as healthy as before/);
    assert.deepEqual(await readCluster(members, []), earlier);
  });

  it('undoes the join of two hosts when Pacemaker does not start on one', async () => {
    const id = await ours.findCluster([hp1, hp2]);
    await spare.run(runBeforeStart('pacemaker', 'exit 1'));
    const earlier = await readCluster([hp1, hp2], [hp3, spare]);
    const { error } = await ours.finish(ours.app.api.join(id, [ours.hostId(hp3), ours.hostId(spare)]), 'failed');
    assert.match(error ?? '', /^hp5: [^]*pacemaker[^]*The cluster is as healthy as before/);
    assert.deepEqual(await readCluster([hp1, hp2], [hp3, spare]), earlier);
  });

  it('asks for passwords with an old pcs, and changes nothing when one is wrong', async () => {
    const id = await ours.findCluster([hp1, hp2]);
    await Promise.all([hp1.run(PRETEND_OLD_PCS), hp3.run('pcs pcsd deauth')]);
    const hostIds = [ours.hostId(spare), ours.hostId(hp3)];
    const { procedure: plan } = await ours.app.api.preflightJoin(id, hostIds);
    assert.ok(plan);
    const labels = plan.passwords.map(({ label }) => label);
    assert.deepEqual(labels, ['New password for hacluster on hp5', 'Password of hacluster on hp3']);
    const earlier = await readCluster([hp1, hp2], [hp3, spare]);
    const answers = confirmAll(plan, { 'hacluster-hp5': NEW_PASSWORD, 'hacluster-hp3': 'wrong-one' });
    const { error } = await ours.finish(ours.app.api.join(id, hostIds, answers), 'failed');
    assert.match(error ?? '', /hp3: Username and\/or password is incorrect/);
    assert.deepEqual(await readCluster([hp1, hp2], [hp3, spare]), earlier);
  });

  it('joins two hosts, records no password, and leaves the one that cannot be fenced in standby', async () => {
    const id = await ours.findCluster([hp1, hp2]);
    const recording = Promise.all([hp1, spare].map((host) => host.attempt(RECORD_ARGUMENTS)));
    const answers = { confirmed: [], passwords: { 'hacluster-hp5': NEW_PASSWORD, 'hacluster-hp3': PASSWORD } };
    const { result } = await ours.finish(ours.app.api.join(id, [ours.hostId(spare), ours.hostId(hp3)], answers));
    assert.match(result, /hp5 stays in standby.*pcs node unstandby hp5/);
    await hp1.run('rm /usr/local/sbin/pcs; crm_resource --wait --timeout 120s');
    assert.match(await hp1.run('pcs status nodes'), /Online: hp1 hp2 hp3\s+Standby: hp5\s/);
    assert.equal(
      await spare.run('ls /run | grep -E "^(Dummy|Stateful)"; systemctl is-enabled corosync pacemaker; exit 0'),
      'disabled\ndisabled\n',
    );
    await Promise.all([hp1, hp2, hp3, spare].map((host) => host.run('pcs status pcsd')));

    await Promise.all([hp1, spare].map((host) => host.run('rm /root/recording')));
    const records = (await recording).map(({ stdout }) => stdout).join('\n');
    assert.match(records, /^auth$/m);
    const files = readdirSync(ours.directory, { recursive: true, withFileTypes: true }).filter((entry) =>
      entry.isFile(),
    );
    const stored = files.map(({ name, parentPath }) => readFileSync(join(parentPath, name), 'utf8')).join('\n');
    assert.match(stored, /Join hp5 and hp3 to web/);
    const shown = JSON.stringify([ours.app.snapshot(), await ours.app.api.tasks({ most: 100 }, id)]);
    for (const [place, text] of Object.entries({ records, stored, shown }))
      for (const secret of ['$ecret', PASSWORD, 'wrong-one'])
        assert.ok(!text.includes(secret), `${secret} in ${place}`);
  });

  it('removes a dead node that could not be fenced, after a confirmation', async () => {
    await spare.cutPower();
    const id = await ours.findCluster(cluster.nodes);
    await waitForOutput(hp1, 'crm_mon -1', /hp5: UNCLEAN/);
    const nodeIds = [ours.nodeId(id, spare)];
    const plan = (await ours.app.api.planRemoval(id, nodeIds))?.procedure;
    assert.ok(plan && listCommands(plan).includes('pcs cluster node remove hp5 --skip-offline --force'));
    assert.match(plan.confirmations[0]?.text ?? '', /^hp5 is powered off/);
    await ours.finish(ours.app.api.removeNodes(id, nodeIds, true, confirmAll(plan)));
    assert.doesNotMatch(await hp2.run('crm_mon -1; cat /etc/corosync/corosync.conf'), /hp5: |name: hp5/);
    assert.deepEqual(cluster.power.fenced, []);
  });

  it('keeps the resources running on the last node of what were three', async () => {
    const id = await ours.findCluster(cluster.nodes);
    await ours.finish(ours.app.api.removeNodes(id, [ours.nodeId(id, hp3)], false));
    await hp2.cutPower();
    await waitForOutput(
      hp1,
      'crm_mon -1 --inactive',
      /partition with quorum[^]*OFFLINE: \[ hp2 \][^]*app\s.*Started hp1/,
    );
    assert.deepEqual([...new Set(cluster.power.fenced)], ['hp2']);
  });
});
