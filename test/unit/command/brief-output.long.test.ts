/** The text of `check` on the recorded broken clusters: each piece of advice once, and each command on a line of its own. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { finding } from '../../../agent/core/health/finding.ts';
import { listProblems } from '../../../agent/core/health/presenter/problems.ts';
import { formatRemedy } from '../../../agent/core/health/presenter/remedy-lines.ts';
import { acknowledgeEvents, adviseAcknowledging } from '../../../electron/command/acknowledge.ts';
import type { Client } from '../../../electron/command/back-end.ts';
import { formatText } from '../../../electron/command/report-formats.ts';
import { buildReport } from '../../../electron/command/report.ts';
import { listRecordings, viewOfPhase } from '../../broken-states/recorded-views.ts';

const CLUSTERS = (['pcs', 'proxmox'] as const)
  .flatMap(listRecordings)
  .flatMap(({ broken }) => (broken && viewOfPhase(broken)) ?? []);
const [FIRST = assert.fail()] = CLUSTERS;

test('no advice is repeated, and no command of a fix is lost or inside a sentence', () => {
  let commandCount = 0;
  for (const cluster of CLUSTERS) {
    const text = formatText([{ targets: ['hp1'], cluster, gaps: [], isComplete: true }], false);
    const lines = text.split('\n');
    const advice = lines.filter((line) => /^(Action|Caution|By hand|Effect): (?!As above).*\.$/.test(line));
    assert.deepEqual(advice, [...new Set(advice)], text);
    const remedies = listProblems(cluster).flatMap(
      ({ finding: { remedy }, tone }) => (tone !== 'quiet' && remedy) || [],
    );
    for (const { commands = [], steps = [] } of remedies)
      for (const command of [...commands, ...steps.map((step) => step.command)]) {
        assert.ok(lines.includes(`    ${command}`), `${command}\n${text}`);
        commandCount += 1;
      }
  }
  assert.ok(commandCount > 30, `${commandCount}`);
});

test('steps keep their order, and only adjacent nodes with the same commands share them', () => {
  const steps = ['a stop', 'b stop', 'c copy', 'c start', 'a start'].map((words) => {
    const [node = '', command = ''] = words.split(' ');
    return { node, command, title: command };
  });
  assert.equal(
    formatRemedy({ text: '', steps }).join('|'),
    'On a and b:|    stop|On c:|    copy|    start|On a:|    start',
  );
});

test('no check has passed below an UNKNOWN for a reading that is incomplete', () => {
  const cluster = CLUSTERS.find(({ health }) => health.level === 'good') ?? assert.fail();
  const subject = { targets: ['hp1'], cluster, gaps: ['The nodes have not answered within 50 s.'], isComplete: false };
  const text = formatText([subject], false);
  assert.match(text, /^UNKNOWN - .*not answered/);
  assert.doesNotMatch(text, /Passed|not answered[^]*not answered/);
  assert.ok(buildReport(subject).checks.every(({ state }) => state !== 'passed'));
});

const FENCED = finding('node-fenced', 'warning', 'They were fenced.', {
  events: [
    { node: 'hp2', atMs: 1000 },
    { node: 'hp3', atMs: 2000 },
  ],
});
const INEFFECTIVE = finding('fencing-ineffective', 'error', 'It kept running.', {
  events: [{ node: 'hp3', atMs: 3000 }],
});

test('acknowledge takes only the named nodes, and errors only on request', async () => {
  const cluster = { ...FIRST, health: { ...FIRST.health, causes: [FENCED, INEFFECTIVE] } };
  async function listStored(choices: Parameters<typeof acknowledgeEvents>[2]): Promise<number[]> {
    const stored: number[] = [];
    const acknowledge: Client['api']['acknowledge'] = async (_, events) =>
      void stored.push(...events.map(({ atMs }) => atMs));
    await acknowledgeEvents({ api: { acknowledge } } as Client, cluster, choices);
    return stored;
  }
  assert.deepEqual(await listStored({}), [1000, 2000]);
  assert.deepEqual(await listStored({ node: ['hp3'], includeErrors: true }), [2000, 3000]);
  assert.deepEqual(await listStored({ node: ['hp1'] }), []);
  await assert.rejects(listStored({ node: ['hp9'] }), /hp9/);
});

test('the printed command has the login and the settings of the check', () => {
  assert.deepEqual(
    adviseAcknowledging([INEFFECTIVE], ['hp1'], { settings: '/my settings', timeout: 50 })[0]?.commands,
    ["ringmaster acknowledge hp1 --node hp3 --include-errors --settings '/my settings'"],
  );
});
