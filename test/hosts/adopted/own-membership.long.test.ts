/** Joins and removals on a real Pacemaker cluster that has neither pcs nor crmsh. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { until } from '../../../agent/os/wait.ts';
import type { OperationView, ProcedurePlan } from '../../../electron/host/api.ts';
import type { HostApp } from '../../../electron/host/app.ts';
import { formatHold } from '../../../electron/host/drivers/pacemaker/membership/standby-steps.ts';
import { NODE_SHELL, TIMER_FILES, TIMER_SERVICE_SHELL } from '../../../electron/host/node-scripts/scripts.ts';
import { appOn } from '../app-on-host.ts';
import { HostLab, whyNoHosts } from '../lab/host-lab.ts';
import type { Host } from '../lab/host.ts';
import { findsPacemaker, PACEMAKER_AT_REST, PACEMAKER_PACKAGES } from '../pacemaker-hosts.ts';
import { PowerSwitch } from '../power-switch.ts';

const CIB = '/var/lib/pacemaker/cib/cib.xml';
const CONF = '/etc/corosync/corosync.conf';

/** Link 0 has host names, as pcs writes them. */
const conf = (quorum: string): string => `totem {
  version: 2
  cluster_name: web
}
nodelist {
${[1, 2].map((id) => `  node {\n    name: hp${id}\n    nodeid: ${id}\n    ring0_addr: hp${id}\n    ring1_addr: 10.10.10.${id}\n  }`).join('\n')}
}
quorum {
  provider: corosync_votequorum
  ${quorum}
}
`;

/** A clean stop of Debian's example cluster would wait 20 s for its DC. */
const KILL = `systemctl stop --no-block pacemaker corosync; systemctl kill --signal=KILL pacemaker corosync 2>/dev/null
systemctl stop pacemaker corosync; systemctl reset-failed; rm -rf /dev/shm/qb-*`;

const writeCib = (resources: string): string => `set -e
rm -f /var/lib/pacemaker/cib/*
cibadmin --empty > ${CIB}
export CIB_file=${CIB}
crm_attribute --type crm_config --name dc-deadtime --update 2s
cibadmin --replace --scope resources --xml-text '<resources>${resources}</resources>'
chown hacluster:haclient ${CIB}`;

const dummy = (id: string): string => `<primitive id="${id}" class="ocf" provider="pacemaker" type="Dummy"/>`;
const RESOURCES = `<primitive id="power" class="stonith" type="fence_lab"><instance_attributes id="power-options">
<nvpair id="power-hosts" name="pcmk_host_list" value="hp1 hp2"/></instance_attributes></primitive>
${dummy('web')}<clone id="everywhere">${dummy('ping')}</clone>`;

const CLOSE_PORT = `nft 'add table inet closed; add chain inet closed input { type filter hook input priority 0; }; add rule inet closed input udp dport { 5405, 5406 } drop'`;

