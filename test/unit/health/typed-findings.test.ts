/** What holds for the fields of every finding, and for the summary of its fix in the manual. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { printedFindings } from '../../../agent/cli/health/printed-findings.ts';
import { checkupText } from '../../../agent/cli/health/pvecm-doctor.ts';
import { CATALOGUE, entryOf } from '../../../agent/core/health/faults/catalogue.ts';
import type { Fault } from '../../../agent/core/health/faults/fault.ts';
import { finding, isRepairable, remedyText, withEffects, type Finding } from '../../../agent/core/health/finding.ts';
import type { FaultId } from '../../../agent/core/health/finding-ids.ts';
import { withoutFullStop } from '../../../agent/core/typography.ts';
import { listProofs } from '../../fixes/coverage.ts';
import { listRecordedFindings } from './recorded-findings.ts';

const FINDINGS = listRecordedFindings();
const unique = (lines: readonly string[]): string[] => [...new Set(lines)];

test('every lead and every cause is one sentence', () => {
  assert.ok(new Set(FINDINGS.map(({ fault }) => fault)).size > 40);
  const sentences = FINDINGS.flatMap(({ cause, lead }) => [lead, cause ?? []].flat());
  assert.deepEqual(unique(sentences.filter((text) => !/^\S.*[.!?]$/.test(text) || /[.!?] /.test(text))), []);
});

test('every message is its lead and its detail', () => {
  const others = FINDINGS.filter(({ detail, lead, message }) => message !== (detail ? `${lead} ${detail}` : lead));
  assert.deepEqual(unique(others.map(({ message }) => message)), []);
});

test('no next step names a button, or holds the manual procedure', () => {
  const texts = FINDINGS.flatMap(({ remedy }) => remedy?.text ?? []);
  assert.deepEqual(unique(texts.filter((text) => /"(Repair|Diagnose)…"|By hand:/.test(text))), []);
});

test('a misspelled id fails the type check', () => {
  // @ts-expect-error -- No such id exists.
  const found = finding('key-differ', 'error', 'The keys differ.');
  // @ts-expect-error -- The comparison can never be true.
  assert.ok(found.id === 'key-differ');
  // @ts-expect-error -- The catalogue has no such entry.
  const entry: Pick<Fault, 'explains'> = { explains: ['node-absend'] };
  assert.ok(!CATALOGUE.some(({ id }) => entry.explains?.includes(id)));
});

describe('the summary of a fix', () => {
  const recorded = Map.groupBy(
    FINDINGS.filter(({ isDeferred, isFromNode }) => !isDeferred && !isFromNode),
    (found) => entryOf(found),
  );
  const offersRepair = ({ fixSummary }: Fault): boolean => /\*Repair\*/.test(fixSummary);
  const commandsIn = ({ fixSummary }: Fault): string[] =>
    [...fixSummary.matchAll(/`([a-z][\w.-]* [^`]+)`/g)].map(([, command = '']) => command);
  /** A word in capitals stands for a name. */
  const hasWords = (text: string, command: string): boolean =>
    command.split(' ').every((word) => /[A-Z]{2}/.test(word) || text.includes(word));
  const adviceOf = ({ remedy }: Finding): string => (remedy ? `${remedyText(remedy)} ${remedy.command ?? ''}` : '');

  test('offers Repair if the planner fixes the fault', () => {
    assert.deepEqual(
      CATALOGUE.filter((entry) => entry.fix === 'repair' && !offersRepair(entry)).map(({ id }) => id),
      [],
    );
  });

  test('offers Repair if it fixes all recorded cases', () => {
    const wrong = [...recorded].filter(([entry, cases]) => cases.every(isRepairable) && !offersRepair(entry));
    assert.deepEqual(
      wrong.map(([{ id }]) => id),
      [],
    );
  });

  test('offers Repair only if it fixes a recorded case, or a proof runs the steps of the finding', async () => {
    const proofs = await listProofs();
    // The proofs of these do something by hand, and then run the steps.
    const byHandFirst: readonly FaultId[] = ['ha-not-enabled', 'host-renamed', 'pmxcfs-gave-up', 'stop-failed'];
    const wrong = CATALOGUE.filter((entry) => {
      if (!offersRepair(entry) || entry.fix === 'repair' || recorded.get(entry)?.some(isRepairable)) return false;
      if (byHandFirst.includes(entry.id)) return false;
      // Nothing is known of a fault that no test can provoke.
      const own = proofs.filter(({ faults }) => faults.includes(entry.id));
      return own.length > 0 && own.every((proof) => proof.byHand !== undefined && proof.request === undefined);
    });
    assert.deepEqual(
      wrong.map(({ id }) => id),
      [],
    );
  });

  test('names only commands that the advice of a recorded case has', () => {
    const wrong = [...recorded].flatMap(([entry, cases]) =>
      commandsIn(entry).flatMap((command) =>
        cases.some((found) => hasWords(adviceOf(found), command)) ? [] : `${entry.id}: ${command}`,
      ),
    );
    assert.deepEqual(wrong, []);
  });
});

describe('the commands', () => {
  const printed = FINDINGS.map((found) => [found, printedFindings([found]).find(({ id }) => id === found.id)] as const);

  test('print the whole advice as remedy.text', () => {
    assert.ok(FINDINGS.some(({ remedy }) => remedy?.doNot !== undefined && remedy.byHand !== undefined));
    for (const [{ fix, remedy }, json] of printed) {
      const text = json?.remedy?.text.toLowerCase() ?? '';
      for (const part of [remedy?.text, remedy?.doNot, remedy?.byHand, ...(remedy?.commands ?? [])])
        assert.ok(text.includes(withoutFullStop(part ?? '').toLowerCase()), part);
      if (remedy !== null && fix === 'repair') assert.match(text, /use the repair in the health panel/);
    }
    for (const { remedy } of printed.flatMap(([, json]) => (json ? withEffects(json) : [])))
      if (remedy?.doNot !== undefined) assert.ok(remedy.text.includes(remedy.doNot));
  });

  test('show the quote, the caution and the manual procedure', () => {
    const found = finding('stopped', 'error', 'Corosync is not running on n1.', {
      quote: { node: 'n1', tool: 'corosync', text: 'parser error' },
      remedy: { text: '', doNot: 'Do not reboot.', byHand: 'Correct the file.' },
    });
    const checkup = { verdict: 'error', examined: ['n1'], silent: [], unchecked: [] } as const;
    assert.deepEqual(
      checkupText({ ...checkup, findings: [{ ...found, fix: 'repair' }] })
        .split('\n')
        .slice(2, -1),
      [
        'Error: Corosync is not running on n1.',
        '  corosync on n1: parser error',
        '  Caution: Do not reboot.',
        '  Fix: Use the repair in the Health panel of the app.',
        '  By hand: Correct the file.',
      ],
    );
  });
});
