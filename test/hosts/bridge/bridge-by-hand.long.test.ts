/** The printed files of a bridge, in the hands of Debian's own netplan, systemd-networkd, NetworkManager and ifupdown. */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import type { BridgePlan } from '../../../agent/changes/bridge/bridge-requests.ts';
import { filesByHand, type CardSource } from '../../../agent/changes/bridge/files/by-hand.ts';
import type { NetworkFile } from '../../../agent/core/changes/addresses/network-file.ts';
import { until } from '../../../agent/os/wait.ts';
import { quote } from '../../../agent/core/shell-word.ts';
import { installAgentOn } from '../app-on-host.ts';
import { HostLab, whyNoHosts } from '../lab/host-lab.ts';
import type { Host } from '../lab/host.ts';

const PROFILES = '/etc/NetworkManager/system-connections';
const UUID = '5e1f0a52-7c0b-4c58-9d55-1d6a3c3e9b01';

describe('the files that "pvecm bridge" prints', { skip: whyNoHosts() }, () => {
  let lab: HostLab;
  let host: Host;

  before(async () => {
    lab = await HostLab.up(1, ['netplan.io', 'network-manager', 'ifupdown', 'ifenslave', 'bridge-utils']);
    const [first] = lab.hosts;
    assert.ok(first);
    host = first;
    await installAgentOn(lab);
    await host.run('systemctl stop NetworkManager; pvecm create lab');
  });
  after(() => lab?.down());

  async function write(files: readonly NetworkFile[]): Promise<void> {
    for (const { path, text } of files) {
      const mode = path.includes('/systemd/') ? 644 : 600;
      await host.run(`mkdir -p "$(dirname ${path})" && printf %s ${quote(text)} > ${path} && chmod ${mode} ${path}`);
    }
  }
  async function shows(script: string, expected: RegExp): Promise<void> {
    let said = '';
    await until(async () => expected.test((said = (await host.attempt(script)).stdout)), 30_000, 300);
    assert.match(said, expected, script);
  }

  /** The card lanN has the address 10.N.0.2, and a route to 10.N.9.0/24. `load` has its program read its files. */
  async function moves(n: number, files: readonly NetworkFile[], load: string, reload = load): Promise<string> {
    const card = `lan${n}`;
    const bridge = `br${n}`;
    const settings = (device: string): Promise<void> =>
      shows(
        `ip -br address show ${device}; ip route show dev ${device}`,
        new RegExp(`10\\.${n}\\.0\\.2/24[^]*10\\.${n}\\.9\\.0/24 via`),
      );
    await host.run(`ip link add ${card} type veth peer name far${n} && ip link set far${n} up`);
    await write(files);
    await host.run(load);
    await settings(card);
    const { stdout } = await host.attempt(`pvecm bridge ${bridge} --card ${card} --dry-run --json`);
    const [plan] = (JSON.parse(stdout) as BridgePlan).nodes;
    assert.equal(plan?.state, 'by-hand', stdout);
    const told = plan.files.map(({ text }) => text).join('');
    assert.doesNotMatch(told, /No configuration file was found for the interface/);
    await write(plan.files);
    await host.run(reload);
    await settings(bridge);
    await shows(`ip -o link show ${card}; ip -4 -br address show ${card}`, new RegExp(`^.*master ${bridge} .*\\n$`));
    return told;
  }
  const namesOf = (device: string): string =>
    `grep -E '^(DNS|DOMAINS)=' /run/systemd/netif/links/$(cat /sys/class/net/${device}/ifindex)`;

  test('systemd-networkd gives the bridge what a drop-in gave the card', async () => {
    const path = '/etc/systemd/network/00-lan.network';
    const files = [
      { path, text: '[Match]\nName=lan1\n[Network]\nAddress=10.1.0.2/24\nDNS=10.1.0.53\nLLDP=yes\n' },
      {
        path: `${path}.d/more.conf`,
        text: '[Network]\nDomains=example.org\n[Route]\nDestination=10.1.9.0/24\nGateway=10.1.0.1\n',
      },
    ];
    await moves(1, files, 'systemctl start systemd-networkd && networkctl reload');
    await shows(namesOf('br1'), /DNS=10\.1\.0\.53\nDOMAINS=example\.org/);
  });

  test('netplan does, and "netplan try" would take the file', async () => {
    const text = `network:\n  version: 2\n  ethernets:\n    lan2:\n      addresses: [10.2.0.2/24]\n      nameservers: {addresses: [10.2.0.53], search: [example.org]}\n      routes:\n        - to: 10.2.9.0/24\n          via: 10.2.0.1\n`;
    // "netplan apply" needs udev, which a container lacks.
    await moves(2, [{ path: '/etc/netplan/50-cloud-init.yaml', text }], 'netplan generate; networkctl reload');
    await shows(namesOf('br2'), /DNS=10\.2\.0\.53\nDOMAINS=example\.org/);
    const ask = `import sys; sys.path.insert(0, '/usr/share/netplan')
try: from netplan_cli.cli.commands.try_command import NetplanTry
except ImportError: from netplan.cli.commands.try_command import NetplanTry
command = NetplanTry(); command.config_file = None; print(command.is_revertable())`;
    await shows(`python3 -c ${quote(ask)} 2>&1`, /^True$/m);
  });

  test('NetworkManager does', async () => {
    const text = `[connection]\nid=lan\nuuid=${UUID}\ntype=ethernet\ninterface-name=lan3\n\n[ipv4]\nmethod=manual\naddress1=10.3.0.2/24\ndns=10.3.0.53;\nroute1=10.3.9.0/24,10.3.0.1\n\n[ipv6]\nmethod=disabled\n`;
    const only =
      '[main]\nplugins=keyfile\ndns=none\n[keyfile]\nunmanaged-devices=*,except:interface-name:lan3,except:interface-name:br3\n[device-lan3]\nmatch-device=interface-name:lan3\nmanaged=1\n';
    const files = [
      { path: `${PROFILES}/lan.nmconnection`, text },
      { path: '/etc/NetworkManager/conf.d/only.conf', text: only },
    ];
    const reload = `nmcli connection reload; nmcli connection up br3; nmcli connection up ${UUID}`;
    assert.ok((await moves(3, files, 'systemctl start NetworkManager', reload)).includes(reload));
    await shows('nmcli -g IP4.DNS device show br3', /10\.3\.0\.53/);
  });

  test('ifupdown does, and still runs the commands of the card', async () => {
    const text =
      'auto lan4\niface lan4 inet static\n  address 10.4.0.2/24\n  dns-nameservers 10.4.0.53\n  pre-up touch /run/tuned\n  up ip route add 10.4.9.0/24 via 10.4.0.1 dev lan4\n';
    const reload = 'rm /run/tuned; ip address flush lan4; ifup --force lan4 br4';
    await moves(4, [{ path: '/etc/network/interfaces.d/lan4', text }], 'ifup lan4', reload);
    await shows('ifquery br4; ls /run/tuned', /dns-nameservers: 10\.4\.0\.53[^]*tuned/);
  });

  // The kernel under the tests may lack bonding, so the programs only read these.
  test('a bond keeps its mode and its ports, and each program reads the files that are made without one of its own', async () => {
    const route = {
      family: 4,
      to: 'default',
      via: '10.5.0.1',
      table: 'main',
      metric: 50,
      isOnLink: false,
      isDynamic: false,
    } as const;
    const addresses = [{ cidr: '10.5.0.2/24', isDynamic: false }];
    const card = {
      name: 'bond0',
      index: 9,
      mac: '02:00:00:00:00:01',
      mtu: 9000,
      kind: 'bond',
      master: null,
      addresses,
      routes: [route],
    };
    const print = (
      program: CardSource['program'],
      files: NetworkFile[],
      kind: string | null = 'bond',
    ): Promise<void> => {
      const source = {
        program,
        files,
        id: null,
        iaid: null,
        isIfupdown2: false,
        servers: ['10.5.0.53'],
        domains: ['example.org'],
      };
      return write(filesByHand(source, { ...card, kind }, 'br5'));
    };
    await host.run('systemctl stop NetworkManager; rm /etc/netplan/*');

    const generated = 'netplan generate --root-dir /tmp/np 2>&1; cat /tmp/np/run/systemd/network/*b{ond0,r5}.net*';
    const generate = `rm -rf /tmp/np; mkdir -p /tmp/np/etc && mv /etc/netplan /tmp/np/etc && bash -c ${quote(generated)}`;
    const yaml =
      'network:\n  version: 2\n  ethernets: {a: {}, b: {}}\n  bonds:\n    bond0:\n      interfaces: [a, b]\n      parameters: {mode: 802.3ad}\n      addresses: [10.5.0.2/24]\n';
    await print('netplan', [{ path: '/etc/netplan/bond.yaml', text: yaml }]);
    assert.match(
      (await host.attempt(generate)).stdout,
      /Mode=802\.3ad[^]*Bridge=br5[^]*Name=br5[^]*Address=10\.5\.0\.2/,
    );
    await print('netplan', [], null);
    assert.match(
      (await host.attempt(generate)).stdout,
      /Address=10\.5\.0\.2\/24\nDNS=10\.5\.0\.53\nDomains=example\.org/,
    );

    const stanza =
      'auto bond0\niface bond0 inet static\n  address 10.5.0.2/24\n  bond-slaves a b\n  bond-mode 802.3ad\n';
    await print('ifupdown', [{ path: '/tmp/interfaces', text: stanza }]);
    const query =
      'for one in $(ifquery -i /tmp/interfaces --list); do echo "$one"; ifquery -i /tmp/interfaces "$one"; done';
    assert.match(
      await host.run(query),
      /\nbond0\nbond-slaves: a b\nbond-mode: 802\.3ad\nbr5\n[^]*address: 10\.5\.0\.2/,
    );

    const normalized = (name: string): Promise<string> =>
      host.run(`nmcli --offline connection modify connection.autoconnect yes < ${PROFILES}/${name}.nmconnection`);
    const profile = `[connection]\nid=bond\nuuid=${UUID}\ntype=bond\ninterface-name=bond0\nzone=trusted\n\n[bond]\nmode=802.3ad\n\n[ipv4]\nmethod=auto\n`;
    await print('NetworkManager', [{ path: `${PROFILES}/bond.nmconnection`, text: profile }]);
    assert.match(await normalized('bond'), /type=bond[^]*(master|controller)=br5[^]*mode=802\.3ad/);
    assert.match(await normalized('br5'), /zone=trusted[^]*method=auto/);
    await print('NetworkManager', [], null);
    assert.match(await normalized('br5'), /dns=10\.5\.0\.53;[^]*route1=0\.0\.0\.0\/0,10\.5\.0\.1,50/);
    assert.match(await normalized('br5-port'), /(master|controller)=br5/);
  });
});
