/**
 * Tests high availability on Debian hosts with systemd: everything is installed on demand, a service moves when its host fails,
 * and a virtual machine on a local disk stops and starts with its host.
 */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { until } from '../../../agent/os/wait.ts';
import { explainDown, findWorkloadFaults } from '../../../agent/core/health/presenter/workload-faults.ts';
import type { HaState } from '../../../agent/core/pacemaker/ha-state.ts';
import { diskOf, readPulse, vmScript } from '../../../electron/lab/guests/tiny-guests.ts';
import { INTERRUPTED_RENAME, TWO_NODES } from '../../fixes/proofs/agent-ha.ts';
import { askDoctor, provePrinted } from '../../fixes/prove-printed.ts';
import { appOn, installAgentOn } from '../app-on-host.ts';
import { HostLab, whyNoHosts } from '../lab/host-lab.ts';
import type { Host } from '../lab/host.ts';

/**
 * A fence agent that resets a host through SSH. A host that does not answer counts as off, because this test only ever cuts the
 * power.
 */
const AGENT = `#!/bin/sh
action=reboot plug=
while IFS== read -r name value; do
  case $name in action) action=$value ;; plug) plug=$value ;; esac
done
case $action in
  metadata) cat << 'END'
<?xml version="1.0" ?>
<resource-agent name="fence_test" shortdesc="Hosts of a test"><longdesc>Resets a host.</longdesc>
<parameters><parameter name="plug" unique="0" required="1"><content type="string"/><shortdesc lang="en">Host</shortdesc></parameter></parameters>
<actions><action name="on"/><action name="off"/><action name="reboot"/><action name="status"/><action name="monitor"/><action name="metadata"/></actions>
</resource-agent>
END
    ;;
  status) ping -c 1 -W 2 "$plug" > /dev/null || exit 2 ;;
  off | reboot)
    echo "$plug" >> /var/log/resets
    ! ping -c 1 -W 2 "$plug" > /dev/null || ssh -o BatchMode=yes "$plug" systemctl --force --force reboot ;;
esac
`;

const TICKER = `[Service]
ExecStart=/bin/sleep infinity
[Install]
WantedBy=multi-user.target
`;

