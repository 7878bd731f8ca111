/** The files that lead from the old addresses of a ring to new ones while it runs. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import type { EngineKind } from '../../../agent/core/conf/engines.ts';
import {
  linksOf,
  model,
  newConf,
  parse,
  plannedChanges,
  setValue,
  type CorosyncConf,
} from '../../../agent/core/conf/index.ts';
import type { EngineStatus } from '../../../agent/core/engine/engine.ts';
import {
  planAddresses,
  proposedIn,
  type AddressRequest,
  type AddressPlan,
} from '../../../agent/changes/addresses-and-names/addresses.ts';
import type { Known } from '../../../agent/changes/addresses-and-names/change-plan.ts';
import { keepsAddresses, nodesLeftBehind, silentLinks } from '../../../agent/core/rollout/links.ts';
import { engineSettings } from '../../../agent/core/engine/settings.ts';
import { compareSettings } from '../../../agent/engine/bundled/compare-settings.ts';
import { nodeId } from '../../../agent/core/totem/ids.ts';

const IDS = [1, 2, 3];

interface Shape {
  readonly engine?: EngineKind;
  readonly transport?: string;
  readonly links?: number;
  readonly away?: readonly number[];
}

function known({ engine = 'totem', transport, links = 1, away = [] }: Shape = {}): Known {
  const used = transport ?? (engine === 'totem' ? 'udpu' : 'knet');
  const addresses = (id: number) =>
    Array.from({ length: links }, (_, link) => ({ link, address: `10.0.${link}.${id}` }));
  const plain = newConf({
    clusterName: 'c',
    transport: used,
    secauth: 'off',
    nodes: IDS.map((id) => ({ nodeId: id, name: `n${id}`, votes: 1, addresses: addresses(id) })),
  });
  const present = used !== 'knet' && links > 1 ? setValue(plain, 'totem', 'rrp_mode', 'passive') : plain;
  const status: EngineStatus = {
    engine,
    state: { kind: 'operational' },
    clusterName: 'c',
    configVersion: 1,
    transport: used,
    ringId: null,
    localNode: nodeId(1),
    members: IDS.map((id) => ({
      nodeId: nodeId(id),
      name: `n${id}`,
      votes: 1,
      local: id === 1,
      addresses: addresses(id),
      state: away.includes(id) ? 'absent' : 'member',
    })),
    links: [2, 3].flatMap((peer) =>
      addresses(peer).map((one) => ({
        ...one,
        peer: nodeId(peer),
        connected: true,
        state: 'up' as const,
        since: null,
        latencyUs: 100,
        mtu: 1500,
        failures: 0,
      })),
    ),
    quorum: { quorate: true, expectedVotes: 3, highestExpected: 3, totalVotes: 3, quorum: 2, flags: [] },
  };
  const facts = new Map(
    IDS.map((id) => [
      id,
      {
        nodeId: id,
        name: `n${id}`,
        disk: null,
        running: 1,
        interfaces: [`10.0.0.${id}/24`, `10.0.1.${id}/24`, `10.9.0.${id}/24`],
      },
    ]),
  );
  return { status, present, facts, history: [] };
}

const MOVED = { n1: '10.9.0.1', n2: '10.9.0.2', n3: '10.9.0.3' };
const move = (addresses: Readonly<Record<string, string>> = MOVED, link = 0): AddressRequest => ({
  kind: 'readdress',
  link,
  addresses,
});

function plan(shape: Shape, request: AddressRequest): AddressPlan {
  const made = planAddresses(known(shape), request);
  assert.ok(made.ok, made.ok ? '' : made.error);
  return made.value;
}
test('is refused while an edit waits for a restart of Corosync: its reloads would fail', () => {
  const state = known({ engine: 'corosync' });
  const kept = { cluster_name: 'c', ip_version: 'ipv6', netmtu: null, transport: 'knet', version: '2' };
  const facts = new Map([...state.facts].map(([id, one]) => [id, id === 2 ? { ...one, kept } : one]));
  const made = planAddresses({ ...state, facts }, move());
  assert.match(
    made.ok ? '' : made.error,
    /wait(s|ing) for Corosync to be restarted on n2: .* Restart Corosync on n2 first/,
  );
});

const refusal = (shape: Shape, request: AddressRequest): string => {
  const made = planAddresses(known(shape), request);
  return made.ok ? 'planned' : made.error;
};
const confOf = (text: string): CorosyncConf => model(parse(text));
const filesOf = ({ after, before, between }: AddressPlan): string[] => [before, ...between, after];

const SHAPES: readonly Shape[] = [
  { transport: 'udpu' },
  { transport: 'udp' },
  { transport: 'knet' },
  { links: 2 },
  ...([{ transport: 'knet', links: 2 }, { engine: 'corosync' }, { engine: 'corosync', links: 2 }] as Shape[]),
];

describe('new addresses for a running ring', () => {
  for (const shape of SHAPES) {
    for (const [name, addresses] of [
      ['all nodes', MOVED],
      ['one node', { n3: '10.9.0.3' }],
    ] as const) {
      const made = (): AddressPlan => plan(shape, move(addresses));
      test(`${JSON.stringify(shape)}: ${name}: no file needs a restart, and each has a link of the one before`, () => {
        const files = filesOf(made());
        for (const [index, text] of files.entries()) {
          const before = files[index - 1];
          if (before === undefined) continue;
          const dialect = shape.engine === 'corosync' ? 'corosync3' : 'bundled';
          const effects = new Set(plannedChanges(before, text, dialect).map(({ effect }) => effect));
          assert.deepEqual(
            [...effects].filter((effect) => effect.endsWith('restart')),
            [],
            `file ${index}`,
          );
          assert.ok(keepsAddresses(before, text), `file ${index} has no address of file ${index - 1}`);
          assert.equal(confOf(text).totem.configVersion, index + 1);
        }
      });

      test(`${JSON.stringify(shape)}: ${name}: the last file differs from the first only in these addresses`, () => {
        const { after, before, version } = made();
        const expected = Object.values(addresses).reduce(
          (one, address) => one.replace(`10.0.0.${address.at(-1)}\n`, `${address}\n`),
          before.replace('config_version: 1', `config_version: ${version}`),
        );
        assert.equal(after, expected);
      });
    }
  }

  test('are proven beside the old ones, and nobody can cancel it once the old ones go', () => {
    for (const engine of ['totem', 'corosync'] as const) {
      const made = plan({ engine }, move());
      const [first, ...later] = made.between;
      const nodes = confOf(first ?? '').nodelist;
      for (const { addresses, nodeId: id } of nodes) {
        const all = addresses.map(({ address }) => address);
        assert.ok(all.includes(`10.0.0.${id}`) && all.includes(`10.9.0.${id}`), all.join());
      }
      const { stages } = made;
      const proof = stages.findIndex(({ steadyMs }) => steadyMs !== undefined);
      assert.equal(stages[proof]?.between, 0);
      assert.ok(stages.every(({ isPastCancel = false }, index) => isPastCancel === index > proof));
      assert.equal(later.length, engine === 'totem' ? 0 : 2);
    }
  });

  test('are proven on the port that is used in the end', () => {
    for (const engine of ['totem', 'corosync'] as const) {
      const [first] = plan({ engine }, move()).between;
      const links = linksOf(first ?? '').filter((link) => link > 0);
      const ports = links.map(
        (link) => confOf(first ?? '').totem.interfaces.find((one) => one.linkNumber === link)?.mcastport,
      );
      assert.ok(engine === 'totem' ? ports.length === 1 : ports.includes(5405), ports.join());
    }
  });

  test('also move bindnetaddr, as the manual of Proxmox VE asks for', () => {
    const state = known();
    const present = state.present.replace('linknumber: 0', 'ringnumber: 0\n    bindnetaddr: 10.0.0.1');
    const made = planAddresses({ ...state, present }, move());
    assert.ok(made.ok, made.ok ? '' : made.error);
    assert.match(made.value.after, /bindnetaddr: 10\.9\.0\.1\n/);
  });

  test('are refused while a node is away, for it would not find the others', () => {
    assert.match(refusal({ away: [3] }, move()), /n3 is offline: .* it would not find the others.*run "pvecm status"/);
  });

  test('are refused when they are on no interface of the node, which are then named', () => {
    assert.match(
      refusal({}, move({ n2: '10.9.0.22' })),
      /^10\.9\.0\.22 is not configured on any interface of n2\. It has 10\.0\.0\.2\/24, /,
    );
  });

  test('are refused for a node that is not there, an address that is none, and no change at all', () => {
    assert.match(
      refusal({}, move({ n4: '10.9.0.4' })),
      /no node of the cluster is named n4\. The nodes are n1, n2, n3/,
    );
    assert.match(refusal({}, move({ n1: '10.9.0' })), /neither an IP address nor a host name/);
    assert.match(refusal({}, move({ n1: '10.0.0.1' })), /nothing to apply/);
  });

  test('are refused where Corosync has one link only, with the other way', () => {
    assert.match(
      refusal({ engine: 'corosync', transport: 'udpu' }, move()),
      /transport udpu, Corosync has only one link.*pvecm conf apply/,
    );
  });

  test('are proposed in a network by the interfaces that each node has', () => {
    const state = known();
    assert.deepEqual(
      proposedIn('10.9.0.0/24', state, (one) => one.startsWith('10.9.')),
      { ok: true, value: MOVED },
    );
    const none = proposedIn('10.8.0.0/24', state, () => false);
    assert.match(none.ok ? '' : none.error, /n1 has no address in 10\.8\.0\.0\/24; n2/);
    const two = proposedIn('10.0.0.0/8', state, () => true);
    assert.match(
      two.ok ? '' : two.error,
      /n1 has several addresses in that network \(10\.0\.0\.1 and .*\): specify which address to use/,
    );
  });
});

describe('a link', () => {
  test('is added with an address for every node, and with udpu as a second ring', () => {
    const request = { kind: 'add-link', link: 1, addresses: MOVED, priority: null } as const;
    assert.match(plan({}, request).after, /rrp_mode: passive/);
    assert.doesNotMatch(plan({ transport: 'knet' }, request).after, /rrp_mode/);
    assert.match(refusal({}, { ...request, addresses: { n1: '10.9.0.1' } }), /n2 needs an address on link 1/);
  });

  test('with a priority, or as a third one, changes udpu to knet, and the running links keep their ports', () => {
    const request = { kind: 'add-link', link: 2, addresses: MOVED, priority: 20 } as const;
    for (const [priority, mode] of [
      [20, 'passive'],
      [null, 'rr'],
    ] as const) {
      const [before, after] = [known({ links: 2 }).present, plan({ links: 2 }, { ...request, priority }).after].map(
        engineSettings,
      );
      assert.ok(before?.ok === true && after?.ok === true);
      for (const [from, to] of [
        [before, after],
        [after, before],
      ] as const) {
        const { effective, needsRestart } = compareSettings(from.value, to.value, nodeId(1));
        assert.deepEqual([needsRestart, effective], [[], to.value]);
      }
      const { linkMode, links, transport } = after.value;
      assert.deepEqual([transport, linkMode, links.map(({ port }) => port)], ['knet', mode, [5405, 5405, 5407]]);
      assert.equal(links[2]?.priority, priority ?? 1);
    }
    assert.match(refusal({ transport: 'udp' }, request), /requires the knet transport\. Set it in corosync\.conf/);
  });

  test('is removed also while a node is away: that one returns on a link that stays', () => {
    const request = { kind: 'remove-link', link: 1 } as const;
    assert.doesNotMatch(plan({ links: 2, away: [3] }, request).after, /ring1_addr|rrp_mode/);
    assert.match(refusal({}, { kind: 'remove-link', link: 0 }), /link 0 is the only link/);
  });

  test('is not left by a node that reaches another one nowhere else', () => {
    const { present, status } = known({ links: 2 });
    const after = plan({ links: 2 }, { kind: 'remove-link', link: 1 }).after;
    assert.deepEqual(nodesLeftBehind(present, after, status), []);
    const links = status.links.map((one) => ({ ...one, connected: one.link === 1 || one.peer !== 3 }));
    assert.deepEqual(nodesLeftBehind(present, after, { ...status, links }), ['n3']);
  });

  test('on which a node is silent is named with its port', () => {
    const { present, status } = known({ links: 2 });
    assert.deepEqual(silentLinks(present, status, IDS), []);
    const links = status.links.map((one) => ({ ...one, connected: one.link === 0 || one.peer !== 3 }));
    assert.deepEqual(silentLinks(present, { ...status, links }, IDS), [
      'n3 is not responding at 10.0.1.3, UDP port 5405 (link 1)',
    ]);
    const alone = status.links.map((one) => ({ ...one, connected: one.link === 0 }));
    assert.deepEqual(silentLinks(present, { ...status, links: alone }, IDS), [
      'no other node is responding to packets sent from 10.0.1.1, UDP port 5405 (link 1)',
    ]);
  });
});
