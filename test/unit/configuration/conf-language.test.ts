/** Parsing, checking, editing, formatting and merging a corosync.conf. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import * as fc from 'fast-check';
import {
  addNode,
  applyEdits,
  completions,
  diagnose,
  format,
  hover,
  mergeConf,
  model,
  newConf,
  parse,
  print,
  raiseConfigVersion,
  removeNode,
  plannedChanges,
  setConfigVersion,
} from '../../../agent/core/conf/index.ts';

const NODE = (id: number) => ({
  nodeId: id,
  name: `pve${id}`,
  votes: 1,
  addresses: [{ link: 0, address: `10.0.0.${id}` }],
});
const CONF = newConf({ clusterName: 'prod', transport: 'udpu', secauth: 'off', nodes: [NODE(1), NODE(2)] });

/** Valid and invalid lines. */
const line = fc.oneof(
  fc.constantFrom(
    'totem {',
    '}',
    '  node {',
    'nodelist {',
    '',
    '# a comment',
    '\tversion: 2\r',
    'quorum {',
    '  two_node: 1',
  ),
  fc.constantFrom(
    'config_version: 7',
    'token: 1000',
    'ring0_addr: 10.0.0.1',
    'x {y',
    '} z',
    'a = b',
    '{',
    ':',
    'nodeid: 1',
  ),
  fc.string({ maxLength: 20 }),
);
const text = fc.array(line, { maxLength: 40 }).map((lines) => lines.join('\n'));

describe('reading', () => {
  test('parsing and printing returns any text byte for byte, and no function throws', async () => {
    await fc.assert(
      fc.property(fc.oneof(text, fc.string()), fc.nat(50), fc.nat(30), (any, at, column) => {
        assert.equal(print(parse(any)), any);
        model(parse(any));
        for (const dialect of ['corosync2', 'corosync3', 'bundled'] as const) diagnose(any, { dialect });
        completions(any, at + 1, column + 1);
        hover(any, at + 1, column + 1);
        plannedChanges(any, CONF);
        raiseConfigVersion(any, 3);
        addNode(any, NODE(9));
        removeNode(any, 1);
      }),
    );
  });

  test('a name that every JavaScript object inherits is an unknown name like any other', () => {
    const shapes = ['NAME {\n  version: 2\n}\n', 'NAME: 1\n', 'totem {\n  NAME: 1\n  transport: NAME\n}\n'];
    const results = (shape: string, name: string): string => {
      const file = shape.replaceAll('NAME', name) + CONF.replace(/.*transport.*\n/, '');
      const rules = diagnose(file, { dialect: 'corosync3' }).map(({ rule }) => rule);
      return JSON.stringify([rules, hover(file, 1, 2) === null, plannedChanges(CONF, file).length]);
    };
    for (const shape of shapes)
      for (const name of ['constructor', 'toString', '__proto__'])
        assert.equal(results(shape, name), results(shape, 'unheard_of'), `${name} in ${shape}`);
  });

  test('every finding is at a place within the text', async () => {
    await fc.assert(
      fc.property(text, (any) => {
        const lines = any.split('\n');
        for (const one of diagnose(any)) {
          assert.ok(one.line >= 1 && one.line <= lines.length && one.endLine <= lines.length, JSON.stringify(one));
          assert.ok(one.column >= 1 && one.endColumn > one.column, JSON.stringify(one));
        }
      }),
    );
  });

  test('the last of repeated keys counts, and repeated sections merge', () => {
    const { totem } = model(parse('totem {\n token: 1\n token: 2\n}\ntotem {\n version: 2\n}\n'));
    assert.deepEqual([totem.token, totem.version], [2, 2]);
  });
});

