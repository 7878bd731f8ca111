import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  addInterfacesAddress,
  moveInterfacesAddress,
  type AddressMove,
} from '../../../agent/core/changes/addresses/edit-interfaces.ts';

const path = '/etc/network/interfaces';
const from = { address: '10.0.0.2', prefix: 24 };
const SAME_SUBNET: AddressMove = { device: 'vmbr0', from, to: { address: '10.0.0.102', prefix: 24 }, gateway: null };
const NEW_SUBNET: AddressMove = {
  device: 'vmbr0',
  from,
  to: { address: '10.9.0.2', prefix: 16 },
  gateway: { from: '10.0.0.1', to: '10.9.0.1' },
};

function move(text: string, wanted = SAME_SUBNET): string {
  const edited = moveInterfacesAddress([{ path, text }], wanted);
  return edited.ok ? edited.value.text : `refused: ${edited.error}`;
}

function add(text: string): string {
  const edited = addInterfacesAddress([{ path, text }], 'eno3', { address: '10.5.0.2', prefix: 24 });
  return edited.ok ? edited.value.text : `refused: ${edited.error}`;
}

const BEFORE = [
  '# was 10.0.0.2\nsource /etc/network/interfaces.d/*',
  'auto bond0\niface bond0 inet manual\n  bond-slaves eno1 eno2\n  post-up ip link set \\\n    bond0 txqueuelen 9',
  'auto vmbr0.20\niface vmbr0.20 inet static\n  address 10.0.0.20/32',
  'allow-ovs vmbr1\niface vmbr1 inet manual\n  ovs_type OVSBridge\n#storage',
  'iface vmbr0 inet6 static\n  address 2001:db8::2\n  netmask 64\n  gateway 2001:db8::1',
];

const STANZAS = [
  [
    'iface vmbr0 inet static\n\taddress 10.0.0.2/24\n\tgateway 10.0.0.1',
    'iface vmbr0 inet static\n\taddress 10.9.0.2/16\n\tgateway 10.9.0.1',
  ],
  [
    'iface vmbr0\n address  10.0.0.2/24 # lan\n gateway 10.0.0.1  ',
    'iface vmbr0\n address  10.9.0.2/16 # lan\n gateway 10.9.0.1  ',
  ],
  [
    'iface vmbr0 inet static\naddress 10.0.0.2\n\nnetmask 255.255.255.0\nnetwork 10.0.0.0\nbroadcast 10.0.0.255\ngateway 10.0.0.1\ndns-nameservers 10.0.0.1',
    'iface vmbr0 inet static\naddress 10.9.0.2\n\nnetmask 255.255.0.0\nnetwork 10.9.0.0\nbroadcast 10.9.255.255\ngateway 10.9.0.1\ndns-nameservers 10.0.0.1',
  ],
  [
    'iface vmbr0:1 inet static\n address 10.0.0.2\n netmask 24\n gateway 10.0.0.1',
    'iface vmbr0:1 inet static\n address 10.9.0.2\n netmask 16\n gateway 10.9.0.1',
  ],
] as const;

test('a move changes its own words only, whatever surrounds the stanza and however lines end', () => {
  for (const [stanza, moved] of STANZAS)
    for (let mask = 0; mask < 2 ** (BEFORE.length + 2); mask += 1) {
      const end = mask & 1 ? '\r\n' : '\n';
      const others = BEFORE.filter((_, index) => mask & (4 << index));
      const fileWith = (own: string): string =>
        `${others.toSpliced(mask % 3, 0, own).join('\n\n')}${mask & 2 ? '\n' : ''}`.replaceAll('\n', end);
      assert.equal(move(fileWith(stanza), NEW_SUBNET), fileWith(moved));
      assert.equal(move(fileWith(stanza)), fileWith(stanza.replace('10.0.0.2', '10.0.0.102')));
    }
});

