import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { describe, test } from 'node:test';
import { diagnose, model, parse } from '../../../agent/core/conf/index.ts';
import { fillAddresses, generateConf, type ClusterForm } from '../../../agent/core/conf/new-file.ts';
import { generateForm, generateText, UUID } from './cluster-forms.ts';

/** The first line of a fixture names its origin. */
const readFixture = (name: string): string =>
  readFileSync(new URL(`../../fixtures/new-conf/${name}.conf`, import.meta.url), 'utf8').replace(/^#.*\n/, '');
const nodesNamed = (...names: string[]) => names.map((name) => ({ name, addresses: [] }));
const PAIR: ClusterForm = {
  name: 'web',
  target: 'pacemaker',
  subnets: ['10.0.0.0/24', '10.0.1.0/24'],
  nodes: nodesNamed('n1', 'n2'),
};

function listErrors(changes: Partial<ClusterForm>): Record<string, string> {
  const generated = generateConf({ ...PAIR, ...changes }, UUID);
  return generated.ok ? {} : Object.fromEntries(generated.error);
}
const withAddress = (address: string): Partial<ClusterForm> => ({
  nodes: [...nodesNamed('n1'), { name: 'n2', addresses: [address] }],
});

describe('a new corosync.conf', () => {
  test('equals the file of pcs, without the log file whose directory depends on the distribution', () => {
    assert.equal(generateText(PAIR), readFixture('pcs').replace(/^.*logfile:.*\n/gm, ''));
  });

  test('equals the file of Proxmox VE', () => {
    const text = generateText({ ...PAIR, name: 'virt', target: 'proxmox', nodes: nodesNamed('pve1', 'pve2') });
    assert.equal(text.trimEnd(), readFixture('proxmox').trimEnd());
  });

  test('has the requested nodes and links, and no error or warning, for 150 seeded forms', () => {
    for (let seed = 1; seed <= 150; seed += 1) {
      const form = generateForm(seed);
      const text = generateText(form);
      const reader = { proxmox: form.target === 'proxmox', hasTree: form.target === 'agent' };
      const dialects = form.target === 'agent' ? (['corosync3', 'bundled'] as const) : (['corosync3'] as const);
      const findings = dialects.flatMap((dialect) => diagnose(text, { ...reader, dialect }));
      assert.deepEqual(
        findings.filter(({ severity }) => severity !== 'info').map(({ message }) => message),
        [],
        `seed ${seed}`,
      );
      assert.deepEqual(
        model(parse(text)).nodelist.map(({ addresses, name }) => [name, addresses.length]),
        form.nodes.map(({ name }) => [name, form.subnets.length]),
      );
    }
  });

  test('empty addresses continue after the previous node, and skip typed ones', () => {
    const nodes = [
      { name: 'a', addresses: ['10.0.0.11', ''] },
      { name: 'b', addresses: ['', ''] },
      { name: 'c', addresses: ['10.0.0.12', 'fd00::1'] },
    ];
    assert.deepEqual(fillAddresses({ ...PAIR, subnets: ['10.0.0.7/24', 'fd00::/64'], nodes }), [
      ['10.0.0.11', 'fd00::2'],
      ['10.0.0.13', 'fd00::3'],
      ['10.0.0.12', 'fd00::1'],
    ]);
  });

  test('host names and routed addresses need no subnet', () => {
    const nodes = [
      { name: 'a.example.com', addresses: ['a.example.com', '10.1.0.1'] },
      { name: 'b.example.com', addresses: ['b.example.com', '10.2.0.1'] },
    ];
    assert.deepEqual(listErrors({ subnets: ['', ''], nodes }), {});
  });

  const BAD_INPUT: readonly (readonly [Partial<ClusterForm>, field: string, error: RegExp])[] = [
    [{ name: ' ' }, 'name', /Enter a cluster name/],
    [{ name: 'a\n}' }, 'name', /letters, digits/],
    [{ name: 'sixteen-letters-x', target: 'proxmox' }, 'name', /up to 15/],
    [{ nodes: nodesNamed('n1', 'N1') }, 'node 1', /already named/],
    [{ nodes: nodesNamed('n1', 'n2.example.com'), target: 'proxmox' }, 'node 1', /without its domain/],
    [{ nodes: nodesNamed('n1', 'n 2') }, 'node 1', /host name/],
    [{ nodes: [] }, 'nodes', /at least one node/],
    [{ subnets: ['10.0.0.0'] }, 'subnet 0', /such as/],
    [{ subnets: ['10.0.0.0/33'] }, 'subnet 0', /such as/],
    [{ subnets: ['127.0.0.0/8'] }, 'subnet 0', /such as/],
    [{ subnets: ['10.0.0.0/16', '10.0.1.0/24'] }, 'subnet 1', /This subnet overlaps link 0/],
    [
      { subnets: ['10.0.0.0/30'], nodes: nodesNamed('a', 'b', 'c') },
      'address 2 0',
      /no free address in 10\.0\.0\.0\/30 after/,
    ],
    [withAddress('10.0.0.256'), 'address 1 0', /valid IP address/],
    [withAddress('10.0.0.2/24'), 'address 1 0', /without a prefix length/],
    [withAddress('10.0.0.255'), 'address 1 0', /This is not a host address in 10\.0\.0\.0\/24/],
    [withAddress('192.168.1.2'), 'address 1 0', /This is not a host address/],
    [withAddress('localhost'), 'address 1 0', /loopback/],
    [{ subnets: [''], nodes: nodesNamed('a') }, 'address 0 0', /Enter an IP address/],
    [{ subnets: [''], nodes: ['a', 'b'].map((name) => ({ name, addresses: ['fd00::1'] })) }, 'address 1 0', /in use/],
    [
      { subnets: [''], nodes: ['10.0.0.1', 'fd00::1'].map((ip, index) => ({ name: `n${index}`, addresses: [ip] })) },
      'address 1 0',
      /IPv4 address/,
    ],
  ];
  test('bad input gets one error, at its field', () => {
    for (const [changes, field, error] of BAD_INPUT) {
      const errors = listErrors(changes);
      assert.deepEqual(Object.keys(errors), [field], JSON.stringify(changes));
      assert.match(errors[field] ?? '', error);
    }
  });
});