describe('findings', () => {
  const rules = (any: string, dialect: 'corosync3' | 'bundled' = 'bundled') =>
    diagnose(any, { dialect }).map(({ rule, severity, line: at, column }) => `${severity} ${rule} ${at}:${column}`);

  test('a new file has none, for either engine', () => {
    assert.deepEqual(rules(CONF), []);
    const knet = newConf({ clusterName: 'prod', transport: 'knet', secauth: 'on', nodes: [NODE(1), NODE(2), NODE(3)] });
    assert.deepEqual(rules(knet, 'corosync3'), []);
  });

  test('a config_version that is not a number is an error at its value', () => {
    assert.deepEqual(rules(CONF.replace('config_version: 1', 'config_version: 1x')), [
      'error config-version-number 27:19',
    ]);
  });

  test('a missing brace is reported at its place, and the fix adds it', () => {
    const broken = CONF.replace('}\n\nnodelist', '\nnodelist');
    const [first] = diagnose(broken, { dialect: 'bundled' });
    assert.equal(`${first?.rule} ${first?.line}`, 'missing-closing-brace 4');
    assert.deepEqual(rules(applyEdits(broken, first?.fix?.edits ?? [])), []);
  });

  test('a typo in a key is a warning that suggests the right key', () => {
    const [found] = diagnose(CONF.replace('cluster_name', 'cluster_nane'), { dialect: 'corosync3' }).filter(
      ({ rule }) => rule === 'unknown-key',
    );
    assert.match(found?.message ?? '', /Did you mean "cluster_name"/);
    assert.equal(found?.fix?.edits[0]?.text, 'cluster_name');
  });

  test('the key that pcs adds to each cluster is known', () => {
    const made = CONF.replace(
      'cluster_name: prod',
      'cluster_name: prod\n  cluster_uuid: b149f5094edf45c1936cb5e2fd796d34',
    );
    const messagesOf = (conf: string) => diagnose(conf, { dialect: 'corosync3' }).map(({ message }) => message);
    assert.deepEqual(messagesOf(made), messagesOf(CONF));
  });

  test('a comment behind a value is reported, because it is part of the value', () => {
    assert.ok(
      rules(CONF.replace('cluster_name: prod', 'cluster_name: prod # main')).some((one) =>
        one.includes('trailing-comment'),
      ),
    );
  });

  test('two nodes with the same id, name or address are an error', () => {
    const twice = CONF.replace('nodeid: 2', 'nodeid: 1')
      .replace('name: pve2', 'name: pve1')
      .replace('10.0.0.2', '10.0.0.1');
    assert.deepEqual(
      rules(twice).map((one) => one.split(' ')[1]),
      ['name-twice', 'nodeid-twice', 'address-twice'],
    );
  });

  test('unsupported settings are errors for the bundled engine', () => {
    const sctp = CONF.replace(
      'transport: udpu',
      'transport: knet\n  interface {\n    linknumber: 0\n    knet_transport: sctp\n  }',
    );
    assert.ok(rules(sctp).some((one) => one.startsWith('error bundled-sctp')));
  });
});

describe('edits', () => {
  test('raising the version changes only that line, and nothing when it is high enough', () => {
    const { text: raised, version } = raiseConfigVersion(CONF, 1);
    assert.equal(version, 2);
    const changed = raised.split('\n').filter((one, index) => one !== CONF.split('\n')[index]);
    assert.deepEqual(changed, ['  config_version: 2']);
    assert.deepEqual(raiseConfigVersion(setConfigVersion(CONF, 9), 4), { text: setConfigVersion(CONF, 9), version: 9 });
  });

  test('a missing version is added', () => {
    assert.equal(setConfigVersion('totem {\n\tversion: 2\n}\n', 4), 'totem {\n\tversion: 2\n\tconfig_version: 4\n}\n');
    assert.equal(model(parse(setConfigVersion('', 4))).totem.configVersion, 4);
  });

  test('adding and removing a node restores the file', () => {
    const added = addNode(CONF, NODE(3));
    assert.ok(added.ok);
    assert.equal(model(parse(added.value)).nodelist.length, 3);
    const removed = removeNode(added.value, 3);
    assert.deepEqual(removed, { ok: true, value: CONF });
  });

  test('a node with an id, name or address of another node is refused', () => {
    for (const [node, words] of [
      [{ ...NODE(3), nodeId: 1 }, /nodeid 1 belongs to pve1/],
      [{ ...NODE(3), name: 'pve2' }, /a node named pve2 already exists/],
      [{ ...NODE(3), addresses: NODE(2).addresses }, /10\.0\.0\.2 belongs to pve2/],
    ] as const) {
      const result = addNode(CONF, node);
      assert.ok(!result.ok && words.test(result.error), JSON.stringify(result));
    }
  });

  test('Windows line endings are kept', () => {
    const added = addNode(CONF.replaceAll('\n', '\r\n'), NODE(3));
    assert.ok(added.ok && !/[^\r]\n/.test(added.value));
  });
});

