/** Joins and removals on a cluster that the real crmsh created, compared with the commands of its manual on the same hosts. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { until } from '../../../agent/os/wait.ts';
import { LEFT_OUT } from '../../../build/test-run/environment.ts';
import type { OperationView, ProcedurePlan } from '../../../electron/host/api.ts';
import type { HostApp } from '../../../electron/host/app.ts';
import { waitFor } from '../../broken-states/fault.ts';
import { RepairThroughApp } from '../../node/repair/repair-through-app.ts';
import { appOn } from '../app-on-host.ts';
import { CRM_JOIN, CrmCluster } from '../crm-cluster.ts';
import { debianOfRun } from '../lab/base-root.ts';
import { whyNoHosts } from '../lab/host-lab.ts';
import type { Host } from '../lab/host.ts';
import { findsPacemaker, PACEMAKER_AT_REST } from '../pacemaker-hosts.ts';

/** The file, the quorum options in effect, and the settings in the CIB that depend on the number of nodes. */
const CLUSTER_STATE = String.raw`grep -v '^\s*$' /etc/corosync/corosync.conf | sed 's/^\s*//' | sort
corosync-quorumtool -s | grep -E '^(Nodes|Expected votes|Quorum|Flags):'
cibadmin --query --scope configuration | sed -n 's/.*<\(node\|primitive\|rsc_location\) id="\([^"]*\)".*/\1 \2/p' | sort
cibadmin --query --scope configuration | grep -oE 'name="(pcmk_delay_max|priority[a-z-]*|stonith-timeout)" value="[^"]*"' | sort`;

/** Equal on all nodes of a cluster. */
const NODE_STATE = `cd /etc
sha256sum corosync/corosync.conf corosync/authkey pacemaker/authkey
stat -c '%n %U %G %a' corosync/corosync.conf corosync/authkey pacemaker/authkey
for unit in corosync corosync-qdevice pacemaker csync2.socket; do echo "$unit $(systemctl is-enabled $unit)"; done
ls ~/.ssh/id_*.pub | wc -l
getent passwd hacluster; passwd -S hacluster | cut -d ' ' -f 2; grep '^hosts' ~/.config/crm/crm.conf; true`;

/** Everything that a join touches on a host, and a failed one must restore. */
const FILES = `sha256sum /etc/corosync/corosync.conf /etc/*/authkey /etc/lvm/lvm.conf ~/.config/crm/crm.conf 2> /dev/null
for file in ~/.ssh/authorized_keys ~/.ssh/known_hosts ~hacluster/.ssh/authorized_keys; do sort $file 2> /dev/null; done
systemctl is-enabled corosync pacemaker csync2.socket; getent passwd hacluster; passwd -S hacluster | cut -d ' ' -f 2`;

const LEFT_BEHIND = `ls /etc/corosync /etc/pacemaker /var/lib/pacemaker/cib
systemctl is-enabled corosync pacemaker; systemctl is-active corosync pacemaker; true`;

/** The example cluster that Debian has started gets a CIB that would win against the cluster's. */
const OLD_CIB = `set -e
cibadmin --modify --xml-text '<cib admin_epoch="50"/>'
cibadmin --create --scope resources --xml-text '<primitive id="stale" class="ocf" provider="pacemaker" type="Dummy"/>'
timeout 60 sh -c 'until grep -q "admin_epoch=.50" /var/lib/pacemaker/cib/cib.xml; do sleep 0.5; done'
systemctl stop pacemaker`;

const BREAK_PACEMAKER = '/run/systemd/system/pacemaker.service.d/break.conf';

const skip = whyNoHosts() || (debianOfRun() === 12 && `${LEFT_OUT}crmsh can add a node only on Debian 13`);

