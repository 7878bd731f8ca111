/** Sends real packets through the rules of guests. The node and its guests are network namespaces around two bridges. */
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { after, before, describe, test } from 'node:test';
import { guestRules } from '../../../agent/core/firewall/guests/card-chains.ts';
import { planGuest } from '../../../agent/core/firewall/guests/plan.ts';
import { guestTables } from '../../../agent/core/firewall/guests/tables.ts';
import { compileHere } from '../../../agent/changes/firewall/compile.ts';
import { digestOf } from '../../../agent/guests/firewall/digest.ts';
import { answerOn, sendFrom, type SentPacket } from './packets.ts';
import { whyNoLab } from '../lab-nodes.ts';

const ON = '[OPTIONS]\nenable: 1\n';
/** `far` is behind the node's second bridge, so the node routes its packets. */
const PLACES = {
  node: { net: 1, host: 1 },
  web: { net: 1, host: 100 },
  db: { net: 1, host: 101 },
  near: { net: 1, host: 9 },
  far: { net: 2, host: 9 },
} as const;
type Place = keyof typeof PLACES;

const nameOf = (place: Place): string => `guest-firewall-${process.pid}-${place}`;
const pathOf = (place: Place): string => `/run/netns/${nameOf(place)}`;
const v4 = (place: Place): string => `10.88.${PLACES[place].net}.${PLACES[place].host}`;
const v6 = (place: Place): string => `fd88:${PLACES[place].net}::${PLACES[place].host}`;
const macOf = (place: Place): string => `02:00:00:00:00:${PLACES[place].host.toString(16).padStart(2, '0')}`;
const inside = (place: Place, script: string, input = ''): string =>
  execFileSync('ip', ['netns', 'exec', nameOf(place), 'sh', '-ec', script], { input, encoding: 'utf8' });

function load(files: { readonly web?: string; readonly db?: string }, cluster = ON): void {
  const rules = (['web', 'db'] as const).flatMap((place) => {
    const cards = [{ slot: 'net0', device: place, mac: macOf(place), addresses: [v4(place), v6(place)] }];
    const texts = { cluster, host: '', guest: files[place] ?? '' };
    const plan = planGuest({ vmid: PLACES[place].host, cards, texts, localNetwork: [] });
    if (!plan.ok) assert.fail(plan.error.reason);
    return plan.value === 'off' ? [] : [guestRules(plan.value, digestOf)];
  });
  inside('node', 'nft -f -', guestTables(rules));
}

/** Sends to each port with TCP and UDP over IPv4 and IPv6, and expects all four to end alike. */
async function outcomes(from: Place, to: Place, ...ports: number[]): Promise<string[]> {
  const packets = ports.flatMap((port) =>
    [v4, v6].flatMap((address) =>
      (['tcp', 'udp'] as const).map((protocol): SentPacket => ({
        source: address(from),
        target: address(to),
        protocol,
        port,
      })),
    ),
  );
  const found = await sendFrom(pathOf(from), packets);
  return ports.map((_, index) => [...new Set(found.slice(4 * index, 4 * index + 4))].join(' or '));
}

const both = (rule: string, port: number): string =>
  ['tcp', 'udp'].map((name) => `${rule} -p ${name} -dport ${port}\n`).join('');

