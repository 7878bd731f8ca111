/** Walks seeded files through the edits of the diagram. The measures of safety here do not use the consequences that they check. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { diagnose, encryptionOf, linksOf, model, parse, quorumWithout } from '../../../agent/core/conf/index.ts';
import { editProblems } from '../../../agent/core/conf/edit-problems.ts';
import type { ConfFacts } from '../../../agent/core/conf/index.ts';
import { allSections } from '../../../agent/core/conf/syntax.ts';
import { seeded } from '../../../electron/simulator/chance.ts';
import { generateFile, pickEdit } from './diagram-edits.ts';

const SEEDS = 300;
const STEPS = 10;

function listKeys(text: string): Map<string, string> {
  return new Map(
    [...allSections(parse(text).root)].flatMap(({ entries, path }) => {
      const read = (key: string): string | undefined => entries.find(({ name }) => name === key)?.value;
      const names = {
        'nodelist.node': `node ${read('nodeid')}`,
        'totem.interface': `link ${read('linknumber') ?? read('ringnumber')}`,
      };
      const owner = new Map(Object.entries(names)).get(path) ?? path;
      return entries.map(({ name, value }) => [`${owner}.${name}`, value] as const);
    }),
  );
}

/** Tries every set of failed nodes. */
function countToleratedFailures(text: string, facts: ConfFacts): number {
  const ids = model(parse(text)).nodelist.map(({ nodeId }) => nodeId ?? 0);
  const sets = Array.from({ length: 2 ** ids.length }, (_, bits) => ids.filter((_id, index) => bits & (1 << index)));
  sets.sort((a, b) => a.length - b.length);
  return Math.max(0, (sets.find((failed) => !quorumWithout(text, failed, facts).quorate)?.length ?? ids.length) - 1);
}

const listComments = (text: string): string[] =>
  parse(text).lines.flatMap((line) => (line.kind === 'comment' ? line.text : []));
const isMark = (comment: string): boolean => /^\s*# The node \S+ was removed here\.\r?$/.test(comment);
const listWritten = (text: string): string[] => listComments(text).filter((comment) => !isMark(comment));
const listErrors = (text: string, facts: ConfFacts): string[] =>
  diagnose(text, facts).flatMap(({ message, severity }) => (severity === 'error' ? message : []));

test('no edit on the diagram changes another key, or weakens encryption or fault tolerance without a warning', () => {
  const seen = new Map<string, number>();
  const count = (what: string): void => void seen.set(what, (seen.get(what) ?? 0) + 1);
  for (let seed = 1; seed <= SEEDS; seed += 1) {
    const chance = seeded(seed);
    const file = generateFile(seed);
    let { text } = file;
    for (let step = 0; step < STEPS; step += 1) {
      const facts = { ...file.facts, running: text };
      const { intended, keepsValid, name, result } = pickEdit(text, facts, chance);
      if (!result.ok) continue;
      const after = result.value;
      const where = `seed ${seed}, step ${step}, ${name}:\n${text}\n${after}`;
      count(name.replace(/^switch.*/, 'switch'));

      const oldKeys = listKeys(text);
      const newKeys = listKeys(after);
      const changed = [...oldKeys.keys(), ...newKeys.keys()].filter((key) => oldKeys.get(key) !== newKeys.get(key));
      assert.deepEqual(
        changed.filter((key) => !intended.test(key)),
        [],
        where,
      );
      // A removed node leaves one line below its comments. All others stay in their order.
      const marks = listComments(text).filter(isMark).length;
      const newMarks = listComments(after).filter(isMark).length - marks;
      assert.ok(newMarks === 0 || (newMarks === 1 && name === 'remove node'), where);
      assert.deepEqual(listWritten(after), listWritten(text), where);
      if (text.includes('\r')) assert.doesNotMatch(after, /(?<!\r)\n/, where);
      const readCrypto = (conf: string) => encryptionOf(model(parse(conf)).totem, facts.dialect);
      assert.deepEqual(readCrypto(after), readCrypto(text), where);

      const errors = listErrors(after, facts);
      if (keepsValid) assert.deepEqual(errors, [], where);
      // An invalid file cannot be applied, and the next step starts from the last valid one.
      if (errors.length > 0) continue;
      const rules = editProblems(after, facts).flatMap(({ rule, severity }) => (severity === 'info' ? [] : rule));
      if (countToleratedFailures(after, facts) < countToleratedFailures(text, facts)) {
        count('fewer node failures');
        assert.ok(rules.includes('worse-nodes') || rules.includes('two-quorums'), `${rules.join()} ${where}`);
      }
      if (linksOf(after).length < linksOf(text).length && model(parse(after)).nodelist.length > 1) {
        count('fewer links');
        assert.ok(rules.includes('worse-links'), `${rules.join()} ${where}`);
      }
      text = after;
    }
  }
  assert.equal([...seen.values()].filter((times) => times >= 5).length, 15, JSON.stringify([...seen]));
});
