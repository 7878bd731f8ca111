/** Holds the plan of a rolling reboot against what Debian's Pacemaker then does, with a promotable clone and machines in libvirt. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { planText } from '../../../agent/core/rolling/words.ts';
import type { HostApp } from '../../../electron/host/app.ts';
import { untilRunIn } from '../../node/rolling/run-in-app.ts';
import { REQUEST } from '../../sim/rolling/runs.ts';
import { appOn } from '../app-on-host.ts';
import { whyNoHosts, type HostLab } from '../lab/host-lab.ts';
import type { Host } from '../lab/host.ts';
import { findsPacemaker, PACEMAKER_AT_REST, pacemakerHosts } from '../pacemaker-hosts.ts';

const LIBVIRT = ['resource-agents', 'libvirt-daemon-system', 'libvirt-clients', 'qemu-system-x86', 'libxml2-utils'];

/** A container has no cgroups or labels to give, and these machines have no system that would shut down. The agent finds the name only on a line of its own. */
const MACHINES = `set -e
printf '%s\\n' 'cgroup_controllers = []' 'namespaces = []' 'security_driver = "none"' 'remember_owner = 0' >> /etc/libvirt/qemu.conf
systemctl restart libvirtd
# Real machines take a while to start.
sed -i '2i [ "$1" != start ] || sleep 3' /usr/lib/ocf/resource.d/heartbeat/VirtualDomain
head -c 65536 /dev/zero > /srv/disc.iso
for name in vm1 vm2; do
  echo "<domain type='qemu'>
  <name>$name</name>
  <memory unit='MiB'>16</memory><os><type arch='x86_64'>hvm</type></os><devices>
  <disk type='file' device='cdrom'><source file='/srv/disc.iso'/><target dev='hdc'/></disk></devices></domain>" > /srv/$name.xml
done`;

let ids = 0;
const pairs = (set: string, values: Readonly<Record<string, string | number>>): string =>
  `<${set} id="n${ids++}">${Object.entries(values)
    .map(([name, value]) => `<nvpair id="n${ids++}" name="${name}" value="${value}"/>`)
    .join('')}</${set}>`;
const machine = (id: string, inside = ''): string =>
  `<primitive id="${id}" class="ocf" provider="heartbeat" type="VirtualDomain">
  ${pairs('instance_attributes', { config: `/srv/${id}.xml`, force_stop: 1, autoset_utilization_cpu: 'false', autoset_utilization_host_memory: 'false', autoset_utilization_hv_memory: 'false' })}
  <operations>${['start', 'stop'].map((name) => `<op id="n${ids++}" name="${name}" interval="0" timeout="90s"/>`).join('')}</operations>${inside}</primitive>`;
const clone = (id: string, type: string, meta: Readonly<Record<string, string>> = {}): string =>
  `<clone id="${id}-clone">${pairs('meta_attributes', meta)}<primitive id="${id}" class="ocf" provider="pacemaker" type="${type}"/></clone>`;
const location = (id: string, node: string, score: string, role = ''): string =>
  `<rsc_location id="n${ids++}" rsc="${id}" node="${node}" score="${score}"${role && ` role="${role}"`}/>`;
const order = (first: string, then: string): string => `<rsc_order id="n${ids++}" first="${first}" then="${then}"/>`;