describe('planned changes', () => {
  const sentences = (after: string) =>
    plannedChanges(CONF, after).map(({ sentence, effect }) => `${sentence} [${effect}]`);

  test('are sentences with their effect', () => {
    assert.deepEqual(sentences(CONF.replace('  version: 2', '  version: 2\n  token: 1500')), [
      'Token timeout is set to 1500 ms. [live]',
    ]);
    assert.deepEqual(sentences(CONF.replace('quorum_votes: 1', 'quorum_votes: 3')), [
      'Node pve1 changes from 1 vote to 3 votes. [live]',
    ]);
    assert.deepEqual(sentences(CONF.replace('10.0.0.2', '10.0.9.2')), [
      'Node pve2 changes ring0_addr from 10.0.0.2 to 10.0.9.2. [whole-restart]',
    ]);
    assert.deepEqual(sentences(CONF.replace('transport: udpu', 'transport: knet')), [
      'totem: transport changes from udpu to knet. [whole-restart]',
    ]);
  });

  test('ignore comments and order', () => {
    assert.deepEqual(sentences(`# new\n${CONF}`), []);
  });
});

describe('completion and hover', () => {
  test('offers the missing keys of a section, and the values of a key', () => {
    const at = CONF.split('\n').findIndex((one) => one.includes('secauth')) + 1;
    const labels = completions(CONF, at, 3).map(({ label }) => label);
    assert.ok(labels.includes('token') && !labels.includes('version') && labels.includes('interface { }'));
    assert.deepEqual(
      completions(CONF, at, 12).map(({ label }) => label),
      ['on', 'off'],
    );
  });

  test('offers nothing after a complete name, so that Enter begins a new line', () => {
    for (const typed of ['logging ', 'logging {', 'to_syslog: yes', '# tot']) {
      assert.deepEqual(
        completions(typed, 1, typed.length + 1).filter(({ insert }) => insert.includes('{') || insert.endsWith(': ')),
        [],
        typed,
      );
    }
  });

  test('explains a key, its values and the effect of a change', () => {
    const at = CONF.split('\n').findIndex((one) => one.includes('transport')) + 1;
    assert.match(hover(CONF, at, 4)?.body ?? '', /knet, udpu, udp[\s\S]*requires a restart/);
    assert.equal(hover(CONF, 5, 1), null);
  });
});

describe('formatting', () => {
  test('keeps every word, and changes nothing the second time', async () => {
    assert.equal(
      format('# head\n\n\ntotem{\n\n  version:2\n interface {\nlinknumber:0\n}\n\n}\nquorum {\n}\n\n\n'),
      '# head\n\ntotem {\n  version: 2\n  interface {\n    linknumber: 0\n  }\n}\n\nquorum {\n}\n',
    );
    await fc.assert(
      fc.property(text, (any) => {
        const once = format(any);
        assert.equal(format(once), once);
        assert.deepEqual(model(parse(once)), model(parse(any)));
        const words = (of: string): string => of.replaceAll(/[\s:]/g, '');
        assert.equal(words(once), words(any));
      }),
    );
    assert.equal(format(CONF), CONF);
  });
});

