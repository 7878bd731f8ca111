/** Properties of quick fixes and conversions, on seeded files. FIX_ROUNDS=20 tries twenty times as many. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  applyEdits,
  consequencesOf,
  diagnose,
  findEngineErrors,
  linksOf,
  model,
  parse,
  recogniseDialect,
  removeNode,
  rrpToKnet,
  syntaxErrorOf,
  withoutDevice,
  type Diagnostic,
} from '../../../agent/core/conf/index.ts';
import { editProblems } from '../../../agent/core/conf/edit-problems.ts';
import { withoutLink } from '../../../agent/core/conf/link-edits.ts';
import { numbers } from '../../node/conf/conf-accidents.ts';
import { generateQDeviceFile, SINGLE_MUTATIONS } from '../../node/conf/qdevice-files.ts';
import { changing, SEEDS_PER_ROUND, STYLES, writeFaultyFile, writeGoodFile, type Sample } from './faulty-files.ts';

const ROUNDS = Number(process.env['FIX_ROUNDS'] ?? 1);
const seeds = (count: number): number[] => Array.from({ length: count * ROUNDS }, (_, seed) => seed);
const PCS = { dialect: 'corosync3', hasTree: false } as const;

/** Every rule that can offer a fix. */
const FIXABLE = `
bundled-broadcast bundled-sctp choice choice-ignored cipher-needs-hash cluster-name-missing config-version-missing
config-version-number config-version-positive consensus-below-token crypto-needs-knet device-excludes device-majority
device-outweighs device-votes dotted-number dotted-place dscp expected-votes interface-without-link key-outside-section knet-mtu
line-ends links-need-knet links-need-names missing-closing-brace name-not-stored netmtu-range no-crypto no-quorum node-name-missing not-a-line
nul-byte number priority-needs-knet proxmox-interface-missing proxmox-interface-unused proxmox-key-as-section proxmox-version
proxmox-words qdevice-ffsplit-node-votes qdevice-ffsplit-votes qdevice-heuristics qdevice-host qdevice-ip-version qdevice-model
qdevice-no-votes qdevice-nodelist qdevice-tie-breaker qdevice-timeout qdevice-two-nodes quorum-out-of-reach quorum-provider quotes
repeated-key ring1-needs-rrp ringnumber-ignored rings-need-mode rrp-ignored rrp-needs-ring1 sctp secauth-word stray-closing-brace
strange-character text-after-brace text-after-closing-brace tie-breaker-odd tie-breaker-off timer-too-short totem-version
trailing-comment transport-not-knet ttl-needs-udp two-node-count two-node-device unknown-key unknown-section votes-none`
  .trim()
  .split(/\s+/);

const count = (found: readonly Diagnostic[], wanted: string): number =>
  found.filter(({ rule }) => rule === wanted).length;
const errorsIn = (found: readonly Diagnostic[]): Diagnostic[] => found.filter(({ severity }) => severity === 'error');

function assertNoNewError(before: readonly Diagnostic[], after: readonly Diagnostic[], context: string): void {
  for (const { rule } of errorsIn(after))
    assert.ok(count(errorsIn(after), rule) <= count(errorsIn(before), rule), `adds ${rule}: ${context}`);
}

/** The editor's own comparison, which is independent of the one that the fixes use. */
const listLosses = (running: string, text: string, options: Sample['options']): string[] =>
  consequencesOf(text, { ...options, running })
    .warnings.map(({ rule }) => rule)
    .filter((rule) => /^worse-(security|nodes|links)$/.test(rule));