describe('membership of a cluster that crmsh manages', { skip }, () => {
  const settings = mkdtempSync(join(tmpdir(), 'ringmaster-app-'));
  let cluster: CrmCluster;
  let app: HostApp;
  let hp1: Host, hp2: Host, hp3: Host;
  let id = '';
  let spare = '';
  let appStarts = '';
  const byApp = { joined: '', removed: '', leftBehind: '' };

  const countAppActions = async (): Promise<string> => {
    const count = "journalctl -u pacemaker | grep -cE 'Result of (start|stop) operation for app on'; true";
    return (await Promise.all([hp1, hp2].map((host) => host.run(count)))).join('');
  };
  const readClusterState = (): Promise<string> => hp1.run(`${PACEMAKER_AT_REST} > /dev/null\n${CLUSTER_STATE}`);

  async function finish(started: Promise<{ operation: string }>): Promise<OperationView> {
    const { operation } = await started;
    const find = () => app.snapshot().operations.find((candidate) => candidate.id === operation);
    await until(() => (find()?.state ?? 'running') !== 'running', 480_000, 200);
    return find() ?? assert.fail('the operation is not listed');
  }

  async function succeed(started: Promise<{ operation: string }>): Promise<OperationView> {
    const operation = await finish(started);
    assert.equal(operation.state, 'done', `${operation.error}\n${JSON.stringify(operation.steps, null, 1)}`);
    return operation;
  }

  function assertRunnable(plan: ProcedurePlan | undefined): asserts plan is ProcedurePlan {
    assert.deepEqual(
      plan?.checks.filter(({ state }) => state === 'fail'),
      [],
    );
    assert.deepEqual([plan.confirmations, plan.passwords], [[], []]);
  }

  async function assertCrmWorks(nodes: readonly Host[]): Promise<void> {
    const [state, ...states] = await Promise.all(nodes.map((host) => host.run(NODE_STATE)));
    for (const other of states) assert.equal(other, state);
    const script = `set -e
crm status > /dev/null
crm cluster run hostname
for node in ${nodes.map(({ name }) => name).join(' ')}; do
  su hacluster -c "ssh -o BatchMode=yes -o StrictHostKeyChecking=no $node true"
done`;
    for (const output of await Promise.all(nodes.map((host) => host.run(script))))
      assert.deepEqual(
        output.match(/^hp\d$/gm)?.sort(),
        nodes.map(({ name }) => name),
      );
  }

  before(async () => {
    cluster = await CrmCluster.up();
    [hp1, hp2, hp3] = cluster.lab.hosts as [Host, Host, Host];
    await Promise.all(
      cluster.lab.hosts.map((host) => host.run('mkdir -p /etc/lvm; echo "# $(hostname)" > /etc/lvm/lvm.conf')),
    );
    await hp3.run(OLD_CIB);
    app = await appOn(cluster.lab, settings);
    id = await findsPacemaker(app);
    spare = app.snapshot().hosts.find(({ host }) => host.address === hp3.address)?.id ?? '';
    appStarts = await countAppActions();
  });
  after(async () => {
    app?.close();
    await cluster?.down();
    rmSync(settings, { recursive: true });
  });

  test('the plan shows the command of crmsh, and what it overwrites', async () => {
    const { procedure } = await app.api.preflightJoin(id, [spare]);
    assertRunnable(procedure);
    assert.equal(procedure.tool, 'crm');
    const command = new RegExp(`^crm cluster join -y -c hp[12] -i ${hp3.address} -i 10.10.10.3$`, 'm');
    assert.match(procedure.steps.map((step) => step.command).join('\n'), command);
    assert.match(procedure.losses.join('\n'), /On hp3, crmsh replaces .*\/etc\/lvm\/lvm\.conf/);
    assert.match(procedure.losses.join('\n'), /pcmk_delay_max of power 30s → not set/);
  });

  test('a join that fails after the members have loaded the new file is undone', async () => {
    const readAll = () => Promise.all([readClusterState(), ...[hp1, hp2, hp3].map((host) => host.run(FILES))]);
    const was = await readAll();
    await hp3.run(`mkdir -p $(dirname ${BREAK_PACEMAKER})
printf '[Service]\\nExecStartPre=/bin/false\\nRestart=no\\n' > ${BREAK_PACEMAKER}; systemctl daemon-reload`);
    const { error, state } = await finish(app.api.join(id, [spare]));
    await hp3.run(`rm ${BREAK_PACEMAKER}; systemctl daemon-reload`);
    assert.equal(state, 'failed');
    assert.match(
      error ?? '',
      /^crm failed on hp3: .*Failed to start cluster services.*The cluster is as healthy as before\.$/,
    );
    assert.doesNotMatch(error ?? '', /rollback step/);
    assert.deepEqual(await readAll(), was);
    assert.equal(await countAppActions(), appStarts);
    await hp3.run('grep -q "admin_epoch=.50" /var/lib/pacemaker/cib/cib.xml');
  });

  test('a host with an old CIB joins, and stays in standby because it cannot be fenced', async () => {
    const { result } = await succeed(app.api.join(id, [spare]));
    assert.match(result, /hp3 stays in standby.*crm node online hp3/);
    byApp.joined = await readClusterState();
    assert.match(byApp.joined, /^primitive app$/m);
    assert.doesNotMatch(byApp.joined, /stale|2Node/);
    assert.match(await hp1.run('crm_mon -1'), /Node hp3: standby/);
    assert.equal(
      await hp3.run("journalctl -u pacemaker | grep -c 'Result of start operation for \\(app\\|power\\)'; true"),
      '0\n',
    );
    await assertCrmWorks([hp1, hp2, hp3]);
    const hasDefaultPassword = `perl -e '$hash = (getpwnam "hacluster")[1]; print crypt("linux", $hash) eq $hash ? "yes" : "no"'`;
    assert.deepEqual([await hp2.run(hasDefaultPassword), await hp3.run(hasDefaultPassword)], ['yes', 'no']);
    assert.equal(
      await hp3.run('cat /var/lib/ringmaster-backups/*crm-join* | tar -xzOi etc/lvm/lvm.conf | sort -u'),
      '# hp3\n',
    );
  });

  test('after the removal of one node of three, the other two have two_node', async () => {
    const plan = (await app.api.planRemoval(id, [3]))?.procedure;
    assertRunnable(plan);
    assert.ok(plan.steps.some(({ command }) => command === 'crm cluster remove -y -c hp3'));
    assert.deepEqual(plan.tolerance, { before: 1, after: 1 });
    await succeed(app.api.removeNodes(id, [3], false));
    byApp.removed = await readClusterState();
    byApp.leftBehind = await hp3.run(LEFT_BEHIND);
    assert.match(byApp.removed, /^Flags: +2Node Quorate/m);
    await assertCrmWorks([hp1, hp2]);
    assert.equal(await countAppActions(), appStarts);
    assert.deepEqual(cluster.power.fenced, []);
  });

  test('the commands of the manual give the same results', async () => {
    await hp3.run(`${CRM_JOIN} && crm corosync reload`);
    assert.equal(await readClusterState(), byApp.joined);
    await hp1.run('crm cluster remove -y -c hp3');
    assert.equal(await readClusterState(), byApp.removed);
    // crmsh 5.0 leaves a corosync.conf on hp3 that does not list it, and 5.1 deletes it. Neither makes hp3 a stopped member.
    await hp3.run(`${hp3.debian === 'testing' ? '! test -e' : 'grep -q "name: hp1"'} /etc/corosync/corosync.conf`);
    assert.equal((await app.api.planRemoval(id, [2]))?.procedure?.tool, 'crm');
    await hp3.run('rm -f /etc/corosync/corosync.conf; systemctl disable --quiet pacemaker');
    assert.equal(await hp3.run(LEFT_BEHIND), byApp.leftBehind);
  });

  test('a node that can be fenced leaves standby, and is removed without crmsh when it is dead', async () => {
    await hp1.run(`crm_resource --resource power --set-parameter pcmk_host_list --parameter-value 'hp1 hp2 hp3'
crm_attribute --type crm_config --name stonith-action --update off`);
    await succeed(app.api.join(id, [spare]));
    assert.match(await hp1.run('crm_mon -1'), /Online: \[ hp1 hp2 hp3 \]/);
    await hp3.cutPower();
    const isFenced = async (): Promise<boolean> => /OFFLINE: \[ hp3 \]/.test(await hp1.run('crm_mon -1'));
    assert.ok(await until(isFenced, 120_000, 500));
    const plan = (await app.api.planRemoval(id, [3]))?.procedure;
    assertRunnable(plan);
    assert.match(plan.checks.find((check) => check.id === 'crm')?.detail ?? '', /only a node that is online/);
    assert.match(plan.losses.join('\n'), /pcmk_host_list/);
    await succeed(app.api.removeNodes(id, [3], false));
    assert.equal(await readClusterState(), byApp.removed);
    await assertCrmWorks([hp1, hp2]);
  });

  test('a rebuilt node cannot join a second time, and Repair brings it back with its identity', async () => {
    await hp2.runOnConsole(`systemctl stop pacemaker corosync
rm -f /etc/corosync/{corosync.conf,authkey} /etc/pacemaker/authkey /var/lib/pacemaker/cib/*`);
    const hostId = app.snapshot().hosts.find(({ host }) => host.address === hp2.address)?.id ?? '';
    await app.api.reconnect(hostId);
    const repair = new RepairThroughApp(app, 'sap');
    await repair.plan(['not-a-member']);
    const { checks } = await app.api.preflightJoin(id, [hostId]);
    assert.match(checks.find(({ state }) => state === 'fail')?.detail ?? '', /still listed as a node/);
    const pid = await hp1.run('pidof corosync');
    await repair.repair(['not-a-member']);
    await hp2.run(waitFor("crm_mon -1 | grep 'Online: . hp1 hp2 ' && crm_node --cluster-id | grep -x 2", 120));
    assert.equal(await hp1.run('pidof corosync'), pid);
  });
});