describe('the packets of guests', { skip: whyNoLab }, () => {
  const places = Object.keys(PLACES) as Place[];
  const stops: (() => void)[] = [];
  before(async () => {
    for (const place of places) execFileSync('ip', ['netns', 'add', nameOf(place)]);
    for (const place of places) inside(place, 'ip link set lo up; echo 0 > /proc/sys/net/ipv6/conf/default/accept_dad');
    inside(
      'node',
      `cd /proc/sys/net; test -d bridge || modprobe br_netfilter
      for one in ipv4/ip_forward ipv6/conf/all/forwarding bridge/bridge-nf-call-iptables bridge/bridge-nf-call-ip6tables; do echo 1 > $one; done
      for net in 1 2; do
        ip link add vmbr$net address 02:00:00:00:01:0$net up type bridge mcast_snooping 0
        ip address add 10.88.$net.1/24 dev vmbr$net; ip address add fd88:$net::1/64 dev vmbr$net nodad
      done`,
    );
    for (const place of places.filter((one) => one !== 'node')) {
      const { net } = PLACES[place];
      inside(
        'node',
        `ip link add ${place} master vmbr${net} up type veth peer name eth0 address ${macOf(place)} netns ${nameOf(place)}`,
      );
      inside(
        place,
        `ip link set eth0 up; ip address add ${v4(place)}/24 dev eth0; ip address add ${v6(place)}/64 dev eth0 nodad
        ip route add 10.88.0.0/16 via 10.88.${net}.1; ip route add fd88::/16 via fd88:${net}::1`,
      );
    }
    stops.push(...(await Promise.all(places.map((place) => answerOn(pathOf(place), [80, 81, 82])))));
  });
  after(() => {
    for (const stop of stops) stop();
    for (const place of places) spawnSync('ip', ['netns', 'delete', nameOf(place)]);
  });

  test('incoming rules hold against neighbours, guests, the node and routed senders; answers pass', async () => {
    load(
      { web: ON, db: `${ON}policy_out: DROP\n[RULES]\nGROUP open\n${both('IN REJECT', 81)}` },
      `${ON}[group open]\n${both('IN ACCEPT', 80)}`,
    );
    const found = await Promise.all(
      (['near', 'web', 'node', 'far'] as const).map((from) => outcomes(from, 'db', 80, 81, 82)),
    );
    const bridged = ['ACCEPT', 'REJECT', 'DROP'];
    const routed = ['ACCEPT', 'DROP', 'DROP'];
    assert.deepEqual(found, [bridged, bridged, routed, routed]);
  });

  test('outgoing rules hold towards all of them, and the receiver still decides', async () => {
    load({ web: `${ON}policy_out: DROP\n[RULES]\n${both('OUT ACCEPT', 80)}${both('OUT REJECT', 81)}`, db: ON });
    const found = await Promise.all(
      (['near', 'node', 'far', 'db'] as const).map((to) => outcomes('web', to, 80, 81, 82)),
    );
    const open = ['ACCEPT', 'REJECT', 'DROP'];
    assert.deepEqual(found, [open, open, open, ['DROP', 'REJECT', 'DROP']]);
  });

  test('a guest sends only from its own addresses', async () => {
    inside('web', 'ip address add 10.88.1.66/24 dev eth0; ip address add fd88:1::66/64 dev eth0 nodad preferred_lft 0');
    const foreign = (): Promise<string[]> =>
      sendFrom(pathOf('web'), [
        { source: '10.88.1.66', target: v4('near'), protocol: 'udp', port: 80 },
        { source: 'fd88:1::66', target: v6('near'), protocol: 'udp', port: 80 },
      ]);
    load({ web: ON });
    assert.deepEqual(await foreign(), ['ACCEPT', 'ACCEPT']);
    load({ web: `${ON}ipfilter: 1\nlayer2_protocols: ARP\n` });
    assert.deepEqual(await Promise.all([foreign(), outcomes('web', 'near', 80)]), [['DROP', 'DROP'], ['ACCEPT']]);

    inside('web', 'ip link set eth0 address 02:00:00:00:00:66');
    inside('near', 'ip neighbour flush all');
    load({ web: `${ON}macfilter: 0\n` });
    assert.deepEqual(await outcomes('web', 'near', 80), ['ACCEPT']);
    load({ web: ON });
    assert.deepEqual(await outcomes('web', 'near', 80), ['DROP']);
  });

  test("the node's policy_forward holds for what it routes, not for what it bridges", async () => {
    const around = {
      nodes: [],
      qdevices: [],
      isWitness: false,
      clusterPorts: [{ first: 5405, last: 5405 }],
      sshPorts: [22],
      localNetwork: [],
    };
    const ofNode = compileHere({ cluster: `${ON}policy_forward: DROP\n`, host: '' }, around);
    assert.ok(ofNode.ok);
    inside('node', 'nft -f -', ofNode.value.text);
    load({ db: ON });
    assert.deepEqual(await Promise.all([outcomes('db', 'near', 80), outcomes('db', 'far', 80)]), [
      ['ACCEPT'],
      ['DROP'],
    ]);
  });
});
