/** Tests that nft(8) takes the rules of every file that passes our check. It runs in network namespaces of its own. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { compileHere } from '../../../agent/changes/firewall/compile.ts';
import { MACROS } from '../../../agent/core/firewall/conf/index.ts';
import { clusterRulesText } from '../../../agent/core/firewall/rules/nft-text.ts';
import { whyNoLab } from '../lab-nodes.ts';

const AROUND = {
  nodes: ['192.0.2.1', 'fd00::1'],
  qdevices: [],
  isWitness: true,
  clusterPorts: [{ first: 5403, last: 5412 }],
  sshPorts: [22],
  localNetwork: ['192.0.2.0/24'],
};

const oneOf = (words: string): fc.Arbitrary<string> => fc.constantFrom(...words.split(' '));
const joined = (between: string, ...parts: fc.Arbitrary<string>[]): fc.Arbitrary<string> =>
  fc.tuple(...parts).map((all) => all.join(between));
const several = (part: fc.Arbitrary<string>, between: string, maxLength: number): fc.Arbitrary<string> =>
  fc.array(part, { minLength: 1, maxLength, size: 'max' }).map((all) => all.join(between));
/** Now and then the word goes on with text that nft would take for a statement of its own. */
const spoilt = (word: fc.Arbitrary<string>): fc.Arbitrary<string> =>
  fc.oneof({ weight: 12, arbitrary: word }, joined('', word, oneOf('"SPOILT" ;SPOILT }SPOILT \\ * ü $x')));
const maybe = (name: string, value: fc.Arbitrary<string>): fc.Arbitrary<string> =>
  fc.oneof(
    fc.constant(''),
    spoilt(value).map((one) => `${name} ${one}`),
  );

const prefixed = (address: fc.Arbitrary<string>, max: number) => joined('/', address, fc.nat({ max }).map(String));
const address = fc.oneof(
  fc.ipV4(),
  fc.ipV6(),
  prefixed(fc.ipV4(), 32),
  prefixed(fc.ipV6(), 128),
  oneOf('0.0.0.0/0 ::/0 255.255.255.255 10.0.0.1-10.0.1.7 fe80::1%eth0 office dc/office local_network'),
);
const place = fc.oneof(several(address, ',', 3), oneOf('+some +dc/some +sdn/net-all +management'));
const port = fc.oneof(fc.nat({ max: 65_535 }).map(String), oneOf('0 0:65535 80:90 85:95 ssh x11-1 080'));
const ports = fc.oneof(port, several(port, ',', 50));
const level = oneOf('nolog emerg warning INFO debug');
const iface = oneOf('eth0 vmbr0.100 a:1 a@b 0 -x accept fifteen-letters sixteen-letters-');
const traffic = fc.oneof(
  fc.constant(''),
  joined(' ', oneOf('-p'), oneOf('tcp UDP sctp dccp udplite 6'), maybe('-dport', ports), maybe('-sport', ports)),
  joined(' ', oneOf('-p'), oneOf('icmp icmpv6 58'), maybe('-icmp-type', oneOf('any 0 255 redirect port-unreachable'))),
  joined(' ', oneOf('-p'), fc.oneof(fc.nat({ max: 255 }).map(String), oneOf('ip gre ax.25'))),
);
const action = oneOf('ACCEPT DROP reject');
const rule = joined(
  ' ',
  oneOf('IN OUT FORWARD'),
  fc.oneof(
    joined(' ', action, traffic),
    fc.tuple(fc.constantFrom(...MACROS.keys()), action).map(([name, verdict]) => `${name}(${verdict})`),
  ),
  maybe('-source', place),
  maybe('-dest', place),
  maybe('-i', iface),
  maybe('-log', level),
);
const count = oneOf('1 5 200000 213504 999999');
const limit = fc
  .tuple(count, oneOf('second minute hour day'), count)
  .map(([rate, per, burst]) => `rate=${rate}/${per},burst=${burst}`);
const files = fc.record({
  cluster: joined(
    '\n',
    fc.constant('[OPTIONS]\nenable: 1'),
    maybe('policy_in:', action),
    maybe('policy_out:', action),
    maybe('log_ratelimit:', limit),
    fc.constant('[ALIASES]\noffice 10.1.0.0/24\n[IPSET management]'),
    oneOf('some blacklist').map((name) => `[IPSET some]\n[IPSET ${name}]`),
    several(joined('', fc.constantFrom('', '!'), address), '\n', 20),
    fc.constant('[group g]'),
    several(rule, '\n', 3),
    fc.constant('[RULES]'),
    several(
      fc.oneof({ weight: 4, arbitrary: rule }, joined(' ', fc.constant('GROUP g'), maybe('-i', iface))),
      '\n',
      12,
    ),
  ),
  host: joined(
    '\n',
    fc.constant('[OPTIONS]\ntcpflags: 1'),
    maybe('log_level_in:', level),
    maybe('log_level_in:', level),
  ),
});

/** Takes out each line that our check refuses, and returns the rules of the rest. */
function rulesOfRest(texts: { readonly cluster: string; readonly host: string }): string {
  const made = compileHere(texts, AROUND);
  if (made.ok) return made.value.text;
  const key = made.error.file === 'host.fw' ? 'host' : 'cluster';
  const rest = texts[key].split('\n').toSpliced(made.error.line - 1, 1);
  return rulesOfRest({ ...texts, [key]: rest.join('\n') });
}

test('what passes our check passes nft -c', { skip: whyNoLab }, async () => {
  let fromFiles = 0;
  await fc.assert(
    fc.property(files, (texts) => {
      const input = rulesOfRest(texts) + clusterRulesText({ ...AROUND, loggedIn: [] });
      assert.doesNotMatch(input, /SPOILT/i);
      fromFiles += input.match(/comment "cluster\.fw line/g)?.length ?? 0;
      const { status, stderr } = spawnSync('unshare', ['--net', 'nft', '-c', '-f', '-'], { input, encoding: 'utf8' });
      assert.equal(status, 0, stderr);
    }),
    { numRuns: 150, seed: 20_261_226, endOnFailure: true },
  );
  assert.ok(fromFiles > 500, `only ${fromFiles} rules passed the check`);
});
