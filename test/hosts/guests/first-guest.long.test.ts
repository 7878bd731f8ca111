/**
 * Follows the page "Your first guest" on hosts with systemd, to a login in a migrated clone with Debian's cloud-init. hp2 uses
 * ifupdown, and the others use systemd-networkd. On the way, bridges are rolled back.
 */
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { createReadStream, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { after, before, describe, test } from 'node:test';
import { isDeepStrictEqual } from 'node:util';
import { GUEST_PACKAGES } from '../../../agent/guests/needs/programs.ts';
import { until } from '../../../agent/os/wait.ts';
import { quote } from '../../../agent/core/shell-word.ts';
import type { BridgeRequest } from '../../../electron/host/api.ts';
import type { HostApp } from '../../../electron/host/app.ts';
import { whyNoRealGuests } from '../../node/guests/real-guests.ts';
import { appOn, installAgentOn } from '../app-on-host.ts';
import { debianOfRun } from '../lab/base-root.ts';
import { cloudImage } from '../lab/cloud-image.ts';
import { HostLab } from '../lab/host-lab.ts';
import type { Host } from '../lab/host.ts';

/** For an emulated machine on a busy host. */
const BOOT_MS = 600_000;
const SETTLE_MS = 120_000;
/** The package and the process of the DHCP client that Debian's installer gives ifupdown. */
const [DHCP_PACKAGE, DHCP_CLIENT] =
  debianOfRun() === 12 ? ['isc-dhcp-client', '[d]hclient'] : ['dhcpcd-base', '[d]hcpcd'];

const PAGE = readFileSync(join(import.meta.dirname, '../../../agent/manual/first-guest.md'), 'utf8');
/** The commands of each numbered section. */
const SECTIONS = PAGE.replaceAll(/ \\\n +/g, ' ')
  .split(/^## /m)
  .slice(1)
  .map((section) => [...section.matchAll(/^ {4}(.*)$/gm)].map(([, line = '']) => line));

const interfaces = (address: string, gateway: string): string => `source /etc/network/interfaces.d/*

auto lo
iface lo inet loopback

auto host0
iface host0 inet static
\taddress ${address}/24
\tgateway ${gateway}

auto net10
iface net10 inet dhcp
iface net10 inet6 static
\taddress fd00:10::2/64
\tmtu 1600
\tup ip -6 route add fd00:99::/64 via fd00:10::1 dev net10
`;
const DHCP_NETWORK = `[Match]\nName=net10\n\n[Link]\nMTUBytes=1400\n\n[Network]\nDHCP=ipv4\nAddress=fd00:10::3/64\n`;
/** hp1 serves addresses on the private network. It names no router and no name server. */
const DHCP_SERVER =
  'dnsmasq --port=0 --interface=net10 --bind-interfaces --no-ping --dhcp-range=10.10.10.100,10.10.10.200 --dhcp-option=3 --dhcp-option=6';

/** Stands for a switch that does not take the bridge: nothing arrives on it. */
const DEAFEN = `nft 'add table inet deaf; add chain inet deaf in { type filter hook input priority 0; }; add rule inet deaf in iifname "vmbr0" drop'`;
const HP2_IS_AWAY = `grep -q '"hp2".*"online": 0' /etc/pve/.members`;
const WRITES_WITHOUT_HP2 = `until ${HP2_IS_AWAY} && touch /etc/pve/without-hp2 && ${HP2_IS_AWAY}; do sleep 0.3; done; touch /run/wrote-without-hp2`;
const NETWORK_FILES =
  'find /etc/network/interfaces /etc/systemd/network -type f | sort | xargs sha256sum; find /etc/systemd/system -name "ringmaster-bridge*"';

describe('the page "Your first guest"', { skip: whyNoRealGuests }, () => {
  let lab: HostLab;
  let hp1: Host, hp2: Host, hp3: Host;
  let examples: readonly (readonly [RegExp, string])[] = [];
  let guest = '';
  let image = '';
  const images = createServer(
    (_request, response) => void pipeline(createReadStream(image), response).catch(() => null),
  );

  /** Resolves to the output of the section's last command. */
  async function follow(section: number, from = 0, to = Infinity): Promise<string> {
    let printed = '';
    for (const line of SECTIONS[section - 1]?.slice(from, to) ?? assert.fail(`the page has no section ${section}`)) {
      const [, name, typed = ''] = /^(hp\d)# (.+)$/.exec(line) ?? assert.fail(`no command: ${line}`);
      const host = lab.hosts.find((one) => one.name === name) ?? assert.fail(line);
      const command = examples.reduce((text, [example, real]) => text.replaceAll(example, real), typed);
      assert.doesNotMatch(command, /https:|192\.168\.15\./, 'an example of the page would leave the lab');
      // The page says to repeat a login. An emulated guest is slow while it boots, and after a migration.
      if (command.startsWith('ssh '))
        await until(
          async () => (await host.attempt(`timeout 60 ${command}`)).code === 0,
          command.includes('accept-new') ? BOOT_MS : SETTLE_MS,
          3000,
        );
      printed = await host.run(command);
    }
    return printed;
  }
  const inGuest = (script: string): Promise<string> => hp1.run(`ssh -i ~/.ssh/guests debian@${guest} ${quote(script)}`);
  const addressesOf = (host: Host, device: string): Promise<string> =>
    host.run(`ip -o address show dev ${device} scope global | awk '{ print $4 }' | sort`);
  const settles = async (host: Host, script: string): Promise<void> =>
    assert.ok(
      await until(async () => (await host.attempt(script)).code === 0, SETTLE_MS, 500),
      `${host.name}: ${script}`,
    );
  const isWhole = async (): Promise<void> => {
    for (const host of lab.hosts)
      await settles(host, `pvecm status | grep -q '^Total votes: *3' && touch /etc/pve/whole`);
  };

  before(async () => {
    image = await cloudImage(console.log);
    // guests.long.test.ts shows that the first guest installs its packages.
    lab = await HostLab.up(3, [...GUEST_PACKAGES.vm, 'ifupdown', DHCP_PACKAGE, 'dnsmasq-base']);
    [hp1, hp2, hp3] = lab.hosts as [Host, Host, Host];
    const network = hp1.address.replace(/\.\d+$/, '');
    guest = `${network}.40`;
    await once(images.listen(0, `${network}.254`), 'listening');
    const sum = createHash('sha512');
    for await (const chunk of createReadStream(image)) sum.update(chunk as Buffer);
    examples = [
      [/https:\S+/g, `http://${network}.254:${(images.address() as AddressInfo).port}/debian.qcow2`],
      [/\bSUM\b/g, sum.digest('hex')],
      [/\beno1\b/g, 'host0'],
      [/192\.168\.15\.91\b/g, hp1.address],
      [/192\.168\.15\.40\b/g, guest],
      // The guest's gateway and name server are a host of the lab, which forwards nothing.
      [/192\.168\.15\.1\b/g, hp1.address],
    ];

    await hp1.run(`ip address add fd00:10::1/64 dev net10 nodad; ${DHCP_SERVER}`);
    await hp3.run(`printf %s ${quote(DHCP_NETWORK)} > /etc/systemd/network/20-net10.network; networkctl reload`);
    await hp2.run(`printf %s ${quote(interfaces(hp2.address, `${network}.254`))} > /etc/network/interfaces
      rm /etc/systemd/network/*; systemctl -q mask systemd-networkd.service systemd-networkd.socket`);
    await hp2.reboot();
    // The hosts are themselves containers, so libvirt cannot use its cgroups.
    for (const host of [hp1, hp2])
      await host.run(`echo 'cgroup_controllers = []' >> /etc/libvirt/qemu.conf && systemctl try-restart libvirtd`);
    await installAgentOn(lab);
    for (const host of [hp2, hp3]) await lab.allowLogin(host, hp1);
  });
  after(async () => {
    images.close();
    await lab?.down();
  });

  async function withApp(use: (app: HostApp, clusterId: string) => Promise<void>): Promise<void> {
    const settings = mkdtempSync(join(tmpdir(), 'ringmaster-first-guest-'));
    const app = await appOn(lab, settings);
    try {
      const isConnected = (): boolean => app.snapshot().hosts.every(({ clusterId }) => clusterId !== null);
      assert.ok(await until(isConnected, SETTLE_MS, 200), JSON.stringify(app.snapshot().hosts));
      await use(app, app.snapshot().clusters[0]?.id ?? '');
    } finally {
      app.close();
      rmSync(settings, { recursive: true });
    }
  }
  const bridgeByApp = (order: BridgeRequest): Promise<void> =>
    withApp(async (app, clusterId) => {
      const { operation } = await app.api.createBridge(clusterId, order);
      const seen = () => app.snapshot().operations.find(({ id }) => id === operation);
      await until(() => seen()?.state !== 'running', 2 * SETTLE_MS, 200);
      assert.equal(seen()?.state, 'done', JSON.stringify(seen()));
    });

  test('has six sections, and the first forms the cluster', async () => {
    assert.equal(SECTIONS.length, 6);
    await follow(1);
    await isWhole();
  });

  test('a card that a node lacks changes no node', async () => {
    const { code, stderr } = await hp1.attempt('pvecm bridge --card host0 --card hp3=eth7');
    assert.equal(code, 1);
    assert.match(
      stderr,
      /Nothing was changed, because the bridge cannot be created on hp3: it has no free interface eth7, only .*host0/,
    );
    assert.notEqual((await hp1.attempt('ip link show vmbr0')).code, 0);
  });

  test('a node that cannot be reached rolls back by its own clock, and the others keep their quorum', async (t) => {
    const files = await hp2.run(NETWORK_FILES);
    await hp2.run(DEAFEN);
    t.after(async () => {
      await settles(hp2, 'nft delete table inet deaf');
      await isWhole();
    });
    // The loop runs on the node: on a busy machine, a login and a start of pvecm take longer than hp2 is away.
    await hp3.run(`systemd-run -q --unit without-hp2 sh -c ${quote(WRITES_WITHOUT_HP2)}`);
    const { code, stderr } = await hp1.attempt('pvecm bridge --card hp2=host0 --confirm-within 30');
    assert.equal(code, 1);
    assert.match(stderr, /vmbr0 did not work on hp2.*hp2 has rolled back the change, and host0 has been restored/);
    await settles(hp3, 'test -e /run/wrote-without-hp2');
    assert.equal(await hp2.run(NETWORK_FILES), files);
    assert.notEqual((await hp2.attempt('ip link show vmbr0')).code, 0);
  });

  test('a node that loses its power during the trial boots with its old files', async () => {
    const files = await hp3.run(NETWORK_FILES);
    await hp3.run(DEAFEN);
    // The command ends with the node, so nobody is left to confirm or to roll back.
    await hp3.run('systemd-run -q pvecm bridge --card hp3=host0 --confirm-within 600');
    await settles(hp1, `pvecm status | grep -q '^Total votes: *2'`);
    await hp3.cutPower();
    await hp3.start();
    await hp3.run('test -e /var/lib/ringmaster/bridge-trial.last/switched');
    assert.equal(await hp3.run(NETWORK_FILES), files);
    assert.notEqual((await hp3.attempt('ip link show vmbr0')).code, 0);
    await isWhole();
  });

  test('the second section makes the bridge on all nodes', async () => {
    const mac = (host: Host, device: string): Promise<string> => host.run(`cat /sys/class/net/${device}/address`);
    assert.match(
      await hp1.run('pvecm bridge'),
      /To create it, with automatic rollback: pvecm bridge vmbr0 --card host0\n/,
    );
    assert.equal(await follow(2), 'hp1 has vmbr0.\nhp2 has vmbr0.\nhp3 has vmbr0.\n');
    for (const host of lab.hosts) {
      assert.equal(await addressesOf(host, 'vmbr0'), `${host.address}/24\n`);
      assert.equal(await addressesOf(host, 'host0'), '');
      assert.equal(await mac(host, 'vmbr0'), await mac(host, 'host0'));
      assert.match(await host.run('ip route show default'), /\.254 dev vmbr0/);
    }
  });

  test('the next sections make a template and start its clone, which boots during the next test', async () => {
    await follow(3);
    await follow(4);
    await hp1.run('qm set 9000 --agent 1');
    await follow(5, 0, -1);
  });

  test('a lease of DHCP, IPv6 and the MTU move to a bridge that the app makes, and all bridges outlast a reboot', async () => {
    const had = new Map<Host, string>();
    for (const host of [hp2, hp3]) {
      await settles(host, 'ip address show net10 | grep -q "inet 10.10.10.1.*dynamic"');
      had.set(host, await addressesOf(host, 'net10'));
    }
    await bridgeByApp({ bridge: 'vmbr1', cards: { hp2: 'net10', hp3: 'net10' } });
    for (const [host, addresses] of had) {
      await settles(host, 'test ! -e /var/lib/ringmaster/bridge-trial');
      assert.equal(await addressesOf(host, 'vmbr1'), addresses);
    }
    // The lease must be renewed after the trial too.
    await hp2.run(`pgrep -f "${DHCP_CLIENT}.*vmbr1"`);
    for (const [host, addresses] of had) {
      await host.reboot();
      await settles(host, 'ip address show vmbr1 | grep -q "inet 10.10.10.1.*dynamic"');
      assert.equal(await addressesOf(host, 'vmbr1'), addresses);
      assert.equal(await addressesOf(host, 'vmbr0'), `${host.address}/24\n`);
      assert.equal(await host.run('cat /sys/class/net/vmbr1/mtu'), host === hp2 ? '1600\n' : '1400\n');
    }
    assert.match(await hp2.run('ip -6 route'), /fd00:99::\/64 via fd00:10::1 dev vmbr1/);
    await isWhole();
  });

  test('one logs in to the clone, which cloud-init has set up from NoCloud', async () => {
    assert.equal(await follow(5, -1), 'web\n');
    const seen = await inGuest(
      `cat /run/cloud-init/cloud.cfg /run/cloud-init/cloud-id; sudo id -un; ip route; df -m /; grep -rh dns-nameservers /etc/network/interfaces.d`,
    );
    assert.match(seen, /datasource_list: \[ ?NoCloud(, None)? ?\]\nnocloud\nroot\n/);
    assert.ok(seen.includes(`default via ${hp1.address} `) && seen.includes(`dns-nameservers ${hp1.address}`), seen);
    assert.ok(Number(/^\/dev\/\S+ +(\d+)/m.exec(seen)?.[1]) > 1500, `the file system has not grown: ${seen}`);
  });

  test('the last section migrates the clone, which goes on running', async () => {
    const boot = await inGuest('cat /proc/sys/kernel/random/boot_id | tee before');
    assert.equal(await follow(6), 'web\n');
    assert.equal(await inGuest('cat /proc/sys/kernel/random/boot_id before'), boot + boot);
    assert.equal(await hp2.run('qm status 100'), 'status: running\n');
    assert.equal((await hp1.attempt('pgrep qemu-system')).code, 1);
  });

  test('the guest agent tells the page an address, and freezes the file systems for a backup', async () => {
    await withApp(async (app, clusterId) => {
      const expected = [
        { address: guest, card: 'net0', source: 'guest-agent' },
        { user: 'debian', address: guest, port: 'answers' },
      ];
      let seen: unknown[] = [];
      // The page asks again too. An emulated guest often needs longer for an answer than one question waits.
      const isTold = async (): Promise<boolean> => {
        const { addresses, login } = await app.api.guestDetails(
          clusterId,
          { kind: 'vm', node: 'hp2', vmid: 100 },
          true,
        );
        return isDeepStrictEqual((seen = [addresses[0], login]), expected);
      };
      await until(isTold, SETTLE_MS, 1000);
      assert.deepEqual(seen, expected);
    });
    assert.doesNotMatch(await hp2.run('vzdump 100 --mode snapshot --compress 0 2>&1'), /did not (?:answer|respond)/);
    // "touch" would hang if the backup had left the file system frozen.
    assert.match(await inGuest('touch thawed; sudo journalctl -t qemu-ga'), /guest-fsfreeze called/);
  });
});