describe('a Pacemaker cluster without pcs and crmsh', { skip: whyNoHosts(), timeout: 900_000 }, () => {
  const settings = mkdtempSync(join(tmpdir(), 'ringmaster-membership-'));
  let lab: HostLab;
  let power: PowerSwitch;
  let app: HostApp;
  let hp1: Host, hp2: Host, hp3: Host, hp4: Host;
  let id = '';

  const onMembers = (script: string): Promise<string[]> => Promise.all([hp1, hp2].map((host) => host.run(script)));
  const idOf = ({ name }: Host): string => app.snapshot().hosts.find(({ host }) => host.name === name)?.id ?? '';
  const waitFor = async (host: Host, script: string): Promise<void> =>
    assert.ok(await until(async () => (await host.attempt(script)).code === 0, 120_000, 500), script);
  const planJoin = async (...hosts: Host[]): Promise<ProcedurePlan> =>
    (await app.api.preflightJoin(id, hosts.map(idOf))).procedure ?? assert.fail('no plan');
  const failuresOf = ({ checks }: ProcedurePlan): string =>
    checks.flatMap(({ detail, state }) => (state === 'fail' ? detail : [])).join('\n');
  const finish = async (started: Promise<{ operation: string }>): Promise<OperationView> => {
    const { operation } = await started;
    const find = (): OperationView => app.snapshot().operations.find((view) => view.id === operation) ?? assert.fail();
    assert.ok(await until(() => find().state !== 'running', 400_000, 200), JSON.stringify(find().steps));
    return find();
  };
  /** Dummy creates its state file when it starts, so a restart or a move changes this. */
  const readStarts = (): Promise<string[]> => onMembers('stat -c "%n %y" /run/Dummy-*.state');
  const startMembers = async (units: string): Promise<void> => {
    await onMembers(`systemctl start ${units}`);
    await waitFor(hp1, 'corosync-quorumtool -s | grep -q "^Nodes: *2"');
    await onMembers('systemctl start pacemaker');
    await waitFor(
      hp1,
      'crm_resource --locate --resource web 2>&1 | grep -q "running on" && test -e /run/Dummy-ping*.state',
    );
    await hp1.run(PACEMAKER_AT_REST);
  };

  before(async () => {
    lab = await HostLab.up(4, PACEMAKER_PACKAGES);
    const [first, second, third, fourth] = lab.hosts;
    assert.ok(first && second && third && fourth);
    [hp1, hp2, hp3, hp4] = [first, second, third, fourth];
    power = await PowerSwitch.install([hp1, hp2, hp3]);
    await Promise.all(lab.hosts.map((host) => host.run(KILL)));
    await onMembers(`systemctl disable --quiet pacemaker corosync
echo '${conf('two_node: 1')}' > ${CONF}
install -d -m 750 -g haclient /etc/pacemaker; echo remote-key > /etc/pacemaker/authkey
${writeCib(RESOURCES)}`);
    await hp3.run(
      `${writeCib(dummy('old'))}\nsed -i 's/admin_epoch="0"/admin_epoch="9"/' ${CIB}; grep -q 'admin_epoch="9"' ${CIB}`,
    );
    await startMembers('corosync');
    app = await appOn(lab, settings);
    id = await findsPacemaker(app);
    assert.ok(await until(() => app.snapshot().hosts.every(({ adopted }) => adopted), 60_000, 200));
  });
  after(async () => {
    app?.close();
    await power?.close();
    await lab?.down();
    rmSync(settings, { recursive: true, force: true });
  });

  test('the plan refuses a closed UDP port, and two hosts at once, which would cost quorum', async () => {
    await hp3.run(CLOSE_PORT);
    const closed = await planJoin(hp3).finally(() => hp3.run('nft delete table inet closed'));
    assert.match(failuresOf(closed), /5405/);
    assert.match(
      failuresOf(await planJoin(hp3, hp4)),
      /^The cluster will lose quorum .*Join the hosts one at a time\.$/,
    );
  });

  for (const [when, unit, command, reason] of [
    ['its port closes after the preflight', 'corosync', CLOSE_PORT, /does not see hp3/],
    ['Pacemaker does not start there', 'pacemaker', 'false', /pacemaker did not start/],
  ] as const)
    test(`a join that fails because ${when} disturbs nothing`, async () => {
      const own = `cat ${CONF} ${CIB}; systemctl is-enabled corosync pacemaker; ls /etc/pacemaker/authkey; pidof corosync pacemakerd; :`;
      const read = () =>
        Promise.all([readStarts(), onMembers(`cat ${CONF}; pidof corosync pacemakerd`), hp3.run(`{ ${own}; } 2>&1`)]);
      const earlier = await read();
      const dropIn = `/run/systemd/system/${unit}.service.d`;
      await hp3.run(`cat > /root/fault <<'END'\n${command}\nEND
mkdir -p ${dropIn}; printf '[Service]\\nRestart=no\\nExecStartPre=/bin/sh /root/fault\\n' > ${dropIn}/fault.conf; systemctl daemon-reload`);
      const { error, state } = await finish(app.api.join(id, [idOf(hp3)]));
      await hp3.run(`rm -r ${dropIn}; systemctl daemon-reload; nft flush ruleset`);
      assert.equal(state, 'failed');
      assert.match(error ?? '', reason);
      assert.doesNotMatch(error ?? '', /rollback step/);
      assert.match(error ?? '', /The cluster is as healthy as before\.$/);
      await hp1.run(PACEMAKER_AT_REST);
      assert.deepEqual(await read(), earlier);
      assert.doesNotMatch(await hp1.run('cibadmin --query'), /uname="hp3"|ringmaster-join/);
      assert.match(await hp1.run('corosync-quorumtool -s'), /Expected votes: +2[^]*2Node Quorate/);
      assert.deepEqual(power.fenced, []);
    });

  test('a host with a newer CIB joins without it, and stays in standby because it cannot be fenced', async () => {
    const earlier = await readStarts();
    const plan = await planJoin(hp3);
    assert.deepEqual([plan.tool, plan.tolerance], [null, { before: 1, after: 1 }]);
    assert.match(plan.losses.join(' '), /The old CIB of hp3, which has resources, is removed/);
    const { error, result } = await finish(app.api.join(id, [idOf(hp3)]));
    assert.equal(error, null);
    const [, unstandby = ''] =
      /hp3 stays in standby.* of power, .*\. Then run: (.*)$/.exec(result) ?? assert.fail(result);
    await hp1.run(PACEMAKER_AT_REST);
    assert.deepEqual(await readStarts(), earlier);
    assert.match(await hp3.run('crm_mon -1'), /Node hp3: standby/);
    assert.doesNotMatch(
      await hp3.run('cibadmin --query'),
      /id="old"|ringmaster-join|on_node="hp3"[^>]*operation="start"/,
    );
    assert.equal(await hp3.run('find /run -maxdepth 1 -name "Dummy-*"; cat /etc/pacemaker/authkey'), 'remote-key\n');
    assert.equal((await hp3.attempt('systemctl is-enabled corosync pacemaker')).stdout, 'disabled\ndisabled\n');
    const text = await hp1.run(`cat ${CONF}`);
    assert.match(text, /ring0_addr: hp3\s+ring1_addr: 10\.10\.10\.3/);
    assert.doesNotMatch(text, /two_node/);
    await hp1.run(
      `crm_resource --resource power --set-parameter pcmk_host_list --parameter-value 'hp1 hp2 hp3'\n${unstandby}`,
    );
    await waitFor(hp3, 'test -e /run/Dummy-ping*.state');
  });

  test('the hold keeps resources and probes off a node that gets another id than planned', async () => {
    const simulate = (hold: string): Promise<string> =>
      hp1.run(`set -e
cibadmin --query > /root/copy.xml
export CIB_file=/root/copy.xml
${hold}
cibadmin --delete --scope nodes --xml-text '<node uname="hp9"/>'
cibadmin --delete --scope status --xml-text '<node_state uname="hp9"/>'
cibadmin --create --scope nodes --xml-text '<node id="8" uname="hp9"/>'
cibadmin --create --scope status --xml-text '<node_state id="8" uname="hp9" in_ccm="true" crmd="online" join="member" expected="member"/>'
crm_simulate --xml-file $CIB_file --simulate`);
    assert.match(await simulate(''), /Resource action: .* on hp9/);
    assert.doesNotMatch(await simulate(formatHold('hp9', 9)), /Resource action: .* on hp9/);
  });

  test('a rollback timer starts while that of the previous change is still exiting', async () => {
    const output = await hp4.run(`${NODE_SHELL}${TIMER_SERVICE_SHELL}
for round in 1 2; do
  leave_no_trace
  mkdir $timer_dir
  cat > $timer_dir/unit <<'END'\n${TIMER_FILES['unit']}END
  echo '[ "$2" = boot ] || { touch /run/timer-'$round'; exec sleep 60; }' > $timer_dir/rollback-timer.sh
  start_rollback_timer && timeout 30 sh -c "until [ -e /run/timer-$round ]; do sleep 0.1; done" && echo "started $round"
done
systemctl stop ringmaster-trial; leave_no_trace`);
    assert.equal(output, 'started 1\nstarted 2\n');
  });

  test('a removal names what mentions the node, asks before it stops a resource for good, and can be rolled back', async () => {
    await hp1.run(`set -e
cibadmin --create --scope resources --xml-text '${dummy('dongle')}'
cibadmin --modify --allow-create --scope constraints --xml-text '<rsc_location id="only-hp3" rsc="dongle"><rule id="not-hp3" score="-INFINITY"><expression id="is-hp3" attribute="#uname" operation="ne" value="hp3"/></rule></rsc_location>'
${PACEMAKER_AT_REST}`);
    const plan = (await app.api.planRemoval(id, [3]))?.procedure ?? assert.fail('no plan');
    assert.equal(failuresOf(plan), '');
    assert.match(plan.losses.join('\n'), /Rules that refer to hp3 .*: not-hp3\.\nFence devices .*: power\./);
    assert.match((await finish(app.api.removeNodes(id, [3], false))).error ?? '', /^Confirm this first: Stop dongle,/);
    assert.match((await app.api.planRemoval(id, [3]))?.sentences.join() ?? '', /two_node: 1 will be set/);
    const answers = { confirmed: plan.confirmations.map((confirmation) => confirmation.id), passwords: {} };
    const blocked = '/var/lib/ringmaster-trial';
    await hp2.run(
      `rm -rf ${blocked}; mkdir ${blocked}; echo {} > ${blocked}/meta.json; sleep 300 >/dev/null 2>&1 & echo $! > /run/ringmaster-trial.pid`,
    );
    const failed = await finish(app.api.removeNodes(id, [3], false, answers));
    await hp2.run(`kill $(cat /run/ringmaster-trial.pid); rm -r ${blocked} /run/ringmaster-trial.pid`);
    assert.match(
      failed.error ?? '',
      /another change is waiting for confirmation.*The cluster is as healthy as before\.$/,
    );
    assert.equal((await hp3.attempt('systemctl is-enabled corosync pacemaker')).stdout, 'disabled\ndisabled\n');
    await hp1.run(PACEMAKER_AT_REST);
    assert.equal((await finish(app.api.removeNodes(id, [3], false, answers))).error, null);
    assert.doesNotMatch(await hp1.run('cibadmin --query --scope nodes'), /hp3/);
    assert.equal(await hp3.run(`find /var/lib/pacemaker/cib /etc/corosync /etc/pacemaker -type f`), '');
    assert.match(
      await hp3.run(
        `tar -xzOf "$(ls /var/lib/ringmaster-backups/*-before-removal.tar.gz | tail -n 1)" ${CIB.slice(1)}`,
      ),
      /id="web"/,
    );
  });

  test('the last node keeps the resources when one of the remaining two dies', async () => {
    await hp1.run(`crm_resource --resource web --move --node hp2 >/dev/null 2>&1; ${PACEMAKER_AT_REST}`);
    await hp2.run('test -e /run/Dummy-web.state');
    await hp2.cutPower();
    await waitFor(hp1, 'test -e /run/Dummy-web.state');
    assert.deepEqual(power.fenced, ['hp2']);
  });

  test('with a QDevice, a new node gets the client and the certificates, and runs resources once it can be fenced', async () => {
    await power.waitForBoots();
    const install = (name: string): string =>
      `apt-get -qq update && DEBIAN_FRONTEND=noninteractive apt-get -qq install --no-install-recommends ${name}`;
    await Promise.all([
      onMembers(`${KILL}; ${install('corosync-qdevice')}`),
      hp3.run('apt-get -qq update'),
      hp4.run(install('corosync-qnetd')),
    ]);
    for (const host of [hp1, hp2, hp4]) await lab.allowLogin(hp1, host);
    await hp1.run(`corosync-qdevice-net-certutil -Q -n web hp4 hp1 hp2`);
    const device =
      'device {\n    model: net\n    votes: 1\n    net {\n      host: hp4\n      tls: required\n      algorithm: ffsplit\n    }\n  }';
    await onMembers(`${KILL}; echo '${conf(device)}' > ${CONF}`);
    await startMembers('corosync corosync-qdevice');
    await waitFor(hp1, 'corosync-quorumtool -s | grep -q "Total votes: *3"');
    const { confirmations } = await planJoin(hp3);
    assert.deepEqual(
      confirmations.map(({ text }) => text),
      ['Install corosync-qdevice on hp3'],
    );
    const answers = { confirmed: confirmations.map((confirmation) => confirmation.id), passwords: {} };
    const { error, result } = await finish(app.api.join(id, [idOf(hp3)], answers));
    assert.deepEqual([error, result], [null, 'hp3 has joined web.']);
    assert.match(
      await hp4.run('corosync-qnetd-tool -l -v'),
      /Node ID 3:[^]*TLS active:\s+Yes \(client certificate verified\)/,
    );
    await waitFor(hp3, 'test -e /run/Dummy-dongle.state');
  });
});