describe('services and guests that HA manages on hosts with systemd', { skip: whyNoHosts() }, () => {
  let lab: HostLab;
  let hosts: readonly [Host, Host, Host];
  const state = async (host: Host): Promise<HaState | null> => {
    const { code, stdout } = await host.attempt('pvecm ha status --json');
    return code === 0 ? (JSON.parse(stdout) as HaState) : null;
  };
  const placeOf = async (host: Host, name: string): Promise<string | null> => {
    const found = (await state(host))?.resources.find((one) => one.name === name);
    return found?.state === 'running' ? (found.nodes[0] ?? null) : null;
  };
  const isWhole = async (): Promise<boolean> =>
    (await state(hosts[0]))?.nodes.filter((node) => node.state === 'online').length === 3;
  const put = (host: Host, file: string, text: string, mode: string): Promise<string> =>
    host.run(`base64 -d > ${file} << 'END' && chmod ${mode} ${file}\n${Buffer.from(text).toString('base64')}\nEND`);

  before(async () => {
    lab = await HostLab.up(3);
    const [hp1, hp2, hp3] = lab.hosts;
    assert.ok(hp1 && hp2 && hp3);
    hosts = [hp1, hp2, hp3];
    await installAgentOn(lab);
    await hp1.run('pvecm create lab');
    for (const host of [hp2, hp3]) {
      await lab.allowLogin(host, hp1);
      await host.run(`pvecm add ${hp1.address}`);
    }
    for (const host of hosts) {
      await put(host, '/usr/sbin/fence_test', AGENT, '755');
      await put(host, '/etc/systemd/system/ticker.service', TICKER, '644');
      await host.run('systemctl daemon-reload && systemctl enable --now ticker');
    }
  });
  after(() => lab?.down());

  test('one command installs what is missing and has HA run a service on one host', async () => {
    const processes = (): Promise<string[]> =>
      Promise.all(hosts.map((host) => host.run('systemctl show --property=MainPID --value ticker')));
    const before = await processes();
    const { code, stderr, stdout } = await hosts[0].attempt('pvecm ha add service:ticker --fence fence_test');
    assert.equal(code, 0, stdout + stderr);
    assert.match(stderr, /installed the packages? pacemaker/);
    const running = (await processes()).filter((pid) => pid !== '0\n');
    assert.equal(running.length, 1, 'it runs once');
    assert.ok(before.includes(running[0] ?? ''), 'it was not interrupted there');
    for (const host of hosts) assert.equal((await host.attempt('systemctl is-enabled ticker')).stdout, 'disabled\n');
  });

  test("may-stop follows Pacemaker's own simulation", async () => {
    const [hp1] = hosts;
    assert.ok(await until(async () => (await placeOf(hp1, 'service:ticker')) !== null, 60_000, 500));
    const place = (await placeOf(hp1, 'service:ticker')) ?? '';
    const { stdout } = await hp1.attempt(`pvecm may-stop ${place}`);
    assert.match(stdout, /^Yes[^]*Pacemaker moves .*service-ticker/);
  });

  test('the app shows the DC, the fence devices and the service, and its status follows Pacemaker', async (t) => {
    const settings = mkdtempSync(join(tmpdir(), 'ringmaster-app-'));
    const app = await appOn(lab, settings);
    t.after(() => {
      app.close();
      rmSync(settings, { recursive: true });
    });
    const cluster = () => app.snapshot().clusters[0];
    const describeCards = (): string[] =>
      (cluster()?.topology.nodes ?? []).map(({ fencing, resources, role }) =>
        [fencing?.text, role ?? [], resources.map(({ id }) => id)].flat().join(' '),
      );
    const dc = (await hosts[0].run('crmadmin --dc_lookup --quiet')).trim();
    const place = await placeOf(hosts[0], 'service:ticker');
    const cards = hosts.map(({ name }) =>
      [`fence-${name}`, name === dc ? 'DC' : [], name === place ? 'service-ticker' : []].flat().join(' '),
    );
    await until(() => describeCards().join() === cards.join(), 60_000, 250);
    assert.deepEqual(describeCards(), cards);

    const id = cluster()?.id ?? '';
    const isCurrent = async (): Promise<boolean> => (await app.api.checkUp(id)) && cluster()?.checkup.isOld === false;
    assert.ok(await until(isCurrent, 60_000, 500));
    await hosts[0].run('crm_attribute --name maintenance-mode --update true');
    await until(() => cluster()?.topology.pause !== null, 30_000, 250);
    const seen = [cluster()?.topology.pause, cluster()?.checkup.isOld];
    const { findings } = await app.api.checkUp(id);
    await hosts[0].run('crm_attribute --name maintenance-mode --delete');
    assert.deepEqual(seen, ['Maintenance mode', true]);
    assert.deepEqual(
      findings.flatMap((found) => (/^(ha-|no-fencing)/.test(found.id) ? found.id : [])),
      ['ha-paused'],
    );
  });

  test('doctor reports a unit that is enabled at boot, or missing on the other nodes', async () => {
    const [hp1] = hosts;
    const place = await placeOf(hp1, 'service:ticker');
    const others = hosts.filter(({ name }) => name !== place);
    const onOthers = (script: string) => Promise.all(others.map((host) => host.run(script)));
    const askAfter = async (script: string): Promise<string> => {
      await onOthers(`${script} && systemctl daemon-reload`);
      return (await hp1.attempt('pvecm doctor')).stdout.replaceAll(/\s+/g, ' ');
    };
    const enabled = await askAfter('systemctl enable ticker');
    const missing = await askAfter('systemctl disable ticker && mv /etc/systemd/system/ticker.service /root');
    const sound = await askAfter('mv /root/ticker.service /etc/systemd/system');
    assert.match(enabled, /ticker\.service is enabled at boot on hp\d and hp\d/);
    assert.match(missing, /hp\d does not have the service ticker\.service/);
    assert.doesNotMatch(sound, /ticker\.service/);
  });

  test('it moves when its host reboots, and when that loses its power', async () => {
    const place = await placeOf(hosts[0], 'service:ticker');
    const host = hosts.find(({ name }) => name === place) ?? assert.fail('it does not run');
    await host.reboot();
    assert.ok(await until(isWhole, 90_000, 500), 'the host has not returned');
    const next = await placeOf(hosts[0], 'service:ticker');
    assert.ok(next !== null && next !== place, `it runs on ${next}`);
    for (const one of hosts) assert.equal((await one.attempt('cat /var/log/resets')).stdout, '', 'nobody was fenced');
    const failing = hosts.find(({ name }) => name === next) ?? assert.fail(next);
    const other = hosts.find((one) => one !== failing) ?? assert.fail();
    await failing.cutPower();
    const moved = async (): Promise<boolean> => ![null, next].includes(await placeOf(other, 'service:ticker'));
    assert.ok(await until(moved, 60_000, 500), 'it does not run elsewhere');
    await failing.start();
    assert.ok(await until(isWhole, 90_000, 500), 'the host has not returned');
  });

  test('a virtual machine on a local disk stops in order and starts again with its host', async () => {
    const [hp1] = hosts;
    await hp1.run('qm create 200 --memory 16');
    await hp1.run(`echo 'cgroup_controllers = []' >> /etc/libvirt/qemu.conf && systemctl restart libvirtd`);
    await hp1.run(vmScript('hp1', 100, ['onboot: 1', 'startup: down=20']));
    await hp1.run('pvecm ha add 100');
    await hp1.reboot();
    assert.ok(await until(async () => (await placeOf(hp1, 'vm:100')) === 'hp1', 120_000, 500), 'it does not run');
    const { stdout } = await hp1.attempt(`dd if=${diskOf(100)} bs=512 skip=1 count=1 status=none | head -c 27`);
    assert.equal(readPulse(stdout)?.boots, 2);
    const log = await hp1.run('cat /var/log/ringmaster/events.jsonl');
    assert.match(log, /VM 100 was stopped/);
    for (const host of hosts) assert.doesNotMatch((await host.attempt('cat /var/log/resets')).stdout, /hp1\n[^]*hp1/);
  });

  test('while HA is paused, a reboot still shuts the machine down, and the status says that it stays stopped', async (t) => {
    const [hp1] = hosts;
    const settings = mkdtempSync(join(tmpdir(), 'ringmaster-app-'));
    const app = await appOn(lab, settings);
    t.after(() => {
      app.close();
      rmSync(settings, { recursive: true });
    });
    const describeStopped = (): string => {
      const [cluster] = app.snapshot().clusters;
      return JSON.stringify(cluster && [explainDown(cluster, findWorkloadFaults(cluster).down), cluster.topology.off]);
    };
    await hp1.run('pvecm ha prefer service:ticker hp1');
    assert.ok(await until(async () => (await placeOf(hp1, 'service:ticker')) === 'hp1', 60_000, 500));
    const countStops = async (): Promise<number> =>
      Number(await hp1.run('grep -c "VM 100 was stopped" /var/log/ringmaster/events.jsonl'));
    const stops = await countStops();
    await hp1.run('pvecm ha pause');
    assert.match((await hp1.attempt('pvecm may-stop hp1')).stdout, /^Yes, but 1 guest stops/);
    // Without the default dependencies, the listener lasts until the end of the shutdown.
    await hp1.run(`systemd-run --quiet --property=DefaultDependencies=no \\
      sh -c 'exec virsh event --loop --event lifecycle > /root/lifecycle'; sleep 2`);
    await hp1.reboot();
    assert.equal(await countStops(), stops + 1);
    assert.match(await hp1.run('cat /root/lifecycle'), /Shutdown Finished after guest request/);
    let status = '';
    const isNamed = async (): Promise<boolean> =>
      /vm:100.* not running\. Pacemaker does not start/.test((status = (await hp1.attempt('pvecm doctor')).stdout));
    assert.ok(await until(isNamed, 90_000, 1000), status);
    const reason = 'Pacemaker does not start or promote resources in maintenance mode.';
    const expected = JSON.stringify([[{ ids: ['service-ticker', 'vm:100'], reason }], []]);
    await until(() => describeStopped() === expected, 60_000, 500);
    assert.equal(describeStopped(), expected);
    await hp1.run('pvecm ha resume');
    assert.ok(await until(async () => (await placeOf(hp1, 'vm:100')) === 'hp1', 120_000, 500), 'it does not run');
  });

  for (const proof of [INTERRUPTED_RENAME, TWO_NODES])
    test(`the fix works: ${proof.faults.join(', ')}`, () => provePrinted({ lab, nodes: hosts }, askDoctor, [proof]));
});