test('a quick fix removes its finding, adds no error, and warns if it weakens the cluster', () => {
  const withoutNodes = generateQDeviceFile(5).replace(/nodelist \{[^]*?\n\}\nquorum \{/, 'quorum {\nexpected_votes: 3');
  const samples: Sample[] = [
    ...seeds(SEEDS_PER_ROUND).map(writeFaultyFile),
    ...seeds(100).map((index) => writeFaultyFile(SEEDS_PER_ROUND + index * 13)),
    ...seeds(SINGLE_MUTATIONS * 2).map((seed) => ({ text: generateQDeviceFile(seed), options: PCS })),
    { text: withoutNodes, options: { ...PCS, dialect: 'corosync2' } },
  ];
  const fixed = new Set<string>();
  let warned = 0;
  for (const { text, options } of samples) {
    const before = diagnose(text, options);
    for (const { rule, severity, fix } of before) {
      if (fix === null) continue;
      // Most files have the same few notes, such as the one on config_version.
      if (severity === 'info' && fixed.has(rule) && ROUNDS === 1) continue;
      fixed.add(rule);
      const result = applyEdits(text, fix.edits);
      const after = diagnose(result, options);
      const context = `${rule}, "${fix.title}", ${JSON.stringify(options)}\n${text}`;
      assert.ok(count(after, rule) < count(before, rule), `stays: ${context}`);
      // A syntax error hides the other findings, and the settings are unknown.
      if (syntaxErrorOf(before) !== null) continue;
      assertNoNewError(before, after, context);
      if (fix.title.includes('(warning: ')) warned += 1;
      else assert.deepEqual(listLosses(text, result, options), [], context);
    }
  }
  assert.deepEqual([...fixed].sort(), FIXABLE.toSorted());
  assert.ok(warned > 0);
});

test('every file that corosync-qdevice rejects can be corrected with quick fixes alone', () => {
  for (const seed of seeds(SINGLE_MUTATIONS * 2)) {
    let text = generateQDeviceFile(seed);
    for (let round = 0; round < 5; round += 1)
      text = applyEdits(text, errorsIn(diagnose(text)).find(({ fix }) => fix !== null)?.fix?.edits ?? []);
    assert.deepEqual(errorsIn(diagnose(text)), [], `seed ${seed}\n${text}`);
  }
});

test('files as Proxmox VE, pcs and crmsh write them get no warning', () => {
  for (const seed of seeds(100)) {
    const { text, options } = writeGoodFile(STYLES[seed % STYLES.length] ?? 'pcs', numbers(seed));
    const found = diagnose(text, options).filter(({ severity }) => severity !== 'info');
    assert.deepEqual(found, [], text);
  }
});

test('the conversion to knet keeps the encryption, the links and their mode', () => {
  const CRYPTO = [
    'totem.version=2',
    'totem.secauth=yes',
    'totem.crypto_cipher=3des, totem.crypto_hash=sha1',
    'totem.crypto_cipher=none',
  ];
  for (const seed of seeds(80)) {
    const pick = numbers(seed);
    const { text: good, options } = writeGoodFile(seed % 2 === 0 ? 'suse' : 'rings', pick);
    const text = changing(CRYPTO[pick(CRYPTO.length)] ?? '')(good);
    const converted = rrpToKnet(text);
    assert.ok(converted.ok, text);
    const { text: made, notes } = converted.value;
    const describe = (file: string, reader: Sample['options']) =>
      consequencesOf(file, { ...reader, running: null }).rows.flatMap(({ topic, after }) =>
        ['security', 'nodes', 'links'].includes(topic) ? after : [],
      );
    assert.deepEqual(describe(made, PCS), describe(text, options), made);
    assert.equal(model(parse(made)).totem.linkMode === 'active', text.includes('rrp_mode: active'), made);
    const needsNames = notes.some((note) => note.startsWith('Add a name'));
    assert.deepEqual(
      findEngineErrors(made).map(({ rule }) => rule),
      needsNames ? ['links-need-names'] : [],
      made,
    );
  }
});

test('removing a link adds no error, keeps the detected version, warns, and can be restored', () => {
  for (const seed of seeds(60)) {
    const { text, options } = writeGoodFile(STYLES[seed % STYLES.length] ?? 'pcs', numbers(seed));
    for (const link of linksOf(text)) {
      const removed = withoutLink(text, link, options.dialect);
      if (!removed.ok) {
        assert.match(removed.error, /only|ring 0 cannot be removed/);
        continue;
      }
      const context = `link ${link}\n${text}`;
      assert.deepEqual(errorsIn(diagnose(removed.value, options)), [], context);
      if (options.dialect !== 'bundled')
        assert.equal(recogniseDialect(removed.value).dialect, options.dialect, context);
      const { warnings } = consequencesOf(removed.value, { ...options, running: text });
      assert.deepEqual(
        warnings.map(({ rule }) => rule).filter((rule) => rule !== 'worse-outage'),
        ['worse-links'],
        context,
      );
      const restored = applyEdits(removed.value, warnings.find(({ rule }) => rule === 'worse-links')?.fix?.edits ?? []);
      const sortLines = (file: string): string[] => file.split('\n').sort();
      assert.deepEqual(sortLines(restored), sortLines(text), context);
    }
  }
});

test('a fix that takes back a harmful edit ends the harm and adds no error', () => {
  const EDITS = [
    ...['totem.secauth=off', 'totem.crypto_cipher=none', 'totem.token=90000', 'quorum.two_node', 'quorum.provider'].map(
      changing,
    ),
    ...['nodelist.node.quorum_votes=5', 'quorum.expected_votes=5', 'quorum.device.net.host'].map(changing),
    (text: string): string => changing('quorum.auto_tie_breaker=1')(withoutDevice(text)),
    (text: string): string => text.replaceAll(/ *ring1_addr.*\n/g, ''),
    (text: string): string => {
      const removed = removeNode(text, 2);
      return removed.ok ? removed.value : text;
    },
  ];
  const titles = new Set<string>();
  for (const seed of seeds(100)) {
    const pick = numbers(seed);
    const { text: running, options } = writeGoodFile(STYLES[seed % STYLES.length] ?? 'pcs', pick);
    const draft = [pick(EDITS.length), pick(EDITS.length)].reduce(
      (text, index) => EDITS[index]?.(text) ?? text,
      running,
    );
    const facts = { ...options, running };
    for (const { rule, fix } of editProblems(draft, facts)) {
      if (fix === null || !rule.startsWith('worse-')) continue;
      titles.add(fix.title);
      const restored = applyEdits(draft, fix.edits);
      const context = `${rule}, "${fix.title}"\n${running}\n${draft}`;
      assert.equal(count(consequencesOf(restored, facts).warnings, rule), 0, context);
      assertNoNewError(diagnose(draft, options), diagnose(restored, options), context);
    }
  }
  for (const title of ['Restore n2', 'Undo the changes that cause this problem']) assert.ok(titles.has(title), title);
});
