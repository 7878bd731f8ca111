/** Explains the recorded journals of broken states, whose causes are known. No answer may be wrong. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { loadJournals, type Journals, type Texts } from '../../broken-states/journals/journals.ts';
import { judgeJournals } from '../../broken-states/journals/judge.ts';
import { describeState, findState } from '../../broken-states/states.ts';

const FIXTURES = join(import.meta.dirname, '../../fixtures/broken-states');

/** People often post the lines of one program only. */
const PROGRAMS = [/ corosync\[/, / pmxcfs\[/, / pacemaker\S*\[/, /\[KNET/, /\[(?:TOTEM|QUORUM)/];

/** So many answers must be right. Without these numbers, "no known cause" for every state would pass. */
const LEAST_RIGHT = [
  ['pcs', 11, 14],
  ['proxmox', 29, 45],
  ['agent-bundled', 8, 11],
  ['agent-corosync', 1, 0],
] as const;

const phasesOf = ({ broken, healed }: Journals): Texts[] => (healed === undefined ? [broken] : [broken, healed]);
const singlesOf = (texts: Texts): Texts[] => Object.entries(texts).map(([node, text]) => ({ [node]: text }));

for (const [type, ofAll, ofOne] of LEAST_RIGHT) {
  const recorded = loadJournals(FIXTURES, type);

  test(`${type}: the recorded states are those that the generator makes`, () => {
    for (const { description, id } of recorded) assert.equal(describeState(findState(type, id)), description);
  });

  test(`${type}: the lines of one program tell no false story`, async () => {
    for (const journals of recorded)
      for (const program of PROGRAMS)
        for (const [node, text] of Object.entries(journals.healed ?? journals.broken)) {
          const lines = text.split('\n').filter((line) => program.test(line));
          const { mistakes } = await judgeJournals(journals, { [node]: `${lines.join('\n')}\n` });
          assert.deepEqual(mistakes, [], `${journals.id} on ${node}, ${program}`);
        }
  });

  for (const [source, leastRight, select] of [
    ['the logs of all nodes', ofAll, phasesOf],
    ['the log of one node', ofOne, (journals: Journals) => phasesOf(journals).flatMap(singlesOf)],
  ] as const)
    test(`${type}: ${source}`, async () => {
      const counts = { right: 0, honest: 0, wrong: 0 };
      const falseStories: string[] = [];
      for (const journals of recorded)
        for (const texts of select(journals)) {
          const { mistakes, verdict } = await judgeJournals(journals, texts);
          counts[verdict] += 1;
          falseStories.push(...mistakes.map((mistake) => `${journals.id} on ${Object.keys(texts).join()}: ${mistake}`));
        }
      console.log(
        `${type}, ${recorded.length} states, ${source}: ${counts.right} right, ${counts.honest} honest, ${counts.wrong} wrong`,
      );
      assert.deepEqual(falseStories, []);
      assert.ok(counts.right >= leastRight, `fewer than ${leastRight} answers are right`);
    });
}

test('the messages of our own agent are not called unrecognized, and get the remedies of our agent', async () => {
  const answers = await Promise.all(
    loadJournals(FIXTURES, 'agent-bundled').map((one) => judgeJournals(one, one.broken)),
  );
  for (const { remedy, summary } of answers.flatMap(({ incidents }) => incidents))
    assert.doesNotMatch(`${summary} ${remedy}`, /Unrecognized|corosync -t|pve-cluster/);
});

test('a cut soon after the start is not called packet loss when one node has not logged that its link came up', async () => {
  const journals = loadJournals(FIXTURES, 'agent-corosync').find(({ id }) => id === '2.10') ?? assert.fail();
  // Remove the "link is up" lines of hp1. In another real run of this fault, Corosync did not log them for a working link.
  const hp1 = journals.broken['hp1']?.replace(/.* link: 0 is up\n/g, '') ?? assert.fail();
  const { mistakes, verdict } = await judgeJournals(journals, { ...journals.broken, hp1 });
  assert.deepEqual([verdict, mistakes], ['right', []]);
});

test('the judge calls the answer for another state wrong', async () => {
  const recorded = loadJournals(FIXTURES, 'proxmox');
  const [killed, restarted] = ['pmxcfs-killed', 'pmxcfs-restarted'].map((id) => recorded.find((one) => one.id === id));
  assert.ok(killed && restarted);
  assert.equal((await judgeJournals(restarted, restarted.broken)).verdict, 'right');
  assert.equal((await judgeJournals({ ...restarted, id: killed.id }, restarted.broken)).verdict, 'wrong');
});
