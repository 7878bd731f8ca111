/**
 * Three hosts with Pacemaker and Debian's sbd package, and the app. The sbd tool and its unit are real, and work on loop devices.
 * The daemon only sleeps, because the real one could reset the kernel that all hosts share.
 */
import assert from 'node:assert/strict';
import { closeSync, mkdirSync, mkdtempSync, openSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { until } from '../../../agent/os/wait.ts';
import type { HostApp } from '../../../electron/host/app.ts';
import { must } from '../../../electron/lab/run.ts';
import { appWith } from '../app-on-host.ts';
import { HostLab } from '../lab/host-lab.ts';
import type { Host } from '../lab/host.ts';
import { PACEMAKER_PACKAGES } from '../pacemaker-hosts.ts';
import { PowerSwitch } from '../power-switch.ts';

export const DISKS = ['a', 'b', 'c', 'd'].map((letter) => `/dev/sbd-${letter}`);

/** Pacemaker recognizes sbd by its path. The check before the start is that of sbd-md.c. */
const SLEEPING_DAEMON = String.raw`[Service]
Type=exec
PIDFile=
BindReadOnlyPaths=/usr/bin/sleep:/usr/sbin/sbd
ExecStartPre=/bin/sh -c '[ "$SBD_STARTMODE" != clean ] || ! nsenter -t 1 -m sbd -d /dev/sbd-a list | grep -w %H | grep -w reset'
ExecStart=
ExecStart=/usr/sbin/sbd infinity
ExecStartPost=/bin/sh -c 'printf "%%10s\\n" $MAINPID > /run/sbd.pid'
ExecStopPost=/bin/rm -f /run/sbd.pid
`;

const DROP_INS = {
  'sbd.service.d/00-sleep.conf': SLEEPING_DAEMON,
  // timedated would pass a new zone on to the shared kernel.
  'systemd-timedated.service.d/no-clock.conf': '[Service]\nCapabilityBoundingSet=\n',
};

const SETTINGS = 'SBD_PACEMAKER=yes SBD_WATCHDOG_DEV=/dev/null SBD_WATCHDOG_TIMEOUT=15 SBD_SYNC_RESOURCE_STARTUP=no';
const STACK = 'pacemaker corosync-qdevice corosync';

const STOP = `systemctl stop --no-block ${STACK}
systemctl kill --signal=KILL ${STACK} 2>/dev/null
systemctl stop ${STACK}
systemctl reset-failed
rm -rf /dev/shm/qb-* /var/lib/pacemaker/cib/* /etc/systemd/system/sbd.service.d/sbd_delay_start.conf`;

interface Shape {
  /** With 2, the third host is free for corosync-qnetd. */
  readonly count?: 2 | 3;
  readonly sbd: 'disk' | 'diskless' | 'none';
  readonly totem?: string;
  readonly quorum?: string;
  readonly hasSecondLink?: boolean;
}

const confOf = (
  hosts: readonly Host[],
  { hasSecondLink, quorum = '', totem = 'token: 8000' }: Shape,
): string => `totem {
  version: 2
  cluster_name: web
  config_version: 1
  ${totem}
}
nodelist {
${hosts.map(({ address, name, number }) => `  node {\n    name: ${name}\n    nodeid: ${number}\n    ring0_addr: ${address}\n${hasSecondLink ? `    ring1_addr: 10.10.10.${number}\n` : ''}  }`).join('\n')}
}
quorum {
  provider: corosync_votequorum
  ${quorum}
}`;

const install = (hosts: readonly Host[], shape: Shape): string => `set -e
cat > /etc/corosync/corosync.conf <<'END'\n${confOf(hosts, shape)}\nEND
printf '%s\\n' ${SETTINGS} ${shape.sbd === 'disk' ? `SBD_DEVICE=${DISKS[0]}` : ''} > /etc/default/sbd
systemctl --quiet ${shape.sbd === 'none' ? 'disable' : 'enable'} sbd
export CIB_file=/var/lib/pacemaker/cib/cib.xml
cibadmin --empty > $CIB_file
crm_attribute --name dc-deadtime --update 2s
crm_attribute --name startup-fencing --update false
crm_attribute --name stonith-timeout --update 150
cibadmin --create --scope resources --xml-text '<primitive id="power" class="stonith" type="fence_lab"/>'
crm_resource --resource power --set-parameter pcmk_host_list --parameter-value 'hp1 hp2 hp3'
cibadmin --create --scope resources --xml-text '<primitive id="app" class="ocf" provider="pacemaker" type="Dummy">
<operations><op id="app-monitor" name="monitor" interval="10s"/></operations></primitive>'
chown hacluster:haclient $CIB_file
systemctl start corosync ${shape.quorum?.includes('device') ? 'corosync-qdevice' : ''}
timeout 90 sh -c 'until corosync-quorumtool -s | grep -q "^Nodes: *${hosts.length}"; do sleep 0.3; done'
systemctl start pacemaker`;

/** A device that is detached while it is open goes away when this process ends. */
async function attachDisk(image: string): Promise<{ descriptor: number; minor: string }> {
  writeFileSync(image, Buffer.alloc(1024 * 1024));
  const device = (await must('losetup', ['--find', '--show', image])).trim();
  const descriptor = openSync(device, 'r');
  await must('losetup', ['--detach', device]);
  return { descriptor, minor: (await must('stat', ['--format=%Lr', device])).trim() };
}

export class SbdCluster {
  readonly nodes: readonly [Host, Host, Host];
  readonly power: PowerSwitch;
  /** The nodes of the present shape. */
  members: readonly Host[] = [];
  readonly #lab: HostLab;
  readonly #folder = mkdtempSync(join(tmpdir(), 'ringmaster-sbd-'));
  readonly #descriptors: number[] = [];
  #app: HostApp | undefined;

  private constructor(lab: HostLab, nodes: readonly [Host, Host, Host], power: PowerSwitch) {
    this.#lab = lab;
    this.nodes = nodes;
    this.power = power;
  }

  get app(): HostApp {
    return this.#app ?? assert.fail('the cluster has not been started');
  }

  get hasApp(): boolean {
    return this.#app !== undefined;
  }

  static async up(): Promise<SbdCluster> {
    const lab = await HostLab.install(3, [...PACEMAKER_PACKAGES, 'corosync-qdevice', 'corosync-qnetd', 'sbd']);
    const [hp1, hp2, hp3] = lab.hosts;
    assert.ok(hp1 && hp2 && hp3);
    for (const host of lab.hosts) {
      for (const [name, text] of Object.entries(DROP_INS)) {
        const path = host.path(`/etc/systemd/system/${name}`);
        mkdirSync(dirname(path), { recursive: true });
        writeFileSync(path, text);
      }
      for (const unit of ['corosync', 'pacemaker', 'corosync-qnetd'])
        rmSync(host.path(`/etc/systemd/system/multi-user.target.wants/${unit}.service`));
    }
    await Promise.all(lab.hosts.map((host) => host.start()));
    const cluster = new SbdCluster(lab, [hp1, hp2, hp3], await PowerSwitch.install([hp1, hp2, hp3]));
    for (const [index, disk] of DISKS.entries()) {
      const { descriptor, minor } = await attachDisk(join(cluster.#folder, `disk${index}`));
      cluster.#descriptors.push(descriptor);
      await Promise.all(lab.hosts.map((host) => host.run(`mknod ${disk} b 7 ${minor}`)));
    }
    return cluster;
  }

  /** Forms the cluster again from any state, and connects a new app to it. */
  async start(shape: Shape): Promise<void> {
    this.#app?.close();
    this.power.isEnabled = false;
    await Promise.all(this.nodes.map((host) => host.run(STOP)));
    this.members = this.nodes.slice(0, shape.count ?? 3);
    if (shape.count === 2) await this.nodes[2].run('rm -f /etc/corosync/corosync.conf');
    await this.nodes[0].run(DISKS.map((disk) => `sbd -d ${disk} -1 15 -4 30 create`).join(' && '));
    await this.onAll(install(this.members, shape));
    assert.ok(await until(() => this.isRunning(), 120_000, 1000), 'the resources did not start');
    this.power.isEnabled = true;
    this.#app = appWith(this.#lab, mkdtempSync(join(this.#folder, 'settings-')));
    for (const { address, name } of this.nodes)
      await this.#app.api.addHost({ name, address, port: 22, user: 'root', identityFile: this.#lab.identityFile });
    const isSeen = (): boolean =>
      this.app.snapshot().clusters[0]?.members.every(({ diskVersion }) => diskVersion !== null) === true;
    assert.ok(await until(isSeen, 120_000, 300), 'the app does not see all nodes');
  }

  onAll(script: string): Promise<string[]> {
    return Promise.all(this.members.map((host) => host.run(script)));
  }

  /** All members are online, and Pacemaker manages a running resource. */
  async isRunning(): Promise<boolean> {
    const { stdout } = await this.nodes[0].attempt('crm_mon -1 --output-as=xml');
    const online = stdout.match(/ online="true" standby="false"[^>]* pending="false"/g) ?? [];
    return online.length === this.members.length && /id="app".* role="Started".* managed="true"/.test(stdout);
  }

  async down(): Promise<void> {
    this.#app?.close();
    await this.power.close();
    await this.#lab.down();
    for (const descriptor of this.#descriptors) closeSync(descriptor);
    rmSync(this.#folder, { recursive: true, force: true });
  }
}
