/**
 * The findings name the real cause on a pcs cluster, in the agent's own words. With `PACEMAKER_STATES_RECORD=DIRECTORY`, it also writes
 * the files of test/fixtures/pacemaker/states.
 */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, afterEach, before, describe, test } from 'node:test';
import { listFindings } from '../../../agent/core/health/checks/answers.ts';
import { withEffects, type Finding } from '../../../agent/core/health/finding.ts';
import { pickQuestions } from '../../../agent/core/read-host/observation/questions.ts';
import { until } from '../../../agent/os/wait.ts';
import { haVerdict, listSwitchedOff } from '../../../renderer/features/ha/ha-verdict.ts';
import {
  avoid,
  create,
  INSTALL_AGENT,
  run,
  runOnAll,
  runsOn,
  service,
  waitUntil,
  type PcsRig,
} from '../../fixes/pcs-rig.ts';
import { appOn } from '../app-on-host.ts';
import { whyNoHosts } from '../lab/host-lab.ts';
import { PcsCluster } from '../pcs-cluster.ts';

const FAILING_AGENTS = String.raw`cd /usr/lib/ocf/resource.d/lab
sed 's/ocf-exit-reason:broken by the test/cannot open the database/' Service > Plain
sed 's|echo .ocf-exit-reason:broken by the test. >&2|. /usr/lib/ocf/lib/heartbeat/ocf-shellfuncs; ocf_log err "the volume is still in use"; ocf_log err "tried password=hunter2"|' Service > Logging
chmod 755 Plain Logging
for action in erp-start wiki-start files-stop; do echo 1 > /run/fail-$action; done
printf '[Service]\nType=notify\nExecStart=/bin/sh -c "echo cannot bind to port 443; sleep 0.2; exit 1"\n' > /etc/systemd/system/shop.service
systemctl daemon-reload`;

/** It writes what the agents of the package fence-agents write. */
const REFUSE_LOGIN = String.raw`sed -i '/^case /i [ "$action" = "" ] || [ "$action" = metadata ] || { printf "ERROR: Unable to connect/login to fencing device\\n\\n" >\&2; exit 1; }' /usr/sbin/fence_lab`;

