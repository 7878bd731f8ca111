/** Tests firewall files near the size that /etc/pve takes. Work in the square of that size would take many minutes. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import * as fc from 'fast-check';
import { compileHere } from '../../../agent/changes/firewall/compile.ts';
import { diagnoseFirewall, MAX_RULES, readRange } from '../../../agent/core/firewall/conf/index.ts';
import { addressElements } from '../../../agent/core/firewall/rules/ranges.ts';

const AROUND = {
  nodes: ['192.0.2.1'],
  qdevices: [],
  isWitness: false,
  clusterPorts: [{ first: 5403, last: 5412 }],
  sshPorts: [22],
  localNetwork: ['192.0.2.0/24'],
};
const ON = '[OPTIONS]\nenable: 1\n';

const lines = (count: number, line: (index: number) => string): string =>
  Array.from({ length: count }, (_, index) => `${line(index)}\n`).join('');
/** No two of these are neighbours, so they do not join into ranges. */
const address = (index: number): string => `100.64.${Math.floor(index / 100)}.${(index % 100) * 2 + 1}`;

function rulesOf(cluster: string): string {
  const made = compileHere({ cluster: `${ON}${cluster}`, host: '' }, AROUND);
  return made.ok ? made.value.text : assert.fail(made.error.message);
}

describe('a large firewall file', () => {
  test('a long set stands once in the rules, however many use it', () => {
    const set = `[IPSET spam]\n${lines(300, address)}2001:db8::1\n`;
    const text = rulesOf(`${set}[RULES]\nIN DROP -source +spam -log info\nOUT REJECT -dest +spam\n`);
    const elements = Array.from({ length: 300 }, (_, index) => address(index)).join(', ');
    assert.ok(text.includes(`  set list-1 {\n    type ipv4_addr; elements = { ${elements} }\n  }\n`));
    assert.equal(text.split(`${address(7)},`).length, 2);
    assert.match(text, /^ {4}ip saddr @list-1 limit .* log .*\n {4}ip saddr @list-1 drop /m);
    assert.match(text, /^ {4}ip daddr @list-1 goto refuse /m);
    assert.match(text, /^ {4}ip6 saddr \{ 2001:db8:0:0:0:0:0:1 \} drop /m);
  });

  test('a long list of ports in a group stands once, and each use has its own interface', () => {
    const ports = Array.from({ length: 60 }, (_, index) => `${1000 + index * 10}:${1001 + index * 10}`).join();
    const group = `[group web]\nIN ACCEPT -p tcp -dport ${ports}\nIN DROP -i eno9\n`;
    const text = rulesOf(`${group}[RULES]\nGROUP web -i eno1\nGROUP WEB -i eno2\n`);
    assert.match(text, /type inet_service; flags interval; elements = \{ 1000-1001, 1010-1011, /);
    assert.deepEqual(text.match(/iifname "eno.*(?= comment)/g), [
      'iifname "eno1" tcp dport @list-1 accept',
      'iifname "eno9" drop',
      'iifname "eno2" tcp dport @list-1 accept',
      'iifname "eno9" drop',
    ]);
  });

  test('groups that make too many rules are refused at the line that passes the limit', () => {
    const file = (uses: number): string =>
      `${ON}[group big]\n${lines(MAX_RULES / 100, () => 'IN DROP -p udp')}[RULES]\n|GROUP big\n${lines(uses, () => 'GROUP big')}`;
    const found = (uses: number): unknown[] =>
      diagnoseFirewall(file(uses), { file: 'cluster.fw', cluster: '' })
        .filter(({ rule }) => rule !== 'never-asked')
        .map(({ line, rule }) => [line, rule]);
    assert.deepEqual(found(100), []);
    assert.deepEqual(found(150), [[MAX_RULES / 100 + 106, 'too-many-rules']]);
    const made = compileHere({ cluster: file(150), host: '' }, AROUND);
    assert.match(made.ok ? '' : made.error.message, /limit of 100000 rules/);
  });

  test('many aliases, exclusions and spaces are read', () => {
    const begun = performance.now();
    const aliases = `[ALIASES]\n${lines(25_000, (index) => `host${index} ${address(index)}`)}`;
    const set = `[IPSET rest]\n100.64.0.0/16\n${lines(25_000, (index) => `!host${index}`)}`;
    const option = `log_ratelimit: enable=1,${' '.repeat(200_000)}burst=7  # spaces\n`;
    const text = rulesOf(`${option}${aliases}${set}[RULES]\nIN DROP -source +rest -log info\n`);
    assert.match(text, /elements = \{ 100\.64\.0\.0, 100\.64\.0\.2, .*, 100\.64\.249\.200-100\.64\.255\.255 \}/);
    assert.match(text, / burst 7 packets /);
    assert.ok(performance.now() - begun < 30_000, 'it takes about one second');
  });

  test('exclusions leave exactly the addresses that none of them names', async () => {
    const spans = fc.array(fc.tuple(fc.nat({ max: 40 }), fc.nat({ max: 12 })), { maxLength: 8 });
    type Spans = readonly (readonly [number, number])[];
    const ranges = (all: Spans) => all.flatMap(([at, more]) => readRange(`10.0.0.${at}-10.0.0.${at + more}`) ?? []);
    const hosts = (all: Spans) => all.flatMap(([at, more]) => Array.from({ length: more + 1 }, (_, step) => at + step));
    await fc.assert(
      fc.property(spans, spans, (within, except) => {
        const elements = addressElements({ within: ranges(within), except: ranges(except) }, 4)?.split(', ') ?? [];
        const left = elements.map((one): [number, number] => {
          const [first = 0, last = first] = one.replaceAll('10.0.0.', '').split('-').map(Number);
          return [first, last - first];
        });
        const expected = [...new Set(hosts(within))].filter((one) => !hosts(except).includes(one));
        assert.deepEqual(
          hosts(left),
          expected.sort((a, b) => a - b),
        );
      }),
      { numRuns: 500 },
    );
  });
});
