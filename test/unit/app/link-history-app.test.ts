/** The history that the app records for hosts without an agent, from statistics that a real Corosync has printed. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { asReport } from '../../../electron/host/inspect/as-report.ts';
import { readFacts, readStanding } from '../../../electron/host/inspect/facts.ts';
import { readingOf } from '../../../electron/host/network/link-history.ts';

const recorded = (name: string): string =>
  readFileSync(join(import.meta.dirname, '../../fixtures/adopt', `knet.${name}.txt`), 'utf8');

function hostWith(texts: Readonly<Record<string, string>>) {
  const answers = new Map(
    Object.entries(texts).map(([name, text]) => [name, { kind: 'said', text, code: 0 } as const]),
  );
  const adopted = readFacts(answers, readStanding(answers)) ?? assert.fail('no Corosync');
  return { adopted, report: asReport(adopted) };
}

const RUNNING = { running: 'corosync', cmap: recorded('cmap'), stats: recorded('stats') };

test("knet's heartbeats and the ring's retransmits are read", () => {
  const reading = readingOf(hostWith(RUNNING));
  const counts = { probes: 8, answers: 8, failures: 0 };
  assert.deepEqual(reading?.paths[0], { peer: 2, link: 0, latencyUs: 438, meanOf: 8, counts });
  assert.equal(reading.retransmits, 0);
});

test('an older agent tells only round trips, and a stopped Corosync nothing', () => {
  const reading = readingOf({ ...hostWith(RUNNING), adopted: null });
  assert.deepEqual([reading?.paths[0], reading?.retransmits], [{ peer: 2, link: 0, latencyUs: 438 }, null]);
  assert.equal(readingOf(hostWith({ conf: 'nodelist {\n node {\n nodeid: 1\n ring0_addr: 192.0.2.1\n }\n}\n' })), null);
});