describe('the causes on a pcs cluster', { skip: whyNoHosts() }, () => {
  const settings = mkdtempSync(join(tmpdir(), 'ringmaster-causes-'));
  let rig: PcsRig;
  let conf: string;
  const view = () => rig.app.snapshot().clusters[0] ?? assert.fail('the app shows no cluster');

  const describeFinding = ({ fault, message, quote }: Finding): string =>
    `${fault}: ${message}${quote === undefined ? '' : ` [${quote.tool}: ${quote.text}]`}`;

  async function expectFindings(...patterns: readonly RegExp[]): Promise<string> {
    let shown = '';
    const areShown = (): boolean => {
      shown = (rig.app.snapshot().clusters[0]?.findings ?? []).flatMap(withEffects).map(describeFinding).join('\n');
      return patterns.every((pattern) => pattern.test(shown));
    };
    assert.ok(await until(areShown, 60_000, 500), shown);
    return shown;
  }

  async function record(state: string): Promise<void> {
    const directory = process.env['PACEMAKER_STATES_RECORD'];
    if (directory === undefined) return;
    const answers: Record<string, string> = {};
    for (const { command, name } of pickQuestions('cib', 'monitor', 'scheduler', 'failure-log'))
      answers[name] = (await rig.cluster.nodes[0].attempt(command)).stdout;
    writeFileSync(join(directory, `${state}.json`), `${JSON.stringify(answers, null, 1)}\n`);
  }

  before(async () => {
    const cluster = await PcsCluster.up();
    rig = { cluster, nodes: cluster.lab.hosts, app: await appOn(cluster.lab, settings) };
    conf = await run(rig, 'cat /etc/corosync/corosync.conf');
    await runOnAll(rig, INSTALL_AGENT);
  });
  afterEach(async () => {
    await runOnAll(rig, 'rm -f /run/Service-* /run/fail-*');
    await rig.cluster.restart(conf);
    await rig.cluster.waitForResources();
  });
  after(async () => {
    rig?.app.close();
    await rig?.cluster.down();
    rmSync(settings, { recursive: true, force: true });
  });

  test('HA does not wait for resources that a ticket keeps off', async () => {
    const constraints =
      '<rsc_ticket id="site" rsc="erp" ticket="east"/><rsc_order id="order" first="erp" then="wiki"/>';
    await create(rig, service('erp') + service('wiki'), constraints);
    assert.ok(
      await until(
        () => listSwitchedOff(rig.app.snapshot().clusters[0]?.health.checks ?? []).includes('wiki'),
        60_000,
        500,
      ),
    );
    const { health, id } = view();
    const verdict = haVerdict(await rig.app.api.haState(id), health.haGaps, listSwitchedOff(health.checks));
    assert.match(verdict?.text ?? '', /^HA is ready/);
    await record('ticket-revoked');
  });

  test('a failed start or stop quotes its agent', async () => {
    await runOnAll(rig, FAILING_AGENTS);
    const blocks = '<operations><op id="files-stop" name="stop" interval="0" on-fail="block"/></operations>';
    const others = `${service('wiki').replace('Service', 'Plain')}<primitive id="shop" class="systemd" type="shop"/>`;
    await create(
      rig,
      service('erp') + others + service('files', blocks).replace('Service', 'Logging'),
      avoid('files', 'hp2', 'hp3'),
    );
    await waitUntil(rig, runsOn('files'));
    await run(rig, 'crm_resource --resource files --meta --set-parameter target-role --parameter-value Stopped');
    await expectFindings(
      /^fail-count: erp .* failed\. \[Service: broken by the test\]$/m,
      /^fail-count: wiki .* \[Plain: cannot open the database\]$/m,
      /^fail-count: shop .* \[sh: cannot bind to port 443\]$/m,
      /^stop-failed: files .* \[Logging: ERROR: the volume is still in use\]$/m,
    );
    assert.doesNotMatch(JSON.stringify(rig.app.snapshot()), /hunter2/);
    await record('agents-failed');
  });

  test('the rule of a ping clone is not blamed for nodes that are offline or in standby', async () => {
    await run(
      rig,
      `pcs resource create gw ocf:pacemaker:ping host_list=127.0.0.1 dampen=1s attempts=1 op monitor interval=5s clone --wait; sleep 3
pcs constraint location service rule score=-INFINITY pingd lt 1 or not_defined pingd; crm_standby --node hp2 --update on`,
    );
    await rig.cluster.nodes[2].runOnConsole('systemctl stop pacemaker corosync');
    // With hp3 offline, a failover ends at the quorum, before any rule matters.
    const describeFailover = (): string => listFindings(view().health.checks, 'no').map(describeFinding).join('\n');
    const lacksQuorum = (): boolean =>
      /^no-node-left: address, app and db cannot fail over\./m.test(describeFailover());
    assert.ok(await until(lacksQuorum, 60_000, 500), describeFailover());
    const atRisk = describeFailover();
    await record('ping-rule');
    await run(rig, 'crm_standby --node hp1 --update on; crm_resource --wait');
    const down = await expectFindings(
      /^no-eligible-node: address, app and db are not running: hp1 and hp2 are in standby, and hp3 is offline\.$/m,
    );
    assert.doesNotMatch(atRisk + down, /\bgw\b|the rule/);
    await record('ping-rule-all-stopped');
  });

  test('a remote node is lost for as long as Pacemaker tries to reconnect', async () => {
    const key = await run(rig, 'base64 /etc/pacemaker/authkey');
    // Debian's package of Pacemaker Remote replaces Pacemaker on hp4.
    await rig.cluster.qnetd.runOnConsole(`set -e
apt-get -qq update; DEBIAN_FRONTEND=noninteractive apt-get -qqy --no-install-recommends install pacemaker-remote
echo '${key}' | base64 -d | install -D -m 640 -g haclient /dev/stdin /etc/pacemaker/authkey
${INSTALL_AGENT}
systemctl restart pacemaker_remote`);
    await run(rig, `crm_resource --resource power --set-parameter pcmk_host_list --parameter-value 'hp1 hp2 hp3 hp4'`);
    await run(rig, 'crm_attribute --name stonith-enabled --update false');
    const monitor = '<operations><op id="hp4-monitor" name="monitor" interval="5s" timeout="10s"/></operations>';
    const connection = `<primitive id="hp4" class="ocf" provider="pacemaker" type="remote">${monitor}</primitive>`;
    const prefers = '<rsc_location id="worker-hp4" rsc="worker" node="hp4" score="INFINITY"/>';
    await create(rig, connection + service('worker'), prefers + avoid('service', 'hp4') + avoid('db-clone', 'hp4'));
    await waitUntil(rig, `${runsOn('worker', 'hp4')} && crm_resource --wait --timeout 10s`);
    const killRemote = () =>
      rig.cluster.qnetd.runOnConsole(
        'systemctl mask --runtime pacemaker_remote; systemctl kill --signal=KILL pacemaker_remote',
      );
    await killRemote();
    const lost = [/^remote-node-lost: The remote node hp4 is offline: .* is trying again\./m, /worker may be down/];
    assert.doesNotMatch(await expectFindings(...lost), /finds no node/);
    await record('remote-node-lost');
    await waitUntil(rig, `crm_mon -1 --output-as=xml | grep -q 'op_key="hp4_start_0"'`);
    await expectFindings(...lost, /The start of hp4 on \S+ failed/);
    await record('remote-node-retried');

    // With fencing, Pacemaker reconnects only after it, and the resource is then known to be stopped.
    await rig.cluster.qnetd.runOnConsole(
      'systemctl unmask --runtime pacemaker_remote; systemctl restart pacemaker_remote',
    );
    await run(rig, 'crm_resource --cleanup; crm_attribute --name stonith-enabled --update true');
    await waitUntil(rig, `${runsOn('worker', 'hp4')} && crm_resource --wait --timeout 10s`);
    await killRemote();
    await waitUntil(rig, `crm_mon -1 | grep -q 'Failed Fencing'`);
    await run(rig, 'stonith_admin --confirm hp4');
    await waitUntil(rig, `crm_mon -1 --output-as=xml | grep -q '<resource id="hp4" .* role="Starting"'`);
    await record('remote-node-fenced');
    assert.doesNotMatch(await expectFindings(/^remote-node-lost: .* is trying again\./m), /finds no node/);
  });

  test('a dead fence device is quoted, and a dead node is confirmed once', async () => {
    await run(rig, 'pcs constraint location service prefers hp3=100; crm_resource --wait');
    await runOnAll(rig, `cp /usr/sbin/fence_lab /root/fence_lab\n${REFUSE_LOGIN}`);
    await run(rig, 'pcs stonith disable power --wait; pcs stonith enable power');
    const quoted = (fault: string) =>
      new RegExp(String.raw`^${fault}: .* \[fence_lab: ERROR: Unable to connect/login to fencing device\]$`, 'm');
    await expectFindings(quoted('fence-device-failed'));
    await rig.cluster.nodes[2].cutPower();
    await expectFindings(quoted('fence-device-failed'), quoted('fencing-failed'));
    await record('fence-device-dead');
    await rig.app.api.checkUp(view().id);
    const { confirmations, steps } = await rig.app.api.planRepair(view().id, {});
    assert.equal(confirmations.length, 1, JSON.stringify(confirmations));
    assert.equal(steps.filter(({ command }) => command.includes('stonith confirm')).length, 1);
    await rig.cluster.nodes[2].start();
    await runOnAll(rig, 'cp /root/fence_lab /usr/sbin/fence_lab');
  });
});