describe('merging', () => {
  const token = CONF.replace('  version: 2', '  version: 2\n  token: 1500');
  const votes = CONF.replace('quorum_votes: 1', 'quorum_votes: 3');

  test('changes of different lines are both kept, with a version above both', () => {
    const merged = mergeConf(CONF, setConfigVersion(token, 2), setConfigVersion(votes, 2));
    assert.ok(merged.ok);
    const { totem, nodelist } = model(parse(merged.value));
    assert.deepEqual([totem.token, nodelist[0]?.votes, totem.configVersion], [1500, 3, 3]);
  });

  test('changes of two nodes are both kept, though their lines are alike', () => {
    const last = CONF.replace(/quorum_votes: 1(?![\s\S]*quorum_votes: 1)/, 'quorum_votes: 4');
    const merged = mergeConf(CONF, votes, last);
    assert.ok(merged.ok);
    const { nodelist } = model(parse(merged.value));
    assert.deepEqual([nodelist[0]?.votes, nodelist.at(-1)?.votes], [3, 4]);
  });

  test('different changes of the same line are a conflict; equal changes are not', () => {
    const other = CONF.replace('quorum_votes: 1', 'quorum_votes: 4');
    const conflict = mergeConf(CONF, votes, other);
    assert.ok(!conflict.ok && conflict.error[0]?.ours[0]?.trim() === 'quorum_votes: 3');
    assert.ok(mergeConf(CONF, votes, votes).ok);
  });

  const first = (line: string): string => CONF.replace('totem {', `totem {\n  ${line}`);
  const tokens = (merged: ReturnType<typeof mergeConf>): unknown => merged.ok && merged.value.match(/token: \d+/g);

  test('one key with two new values is a conflict wherever it stands, and the winner decides it', () => {
    const merged = mergeConf(CONF, token, first('token: 6000'));
    assert.deepEqual(merged.ok || merged.error.map(({ section, ours, theirs }) => [section, ...ours, ...theirs]), [
      ['totem', 'token: 1500', 'token: 6000'],
    ]);
    assert.deepEqual(tokens(mergeConf(CONF, token, first('token: 6000'), 'ours')), ['token: 1500']);
    assert.deepEqual(tokens(mergeConf(CONF, token, first('token: 6000'), 'theirs')), ['token: 6000']);
    assert.ok(!mergeConf(CONF, token, `${CONF}totem {\n  token: 6000\n}\n`).ok);
    assert.ok(!mergeConf(token, CONF, token.replace('totem {', 'totem {\n  token: 1').replace('1500', '2')).ok);
  });

  test('one key that both sides have added with one value stands once', () => {
    assert.deepEqual(tokens(mergeConf(CONF, token, first('token: 1500'))), ['token: 1500']);
  });

  test('two keys on neighbouring lines are no conflict, and a winner keeps the other keys of the loser', () => {
    const merged = mergeConf(CONF, first('token: 1'), first('join: 2'));
    assert.match(merged.ok ? merged.value : '', /token: 1\n {2}join: 2\n/);
    const decided = mergeConf(CONF, first('token: 1'), first('token: 3\n  join: 2'), 'ours');
    assert.match(decided.ok ? decided.value : '', /totem \{\n {2}token: 1\n {2}join: 2\n/);
  });

  test('no winner leaves half of a node that the other side has removed', () => {
    const removed = removeNode(CONF, 1);
    assert.ok(removed.ok);
    assert.deepEqual(
      ([null, 'ours', 'theirs'] as const).map((winner) => mergeConf(CONF, votes, removed.value, winner).ok),
      [false, false, true],
    );
  });

  test('when one side is unchanged, the other one is the result', async () => {
    await fc.assert(
      fc.property(text, text, (base, other) => {
        const plain = (any: string): string => any.replaceAll('config_version', 'config-version');
        assert.deepEqual(mergeConf(plain(base), plain(base), plain(other)), { ok: true, value: plain(other) });
        assert.deepEqual(mergeConf(plain(base), plain(other), plain(base)), { ok: true, value: plain(other) });
      }),
    );
  });
});
