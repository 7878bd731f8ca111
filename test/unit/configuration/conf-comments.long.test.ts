/** No fix, gesture, format, conversion or merge drops a comment, repeats one, or lets it change another line. FIX_ROUNDS=20 tries more. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { findComment, isRemovalMark } from '../../../agent/core/conf/comments.ts';
import {
  applyEdits,
  diagnose,
  format,
  linksOf,
  removeNode,
  reviewChange,
  rrpToKnet,
  setValue,
  withoutDevice,
} from '../../../agent/core/conf/index.ts';
import { withoutLink } from '../../../agent/core/conf/link-edits.ts';
import { mergeDraft } from '../../../agent/core/conf/membership-edits.ts';
import { groupProblems } from '../../../agent/core/conf/problem-groups.ts';
import { withProposedQDevice } from '../../../agent/core/conf/qdevice-edits.ts';
import { withTyped } from '../../../agent/core/conf/setting-edits.ts';
import { seeded } from '../../../electron/simulator/chance.ts';
import { numbers } from '../../node/conf/conf-accidents.ts';
import { addComments, dropNotes, listNotes, TRAILING_MARKERS } from './commented-files.ts';
import { generateFile, pickEdit } from './diagram-edits.ts';
import { changing, SEEDS_PER_ROUND, STYLES, writeFaultyFile, writeGoodFile, type Sample } from './faulty-files.ts';

const ROUNDS = Number(process.env['FIX_ROUNDS'] ?? 1);
const seeds = (count: number): number[] => Array.from({ length: count * ROUNDS }, (_, seed) => seed);
const goodFile = (seed: number): Sample => writeGoodFile(STYLES[seed % STYLES.length] ?? 'pcs', numbers(seed));
const orSame = (text: string, made: ReturnType<typeof removeNode>): string => (made.ok ? made.value : text);
const EVERYWHERE = { above: 0.5, trailing: 0.3 };
const ABOVE = { above: 0.6, trailing: 0 };

/** A valid line that no edit here is about, in a layout that any rewriting of it would change. */
const UNRELATED = '\t max_messages:   17  ';
const addUnrelated = (text: string): string => text.replace(/^totem \{(\r?\n)/m, `$&${UNRELATED}$1`);
const listKept = (text: string): string[] => [...listNotes(text), ...(text.includes(UNRELATED) ? [UNRELATED] : [])];

/** The fixes of Problems, of the light bulb and of the advice. */
function listFixes(text: string, options: Sample['options'], running: string | null = null) {
  const { advice, problems } = reviewChange(text, { ...options, running, raisesVersion: true });
  return [...groupProblems(problems), ...problems, ...advice].flatMap(({ fix }) => fix ?? []);
}

test('a comment is found after a value, but not in a path, a command or a key', () => {
  for (const line of ['token: 1 # why', 'token: 1// why', 'token: 1; why', 'debug: on // why', '  ; why', '} # why'])
    assert.equal(findComment(line)?.text, '# why', line);
  for (const line of [
    'token: 1 /* why */',
    '/* why */',
    'token: 1 <-- why',
    'token: 1 -- why',
    'ring0_addr: fd00::1 ; why',
  ])
    assert.equal(findComment(line)?.text, '# why', line);
  assert.equal(findComment('debug: on (for now)')?.text, '# (for now)');
  assert.equal(findComment('token: 5000 for the WAN')?.text, '# for the WAN');
  const values = ['token: 5 seconds at most', 'token: 5 000', 'nodeid: 1 and name: a', 'cluster_name: a (b)'];
  for (const line of [
    ...values,
    'exec_a: test -- a',
    'logfile: /var//log',
    'key: ab//cd',
    'exec_a: /bin/true a; b',
    'token: 1;',
  ])
    assert.equal(findComment(line), null, line);
});

test('no quick fix drops or repeats a comment, or changes an unrelated line', () => {
  let count = 0;
  for (const seed of seeds(SEEDS_PER_ROUND / STYLES.length)) {
    const { text: plain, options } = writeFaultyFile(seed * STYLES.length + (seed % STYLES.length));
    const text = addUnrelated(addComments(plain, seeded(seed), { above: 0.5, trailing: 0.08 }));
    // The line of the mistake always has one.
    const line = diagnose(text, options).find(({ fix, rule }) => fix && rule !== 'trailing-comment')?.line;
    const marked = text
      .split('\n')
      .map((own, index) => (index + 1 === line && /^ *[\w.]+: [^#\r]+$/.test(own) ? `${own} # note0` : own))
      .join('\n');
    for (const { edits, title } of listFixes(marked, options)) {
      count += 1;
      assert.deepEqual(listKept(applyEdits(marked, edits)), listKept(marked), `${title}\n${marked}`);
    }
  }
  assert.ok(count > 300, String(count));
});

test('the first fix in Problems for a comment after any value moves that comment, and changes nothing else', () => {
  for (const seed of seeds(STYLES.length * 2)) {
    const { text: good, options } = goodFile(seed);
    const lines = good.split('\n');
    for (const [index, line] of lines.entries()) {
      if (!line.includes(':')) continue;
      const marker = TRAILING_MARKERS[(seed + index) % TRAILING_MARKERS.length] ?? '';
      // `demo#note1` is a valid name.
      if (marker === '#' && line.includes('cluster_name')) continue;
      const text = lines.with(index, `${line}${marker}note1`).join('\n');
      const { problems } = reviewChange(text, {
        ...options,
        running: index % 2 === 0 ? good : null,
        raisesVersion: true,
      });
      const fixes = groupProblems(problems.filter(({ severity }) => severity !== 'info')).flatMap(
        ({ fix }) => fix ?? [],
      );
      const fixed = applyEdits(text, fixes[0]?.edits ?? []);
      const context = `${fixes[0]?.title}: ${line}${marker}note1`;
      assert.equal(dropNotes(fixed), good, context);
      assert.match(fixed.split('\n')[index] ?? '', /^ +# ?note1$/, context);
    }
  }
});

test('no failure times are predicted from a timer whose comment makes it invalid', () => {
  const { text, options } = goodFile(0);
  const predict = (token: string) =>
    reviewChange(setValue(text, 'totem', 'token', token), { ...options, running: null }).timeline;
  assert.notEqual(predict('5000'), null);
  assert.equal(predict('5000 # why'), null);
});

test('the fix for a shell prompt does not keep its command as a comment', () => {
  const { text, options } = goodFile(0);
  const pasted = `root@n1:~# cat corosync.conf\n${text}`;
  assert.equal(applyEdits(pasted, listFixes(pasted, options)[0]?.edits ?? []), text);
});

test('a gesture does the same with and without comments, and keeps them all', () => {
  const names = new Set<string>();
  for (const seed of seeds(150)) {
    const file = generateFile(seed);
    const withQDevice = seed % 3 === 0 ? file.text : orSame(file.text, withProposedQDevice(file.text, file.facts));
    const plain = addUnrelated(dropNotes(withQDevice));
    const text = addComments(plain, seeded(seed), seed % 2 === 0 ? ABOVE : EVERYWHERE);
    const { name, result } = pickEdit(text, { ...file.facts, running: text }, seeded(seed));
    if (!result.ok) continue;
    names.add(name);
    assert.deepEqual(listKept(result.value), listKept(text), `${name}\n${text}`);
    if (text.includes('\r')) assert.doesNotMatch(result.value, /(?<!\r)\n/);
    if (seed % 2 === 1) continue;
    const expected = pickEdit(plain, { ...file.facts, running: plain }, seeded(seed)).result;
    const listSettings = (conf: string): string[] =>
      conf.split(/\r?\n/).filter((line) => line !== '' && !isRemovalMark(line));
    assert.ok(expected.ok);
    assert.deepEqual(listSettings(dropNotes(result.value)), listSettings(expected.value), `${name}\n${text}`);
  }
  for (const name of ['remove node', 'remove link', 'remove QDevice']) assert.ok(names.has(name), name);
});

test('a removed node leaves a mark below its comments, and its restore gives the file back', () => {
  const restored = new Set<boolean>();
  for (const seed of seeds(40)) {
    const { text: good, options } = goodFile(seed);
    const running = addComments(good, seeded(seed), { above: 1, trailing: 0 });
    const removed = orSame(running, removeNode(running, 2));
    if (removed === running) continue;
    const lines = removed.split('\n');
    const at = lines.findIndex((line) => / # The node \S+ was removed here\.$/.test(line));
    assert.match(lines[at - 1] ?? '', /note/, removed);
    assert.deepEqual(removed.match(/note\d+/g), running.match(/note\d+/g));
    assert.doesNotMatch(orSame(good, removeNode(good, 2)), /#/);
    const restore = listFixes(removed, options, running).find(({ title }) => title === 'Restore n2');
    if (restore !== undefined) restored.add(applyEdits(removed, restore.edits) === running);
  }
  assert.deepEqual([...restored], [true]);
});

test('a field of the form keeps the comment after its value, and lets the user edit it', () => {
  const type = (value: string) =>
    withTyped('totem {\n  token: 5000 # why\n}\n', { id: 'totem.token', path: 'totem', name: 'token' }, value);
  assert.deepEqual(type('6000'), { ok: true, value: 'totem {\n  # why\n  token: 6000\n}\n' });
  assert.deepEqual(type(''), { ok: true, value: 'totem {\n  # why\n}\n' });
  assert.deepEqual(type('5000 # wh'), { ok: true, value: 'totem {\n  token: 5000 # wh\n}\n' });
});

test('formatting and the conversion to knet keep every comment', () => {
  let converted = 0;
  for (const seed of seeds(60)) {
    const text = addComments(goodFile(seed).text, seeded(seed), EVERYWHERE);
    assert.deepEqual(listNotes(format(text)), listNotes(text));
    const made = rrpToKnet(text);
    if (made.ok) assert.deepEqual(listNotes(made.value.text), listNotes(text), text);
    converted += Number(made.ok);
  }
  assert.ok(converted > 10);
});

const EDITS: readonly ((text: string) => string)[] = [
  (text) => orSame(text, removeNode(text, 2)),
  (text) => orSame(text, withoutLink(text, linksOf(text).at(-1) ?? 0)),
  withoutDevice,
  ...['totem.secauth=off', 'totem.token=90000', 'totem.token=4000', 'quorum.expected_votes=9'].map(changing),
];

test('a fix that takes an edit back neither drops nor repeats a comment', () => {
  const titles = new Set<string>();
  for (const seed of seeds(70)) {
    const chance = seeded(seed);
    const { text: good, options } = goodFile(seed);
    const running = addComments(good, chance, ABOVE);
    const edited = [seed, chance.below(20)].reduce((text, index) => EDITS[index % 7]?.(text) ?? text, running);
    const draft = addUnrelated(addComments(edited, chance, { above: 0.2, trailing: 0 }, 500));
    for (const { edits, title } of listFixes(draft, options, running)) {
      titles.add(title);
      assert.deepEqual(listKept(applyEdits(draft, edits)), listKept(draft), `${title}\n${running}\n${draft}`);
    }
  }
  for (const title of ['Restore n2', 'Restore link 1']) assert.ok(titles.has(title), [...titles].join());
});

test('a merge keeps the comments of both sides, whichever side wins a conflict', () => {
  let merges = 0;
  for (const seed of seeds(120)) {
    const chance = seeded(seed);
    const base = addComments(setValue(goodFile(seed).text, 'totem', 'token', '3000'), chance, { ...ABOVE, above: 0.2 });
    const [ours = '', theirs = ''] = [500, 900].map((first) =>
      addComments(EDITS[chance.below(EDITS.length)]?.(base) ?? '', chance, { above: 0.1, trailing: 0.02 }, first),
    );
    for (const winner of [null, 'ours', 'theirs'] as const) {
      const merged = mergeDraft(base, addUnrelated(ours), theirs, winner);
      if (!merged.ok) continue;
      merges += 1;
      const context = `seed ${seed}, ${winner}\n${base}\n${ours}\n${theirs}`;
      assert.deepEqual(
        [...new Set(listKept(merged.value))],
        [...new Set(listKept(addUnrelated(ours) + theirs))],
        context,
      );
    }
  }
  assert.ok(merges > 100, String(merges));
});