test('the included file that has the address is the one that changes', () => {
  const files = [
    { path, text: 'source interfaces.d/*\n' },
    { path: `${path}.d/lan`, text: STANZAS[0][0] },
  ];
  const edited = moveInterfacesAddress(files, SAME_SUBNET);
  assert.equal(edited.ok && edited.value.before.path, `${path}.d/lan`);
});

test('what is not understood is refused with its line', () => {
  const stanza = 'iface vmbr0 inet static\n address 10.0.0.2/24\n gateway 10.0.0.1\n';
  const cases = [
    ['iface vmbr0 inet dhcp\n', /no stanza of vmbr0/],
    ['iface vmbr0 inet dhcp\n address 10.0.0.2/24\n', /line 1 .* not a static/],
    [`${stanza} post-up iptables -t nat -A POSTROUTING -j SNAT --to 10.0.0.2\n`, /line 4 .* also uses 10.0.0.2/],
    [`${stanza}iface vx0\n vxlan-local-tunnelip 10.0.0.2\n`, /line 5 .* also uses/],
    [`${stanza} up ip route add 10.8.0.0/24 via 10.0.0.1\n`, /also uses the old gateway/],
    [`${stanza} pointopoint 10.0.0.1\n`, /point-to-point/],
    [stanza + stanza, /repeats the address/],
    [`%for v in range(3):\n${stanza}`, /template/],
    [`mapping eth0\n script x\n${stanza}`, /mapping/],
    [stanza.replace('address ', 'address \\\n'), /single value/],
    [`${stanza} address 10.0.0.7\n netmask 255.255.255.0\n`, /several addresses/],
    [`# This file is generated from information provided by the datasource.\n${stanza}`, /another program/],
  ] as const;
  for (const [text, reason] of cases) assert.match(move(text, NEW_SUBNET), reason);
});

test('a comment may name the old address, and a name server on the node follows it', () => {
  const text = (own: string): string =>
    `iface vmbr0 inet static\n address ${own}/24\n bridge-ports eno1 # cable of 10.0.0.2\n dns-nameservers ${own} 10.0.0.20\n`;
  assert.equal(move(text('10.0.0.2')), text('10.0.0.102'));
});

test('a stanza without an address takes one: with a comment, as static, and as an internal port of Open vSwitch', () => {
  assert.equal(
    add('iface eno3 inet manual # spare\n'),
    'auto eno3\niface eno3 inet static # spare\n\taddress 10.5.0.2/24\n',
  );
  assert.equal(
    add('auto eno3\niface eno3 inet static\n'),
    'auto eno3\niface eno3 inet static\n\taddress 10.5.0.2/24\n',
  );
  const port = (stanza: string, type: string): string =>
    `allow-vmbr1 eno3\n${stanza}\n ovs_type ${type}\n ovs_bridge vmbr1\niface vmbr1 inet manual\n ovs_ports eno3\n`;
  assert.equal(
    add(port('iface eno3 inet manual', 'OVSIntPort')),
    port('iface eno3 inet static\n address 10.5.0.2/24', 'OVSIntPort'),
  );
  assert.match(add(port('iface eno3 inet manual', 'OVSPort')), /already uses eno3/);
});

test('a free interface gets a static stanza and starts at boot', () => {
  assert.equal(
    add('iface eno3 inet manual\r\n  mtu 9000\r\n'),
    'auto eno3\r\niface eno3 inet static\r\n  address 10.5.0.2/24\r\n  mtu 9000\r\n',
  );
  assert.equal(add('auto lo eno3\niface eno3'), 'auto lo eno3\niface eno3 inet static\n\taddress 10.5.0.2/24');
  assert.equal(
    add('auto eno3.5\nsource x/*'),
    'auto eno3.5\nsource x/*\n\nauto eno3\niface eno3 inet static\n\taddress 10.5.0.2/24\n',
  );
  for (const text of [
    'iface b\n bridge-ports eno2 eno3\n',
    'iface eno3 inet manual\n bond-master b\n',
    'iface eno3 inet dhcp\n',
    'iface b\n bridge_ports regex eno.*\n',
  ])
    assert.match(add(text), /^refused: line \d of .* already/);
});
