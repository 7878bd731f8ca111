/** The rules that move a card's settings to a bridge. The files have the form of Debian's installer (netcfg) and of hosters' guides. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { describe, test } from 'node:test';
import { ruleOnlyForCard } from '../../../agent/changes/bridge/plan-node.ts';
import { lostSettings, readCards, type Card } from '../../../agent/changes/bridge/card.ts';
import { filesByHand, type CardSource } from '../../../agent/changes/bridge/files/by-hand.ts';
import { bridgeByIfupdown, INTERFACES, sourcesOf } from '../../../agent/changes/bridge/files/ifupdown.ts';
import type { Rewritten } from '../../../agent/core/changes/addresses/network-file.ts';
import { bridgeByNetworkd, iaidIn } from '../../../agent/changes/bridge/files/networkd.ts';
import { trialScript } from '../../../agent/changes/bridge/trial-script.ts';
import { createInTurn } from '../../../electron/host/drivers/agent/bridge.ts';

const card: Card = {
  name: 'eno1',
  index: 2,
  mac: '02:00:00:00:00:01',
  mtu: 1500,
  kind: null,
  master: null,
  addresses: [{ cidr: '192.0.2.10/24', isDynamic: false }],
  routes: [
    { family: 4, to: 'default', via: '192.0.2.1', table: 'main', metric: null, isOnLink: true, isDynamic: false },
  ],
};
const filesOf = (rewritten: Rewritten): Record<string, string> =>
  Object.fromEntries(
    (rewritten.ok ? rewritten.value.files : assert.fail(rewritten.error)).map(({ path, text }) => [path, text]),
  );
const whyNot = (rewritten: Rewritten): string => (rewritten.ok ? assert.fail('it was rewritten') : rewritten.error);

describe('ifupdown', () => {
  const rewrite = (text: string, of = card): Rewritten => bridgeByIfupdown([{ path: INTERFACES, text }], of, 'vmbr0');
  const rewritten = (text: string, of = card): string => filesOf(rewrite(text, of))[INTERFACES] ?? '';
  const options = (indent: string): string =>
    ['bridge_ports eno1', `bridge_hw ${card.mac}`, 'bridge_stp off', 'bridge_fd 0', 'bridge_waitport 30 eno1']
      .map((one) => `${indent}${one}\n`)
      .join('');
  const head = `# This file describes the network interfaces available on your system
# and how to activate them. For more information, see interfaces(5).

source /etc/network/interfaces.d/*

# The loopback network interface
auto lo
iface lo inet loopback

# The primary network interface
`;
  const port = 'iface eno1 inet manual\n\nauto vmbr0\n';
  const settings = `\taddress 192.0.2.10/24
\tgateway 192.0.2.1
\t# dns-* options are implemented by the resolvconf package, if installed
\tdns-nameservers 192.0.2.1
`;
  const installed = `${head}allow-hotplug eno1\niface eno1 inet static\n${settings}`;

  test("the installer's static address moves, and all comments stay", () =>
    assert.equal(rewritten(installed), `${head}${port}iface vmbr0 inet static\n${options('\t')}${settings}`));

  test("the installer's DHCP and automatic IPv6 move", () =>
    assert.equal(
      rewritten(
        `${head}allow-hotplug eno1\niface eno1 inet dhcp\n# This is an autoconfigured IPv6 interface\niface eno1 inet6 auto\n`,
      ),
      `${head}${port}iface vmbr0 inet dhcp\n${options('    ')}# This is an autoconfigured IPv6 interface\niface vmbr0 inet6 auto\n`,
    ));

  test('CRLF, a BOM and a missing last newline give the same file', () => {
    for (const saved of [installed.replaceAll('\n', '\r\n'), `\uFEFF${installed}`, installed.trimEnd()])
      assert.equal(rewritten(saved), rewritten(installed));
  });

  test("a hoster's routes move, and the settings of the hardware stay with the card", () => {
    const text = rewritten(`auto lo eno1 eno10
iface eno1 inet static
  address 192.0.2.10
  netmask 255.255.255.192
  up route add -net 192.0.2.0 netmask 255.255.255.192 gw 192.0.2.1 dev eno1
  post-up /sbin/ethtool -K $IFACE tso off
iface eno1 inet6 static
  address 2001:db8::2/64
  post-up /sbin/ip -f inet6 route add default \\
    via 2001:db8:ff::ff dev eno1 || true
iface eno10 inet dhcp
`);
    for (const part of [
      'auto lo eno10\n',
      '192.0.2.1 dev vmbr0\n',
      '-K eno1 tso',
      '::ff dev vmbr0 || true\niface eno10 inet dhcp\n',
    ])
      assert.ok(text.includes(part), `${part} in ${text}`);
  });

  test('aliases in an included file move, and the port gets the MTU', () => {
    const alias = {
      path: `${INTERFACES}.d/failover`,
      text: 'auto eno1:0\niface eno1:0 inet static\n address 192.0.2.11/32\n',
    };
    const result = bridgeByIfupdown([{ path: INTERFACES, text: installed }, alias], { ...card, mtu: 9000 }, 'vmbr0');
    assert.equal(filesOf(result)[alias.path], alias.text.replaceAll('eno1', 'vmbr0'));
    assert.match(filesOf(result)[INTERFACES] ?? '', /\tpre-up ip link set dev eno1 mtu 9000\n/);
    assert.deepEqual(result.ok && result.value.aliases, [':0']);
  });

  test('a card without a stanza gets a bridge without an address', () =>
    assert.equal(rewritten(head), `${head}\nauto vmbr0\niface vmbr0 inet manual\n${options('    ')}`));

  test('included files are found beside the file that names them', () =>
    assert.deepEqual(
      sourcesOf({ path: INTERFACES, text: 'source-directory interfaces.d\n# source no\nsource /x/*.cfg' }),
      [
        { pattern: '/etc/network/interfaces.d', isDirectory: true },
        { pattern: '/x/*.cfg', isDirectory: false },
      ],
    ));

  test('what is not fully understood is named', () => {
    const more = [
      '\tbond-slaves a b',
      '\twpa-ssid home',
      '\tup /usr/local/bin/firewall',
      '\tup ip route add 10.0.0.0/8 dev eno1; reboot',
      'iface eno1 inet ppp',
      'iface eno1 inet6 static inherits other',
      'iface eno1.5 inet manual',
      'mapping eno*',
      'auto /en*=eth',
      'iface vmbr0 inet manual',
    ];
    for (const line of more)
      assert.match(whyNot(rewrite(`${installed}${line}\n`)), /^line 17 of \/etc\/network\/interfaces /, line);
    const generated = `# This file is generated from information provided by the datasource.  Changes\n${installed}`;
    assert.match(whyNot(rewrite(generated)), /another program writes/);
    assert.match(whyNot(rewrite(`# M\uFFFDller\n${installed}`)), /not UTF-8 text/);
  });

  test('a file that the next boot writes anew is not changed', () => {
    const inRun = { path: '/run/network/interfaces.d/eno1', text: 'auto eno1\niface eno1 inet dhcp\n' };
    assert.match(whyNot(bridgeByIfupdown([{ path: INTERFACES, text: head }, inRun], card, 'vmbr0')), /at each boot/);
    assert.match(whyNot(rewrite(`# It is generated on each boot.\n${installed}`)), /another program writes/);
  });

  test('an address that did not start at boot is not started with the bridge', () => {
    const failover = 'iface eno1:0 inet static\n address 192.0.2.11/32\n';
    assert.match(whyNot(rewrite(installed + failover)), /eno1:0 is not set to start at boot/);
    assert.match(rewritten(`${head}iface eno1 inet manual\n`), /auto vmbr0/);
  });

  test('a VLAN is left to a person', () =>
    assert.match(whyNot(rewrite(installed, { ...card, kind: 'vlan' })), /is a VLAN/));
});

describe('systemd-networkd', () => {
  const folder = '/etc/systemd/network';
  const path = `${folder}/10-uplink.network`;
  const settings =
    '[Network]\nAddress=2001:db8::2/64\nGateway=fe80::1\n\n[Address]\nAddress=192.0.2.10\nPeer=192.0.2.1/32\n';
  const own = `[Match]\nName=eno1\n\n${settings}`;
  const port = '[Match]\nName=eno1\n\n[Network]\nBridge=vmbr0\n';
  const rewrite = (text: string, iaid: number | null = null): Rewritten =>
    bridgeByNetworkd({ path, text }, card, 'vmbr0', iaid);

  test("the card's own file becomes that of the port", () => {
    for (const saved of [own, own.replaceAll('\n', '\r\n'), `\uFEFF${own.trimEnd()}`])
      assert.deepEqual(filesOf(rewrite(saved)), {
        [`${folder}/05-vmbr0.netdev`]: `[NetDev]\nName=vmbr0\nKind=bridge\nMACAddress=${card.mac}\n`,
        [`${folder}/05-vmbr0.network`]: `[Match]\nName=vmbr0\n\n${settings}`,
        [path]: port,
      });
  });

  test('a file that may match others stays, and the new ones sort before it', () => {
    for (const match of ['Name=en*', `MACAddress=${card.mac}`]) {
      const shared = { path: `${folder}/01-all.network`, text: `[Match]\n${match}\n${settings}` };
      const files = filesOf(bridgeByNetworkd(shared, card, 'vmbr0', null));
      assert.equal(files[`${folder}/00-vmbr0-port.network`], port);
      assert.equal(files[shared.path], undefined);
    }
  });

  test('DHCP keeps its client id', () => {
    const iaid = iaidIn('ADDRESS=192.0.2.10\nCLIENTID=ff0000010200020000ab11\n');
    const files = filesOf(rewrite('[Match]\nName=eno1\n[Network]\nDHCP=yes\n', iaid));
    assert.match(files[`${folder}/05-vmbr0.network`] ?? '', /\[DHCPv4\]\nIAID=258\n/);
    assert.equal(iaidIn('CLIENTID=01020000000001\n'), null);
  });

  test('what is not fully understood is named', () => {
    for (const line of ['VLAN=vlan5', 'Bond=bond0', 'DHCPServer=yes', '[SR-IOV]', 'DNS=192.0.2.1 \\', 'words'])
      assert.match(whyNot(rewrite(`[Match]\nName=eno1\n[Network]\n${line}\n`)), /^line 4 of /, line);
  });
});

describe('the files to write by hand', () => {
  const NONE = {
    files: [],
    id: null,
    iaid: null,
    isIfupdown2: false,
    servers: ['192.0.2.53'],
    domains: ['example.org'],
  };
  const bond = { ...card, name: 'bond0', kind: 'bond' };
  const printed = (source: Pick<CardSource, 'program'> & Partial<CardSource>, of = card): string =>
    filesByHand({ ...NONE, ...source }, of, 'vmbr0').reduce((all, { path, text }) => `${all}--- ${path}\n${text}`, '');

  test('without a file of the card have its address, gateway, MAC address and name servers, and call no bond a card', () => {
    for (const program of ['ifupdown', 'systemd-networkd', 'netplan', 'NetworkManager'] as const) {
      for (const part of [
        /192\.0\.2\.10\/24/,
        /192\.0\.2\.1\b/,
        /02:00:00:00:00:01/,
        /eno1/,
        /192\.0\.2\.53/,
        /example\.org/,
      ])
        assert.match(printed({ program }), part, program);
      assert.doesNotMatch(printed({ program }, bond), /ethernets|type=ethernet|parameters:/, program);
    }
  });

  test('of ifupdown leave its options to a bond, and lose no line', () => {
    const options = ['bond-slaves eno1 eno2', 'bond-mode 802.3ad', 'pre-up /root/tune']
      .map((one) => `  ${one}\n`)
      .join('');
    const moving = '  address 192.0.2.10/24\n  dns-nameservers 192.0.2.1\n';
    const alias = 'iface bond0:1 inet static\n  address 192.0.2.11/24\n';
    const text = `auto lo bond0 bond0:1\niface bond0 inet static\n${moving}${options}  up /root/nat bond0\n${alias}`;
    const all = printed({ program: 'ifupdown', files: [{ path: `${INTERFACES}.d/50-cloud-init`, text }] }, bond);
    assert.ok(all.includes(`auto lo\nauto bond0\niface bond0 inet manual\n${options}\n`), all);
    assert.ok(all.includes(`${moving}  up /root/nat vmbr0\n${alias.replace('bond0', 'vmbr0')}auto vmbr0:1\n`), all);
    assert.match(all, /auto vmbr0\niface vmbr0 inet static\n +bridge_ports bond0[^]*network: \{config: disabled\}/);
  });

  test('of ifupdown still make a VLAN at boot, for which the bridge would wait', () => {
    const files = [{ path: INTERFACES, text: 'auto bond0.30\niface bond0.30 inet static\n  address 192.0.2.10/24\n' }];
    const all = printed({ program: 'ifupdown', files }, { ...bond, name: 'bond0.30', kind: 'vlan' });
    assert.match(all, /auto bond0\.30\niface bond0\.30 inet manual\n[^]*bridge_ports bond0\.30/);
  });

  test('of netplan follow anchors, several files and a card with another id, and keep the lease', () => {
    const files = [
      {
        path: '/etc/netplan/1.yaml',
        text: 'network:\n  ethernets:\n    lan:\n      match: {name: eno1}\n      nameservers: &dns {addresses: [192.0.2.1]}\n    wan:\n      nameservers: *dns\n',
      },
      { path: '/etc/netplan/2.yaml', text: 'network:\n  ethernets:\n    lan: {dhcp4: yes}\n' },
    ];
    const all = printed({ program: 'netplan', files, id: 'lan', iaid: 7 });
    assert.match(
      all,
      /"netplan try"\.[^]*wan:\s+nameservers:\s+addresses:\s+- 192\.0\.2\.1\s+bridges:\s+vmbr0:\s+interfaces: \[ lan \]/,
    );
    assert.match(all, /2\.yaml[^]*lan: \{\}\s+bridges:\s+vmbr0:\s+dhcp4: yes[^]*iaid\.conf\n\[DHCPv4\]\nIAID=7/);
  });

  test('of systemd-networkd leave its VLANs to the card, and sort before its file', () => {
    const files = [
      {
        path: '/etc/systemd/network/00-eno1.network',
        text: '[Match]\nName=en*\n[Network]\nVLAN=v7\nDNS=192.0.2.1 \\\n 192.0.2.2\n',
      },
    ];
    const all = printed({ program: 'systemd-networkd', files });
    assert.match(
      all,
      /\[Network\]\nDNS=192\.0\.2\.1 +192\.0\.2\.2\n--- \S+00-00-vmbr0-port\.network[^]*Bridge=vmbr0\nVLAN=v7\n$/,
    );
  });
});

test('the route to a gateway comes before the routes through it', () => {
  const links = [{ ifindex: 2, ifname: 'eno1', link_type: 'ether', mtu: 1500, addr_info: [] }];
  const routes = [
    { dst: 'default', gateway: '192.0.2.254', dev: 'eno1' },
    { dst: '192.0.2.254', dev: 'eno1' },
  ];
  const [read] = readCards(JSON.stringify(links), { 4: JSON.stringify(routes), 6: '' });
  assert.deepEqual(
    read?.routes.map(({ to }) => to),
    ['192.0.2.254', 'default'],
  );
});

test('the app lets no node lead its own trial while it is connected to another', async () => {
  const calls: string[] = [];
  const leader = (node: string) => ({
    node,
    create: (cards: object) => Promise.resolve(void calls.push(`${node}: ${Object.keys(cards).join()}`)),
  });
  const cards = { a: 'eno1', b: 'eno1', c: 'eno1' };
  await createInTurn(leader('a'), () => [leader('a'), leader('b')], cards);
  await createInTurn(leader('a'), () => [leader('a')], cards);
  assert.deepEqual(calls, ['a: b,c', 'b: a', 'a: a,b,c']);
});

test("the rollback of ifupdown restores the card's way to its link-local address", () => {
  const trial = { program: 'ifupdown', files: [], aliases: [], card, bridge: 'b', folder: '/x', withinS: 10 } as const;
  assert.match(trialScript(trial), /> addr_gen_mode[^]*ifdown[^]*switch_back\(\)[^]*cat addr_gen_mode > [^]* ifup /);
});

test('all that a bridge lacks is named', () => {
  assert.deepEqual(lostSettings(card, { ...card, name: 'vmbr0' }), []);
  assert.deepEqual(lostSettings(card, { ...card, addresses: [], routes: [], mtu: 1400, mac: '' }), [
    'the address 192.0.2.10/24',
    'the IPv4 route to default via 192.0.2.1',
    'the MTU 1500',
    `the MAC address ${card.mac}`,
  ]);
});

test(
  'names stay text in the script of a trial',
  { skip: process.platform === 'win32' && 'it needs a POSIX shell' },
  () => {
    for (const program of ['ifupdown', 'systemd-networkd'] as const) {
      const files = [{ path: '/etc/a "b', text: '' }];
      const input = trialScript({
        program,
        files,
        aliases: [':('],
        card: { ...card, name: "e'(" },
        bridge: 'b',
        folder: '/x',
        withinS: 10,
      });
      assert.equal(spawnSync('sh', ['-n'], { input, encoding: 'utf8' }).stderr, '');
    }
  },
);

test('each firewall rule for the card needs its like for the bridge', () => {
  const found = (...lines: string[]): string | null => ruleOnlyForCard(lines.join('\n'), 'eth0', 'vmbr0');
  const rule = (name: string, port: number): string => `iifname "${name}" tcp dport ${port} accept`;
  assert.equal(found(rule('eth0', 22), rule('vmbr0', 80)), rule('eth0', 22));
  assert.equal(found(`${rule('eth0', 22)} comment "line 4"`, `${rule('vmbr0', 22)} comment "line 5"`), null);
  assert.equal(found('iifname { "eth0", "vmbr0" } accept', rule('eth01', 22), rule('eth0.5', 22), '# eth0'), null);
  assert.equal(found('-A INPUT -i eth+ -j DROP'), '-A INPUT -i eth+ -j DROP');
});
