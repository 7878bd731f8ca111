/** Pastes random parts of what the tools have printed in the states of real clusters, and compares each answer with that state. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { recognizeText } from '../../../agent/core/intake/recognize.ts';
import { seeded, type Chance } from '../../../electron/simulator/chance.ts';
import { shuffle } from '../../broken-states/choose.ts';
import { findFalseStatements, findLostTrouble } from '../../broken-states/pastes/paste-claims.ts';
import { loadPastes, RIGS, type PastedOutput, type PastedState } from '../../broken-states/pastes/recorded-pastes.ts';
import { listRecordings } from '../../broken-states/recorded-views.ts';
import { assessText, type Answer } from './assess-text.ts';
import { COPIES, shorten, withoutPrompts } from './copies.ts';

const SEEDS = Number(process.env['PASTE_SEEDS'] ?? 3);

const toPaste = (outputs: readonly PastedOutput[]): string =>
  outputs.map(({ command, node, output }) => `root@${node}:~# ${command}\n${output}`).join('');

/** Most posts have one to three outputs. */
const pickOutputs = ({ outputs }: PastedState, chance: Chance): PastedOutput[] =>
  shuffle(chance, outputs).slice(0, 1 + chance.below(chance.happens(0.7) ? 3 : 12));

/** The quotes may differ in their spaces. */
const summarize = ({ headline, nodes, quotes, sentences }: Answer): string[] =>
  [headline, nodes, ...sentences, ...quotes.map((quote) => quote.replaceAll(' ', ''))].map((text) =>
    text.toLowerCase(),
  );

const isStatus = (text: string): boolean => recognizeText(text).kind === 'status';

function check(state: PastedState, chance: Chance): string[] {
  const outputs = pickOutputs(state, chance);
  const text = toPaste(outputs);
  const answer = assessText(text);
  const judge = (name: string, own: Answer): string[] =>
    [...findFalseStatements(own, state), ...findLostTrouble(own, text).map((line) => `lost: ${line}`)].map(
      (mistake) => `${name}: ${mistake}`,
    );
  const compare = (name: string, own: Answer, expected: Answer): string[] => {
    const theirs = summarize(expected);
    const ours = summarize(own);
    const differences = new Set(ours).symmetricDifference(new Set(theirs));
    return [...differences].map((line) => `${name}: ${ours.includes(line) ? 'adds' : 'lacks'} ${line}`);
  };
  // corosync.conf depends on its letter case and its line breaks.
  const status = toPaste(outputs.filter(({ command }) => !command.startsWith('cat ')));
  const original = status === text ? answer : assessText(status);
  const copies = shuffle(chance, Object.entries(COPIES)).slice(0, 3);
  // Only its prompt tells the node of an error, so the answer without it may say less.
  const bare = assessText(withoutPrompts(text));
  const shortened = shorten(text, chance);
  const mistakes = [
    ...judge('as printed', answer),
    ...judge('without prompts', bare),
    ...copies.flatMap(([name, copy]) => {
      const copied = copy(status, chance);
      const isRecognized = isStatus(copied) === isStatus(status);
      return isRecognized
        ? compare(name, assessText(copied), original)
        : `${name}: it is taken for another kind of text`;
    }),
    ...findFalseStatements(assessText(shortened), state).map((mistake) => `shortened: ${mistake}`),
  ];
  const commands = outputs.map(({ command, node }) => `${node}: ${command}`).join('; ');
  return mistakes.length === 0 ? [] : [commands, ...mistakes];
}

for (const rig of RIGS) {
  const states = loadPastes(join(import.meta.dirname, '../../fixtures/broken-states'), rig);

  test(`a paste from ${rig} gets no false statement, loses no trouble, and does not depend on how it was copied`, () => {
    const mistakes = states.flatMap((state, index) =>
      Array.from({ length: SEEDS }, (_, seed) => {
        const own = check(state, seeded(1000 * seed + index + 1));
        return own.length === 0 ? [] : `${state.name}, seed ${seed}, ${own.join('\n    ')}`;
      }).flat(),
    );
    assert.equal(mistakes.length, 0, mistakes.join('\n'));
  });
}

const COMMANDS: Readonly<Record<string, string>> = { quorum: 'corosync-quorumtool -s', links: 'corosync-cfgtool -s' };

/** The recordings of the generated states have only these two outputs. */
const listOutputs = (tools: Readonly<Record<string, string>>): PastedOutput[] =>
  Object.entries(tools).flatMap(([node, text]) =>
    text.split(/^@@ /m).flatMap((part) => {
      const [, name = '', output = ''] = /^(\S+) \d+\n([^]*)/.exec(part) ?? [];
      const command = COMMANDS[name];
      return command === undefined ? [] : { node, command, output };
    }),
  );

for (const type of ['pcs', 'proxmox'] as const)
  test(`the outputs of Corosync in the generated states of ${type} get no false statement, and lose no trouble`, () => {
    const mistakes = listRecordings(type).flatMap(({ broken, description: name, id, origin }, index) => {
      if (broken === null) return [];
      const state = { type, name, origin, tools: broken.tools, outputs: listOutputs(broken.tools) };
      return [state.outputs, pickOutputs(state, seeded(index + 1))].map(toPaste).flatMap((text) => {
        const answer = assessText(text);
        return [...findFalseStatements(answer, state), ...findLostTrouble(answer, text)].map((own) => `${id}: ${own}`);
      });
    });
    assert.deepEqual(mistakes, []);
  });