describe('the plan under Pacemaker, and what Pacemaker then does', { skip: whyNoHosts() }, () => {
  const settings = mkdtempSync(join(tmpdir(), 'ringmaster-app-'));
  const request = { ...REQUEST, nodes: ['hp1'], patienceS: 180 };
  let lab: HostLab;
  let app: HostApp;
  let hp1: Host, hp2: Host;
  let id = '';

  const SETTLE = `sleep 1; ${PACEMAKER_AT_REST}`;
  async function configure(resources: string, constraints: string): Promise<void> {
    const stopAll = (value: boolean): string =>
      `crm_attribute --type crm_config --name stop-all-resources --update ${value}; ${SETTLE}`;
    await hp2.run(`set -e; ${stopAll(true)}
      cibadmin --replace --scope constraints --xml-text '<constraints/>'
      cibadmin --replace --scope resources --xml-text '<resources>${resources}</resources>'
      cibadmin --replace --scope constraints --xml-text '<constraints>${constraints}</constraints>'; ${stopAll(false)}`);
  }
  /** The operations that the controller of a node has carried out, from a line of its log on. */
  async function operations(host: Host, from = 0): Promise<string[]> {
    const log = await host.run('cat /var/log/pacemaker/pacemaker.log');
    return [...log.matchAll(/Result of (start|stop|promote|demote) operation for (\S+) on /gi)]
      .slice(from)
      .map(([, verb, resource]) => `${verb} ${resource}`);
  }
  const plan = () => app.api.planRolling(id, request);

  before(async () => {
    lab = await pacemakerHosts(LIBVIRT);
    [hp1, hp2] = lab.hosts as [Host, Host];
    await Promise.all(lab.hosts.map((host) => host.run(MACHINES)));
    app = await appOn(lab, settings);
    id = await findsPacemaker(app);
  });
  after(async () => {
    app?.close();
    await lab?.down();
    rmSync(settings, { recursive: true });
  });

  test('a machine of lower priority makes room on the other node', async () => {
    const sized = (priority: number): string =>
      pairs('meta_attributes', { priority }) + pairs('utilization', { memory: 6 });
    const strategy = (value: string): string =>
      `crm_attribute --type crm_config --name placement-strategy --update ${value}`;
    await hp2.run(
      `for node in hp1 hp2; do crm_attribute --node $node --utilization --name memory --update 8; done; ${strategy('utilization')}`,
    );
    await configure(
      machine('vm1', sized(10)) + machine('vm2', sized(1)),
      location('vm1', 'hp1', '100') + location('vm2', 'hp2', '100'),
    );
    assert.match(
      planText(await plan()),
      /vm1 while draining hp1: HA shuts vm1 down on hp1[^]*vm2 while draining hp1: HA stops vm2 on hp2\./,
    );
    await hp2.run(`crm_standby --node hp1 --update on; ${SETTLE}`);
    assert.equal((await hp2.run('virsh list --name')).trim(), 'vm1');
    await hp2.run(`crm_standby --node hp1 --delete; ${strategy('default')}`);
  });

  test('a machine whose disc is gone on the target is not stopped, whatever the person chooses', async () => {
    await configure(
      clone('db', 'Stateful', { promotable: 'true' }) +
        clone('dlm', 'Dummy') +
        clone('files', 'Dummy') +
        machine('vm1') +
        machine('vm2'),
      [
        location('db-clone', 'hp2', '-INFINITY', 'Promoted'),
        location('vm1', 'hp1', '100'),
        location('vm2', 'hp2', '100'),
        order('dlm-clone', 'files-clone'),
        order('files-clone', 'vm2'),
        // The last test expects vm2 to restart when hp1 returns. If dlm starts on hp1 first and Pacemaker then recalculates its
        // actions, it skips that restart. So vm2 must stop before dlm starts.
        '<rsc_order id="stop-first" first="vm2" first-action="stop" then="dlm-clone" then-action="start" kind="Optional" symmetrical="false"/>',
      ].join(''),
    );
    await hp2.run('mv /srv/disc.iso /srv/away');
    const refused = await app.api.planRolling(id, { ...request, shutDown: ['all'] });
    await hp2.run('mv /srv/away /srv/disc.iso');
    assert.match(
      planText(refused),
      /boots it on hp2\. That would fail: hp2 does not have \/srv\/disc\.iso\..*\n +Choose: --skip hp1\n/,
    );
    assert.equal(refused.isPossible, false);
  });

  test('a run asks about each loss, and Pacemaker does nothing on the other node that the plan has not named', async () => {
    const asked = await plan();
    assert.deepEqual(asked.stuck.map((one) => one.id).sort(), ['db', 'files', 'vm1', 'vm2']);
    assert.match(
      planText(asked),
      /HA demotes db on hp1, and promotes no other instance[^]*When the node leaves standby, HA restarts vm2 on hp2/,
    );
    const { length } = await operations(hp2);
    assert.ok((await app.api.beginRolling(id, { ...request, shutDown: ['all'] })).isPossible);
    const { outcome, pause } = await untilRunIn(app, 'the end', (run) => run.outcome !== null || run.pause !== null);
    assert.deepEqual([pause, outcome?.kind], [null, 'done']);
    await hp2.run(SETTLE);
    const done = await operations(hp2, length);
    const steps = asked.nodes[0]?.haSteps?.filter((step) => step.includes('hp2')) ?? [];
    const resources = (lines: readonly string[]): string[] =>
      [...new Set(lines.join(' ').match(/\b(db|dlm|files|vm\d)\b/g))].sort();
    assert.deepEqual(
      resources(done).filter((one) => !resources(steps).includes(one)),
      [],
    );
    for (const operation of ['start vm1', 'stop vm1', 'stop vm2', 'start vm2'])
      assert.ok(done.includes(operation), `${operation} is not in: ${done.join(', ')}`);
    assert.equal((await hp1.run('virsh list --name')).trim(), 'vm1');
  });
});
