/** Runs the code of the releases, and checks that this release reads what they send and store, and that 0.4.0 reads ours. */
import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { describe, test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { RELEASES } from '../../../build/releases.ts';
import { USE_REPAIR } from '../../../agent/core/conf/repair-advice.ts';
import { wholeAdvice } from '../../../agent/core/health/advice-text.ts';
import { isFileSystemHang } from '../../../agent/core/health/change-gate.ts';
import { withEffects, type Finding, type remedyText } from '../../../agent/core/health/finding.ts';
import type { ProgramFacts } from '../../../agent/core/health/node/facts.ts';
import type { NodeFinding } from '../../../agent/core/health/node/fault.ts';
import { outageOf } from '../../../agent/core/health/node/outage.ts';
import { healthProblemOf } from '../../../agent/core/health/node/reported.ts';
import { observeAgent } from '../../../agent/core/health/observation/from-agent.ts';
import { valueOf } from '../../../agent/core/health/observation/observation.ts';
import { readStoredFinding, toStoredFinding } from '../../../agent/core/health/older-findings.ts';
import { keepCheckup, lastCheckup } from '../../../agent/inspect/full-check/last-checkup.ts';
import { parseReport } from '../../../electron/host/agent/received.ts';
import { listBrokenViews } from '../../broken-states/recorded-views.ts';
import { releasedSources, whyNoRelease } from '../../node/released-agent.ts';
import { report } from '../app/node-reports.ts';
import { memoryNode } from '../members/memory-node.ts';

const [, WITH_TROUBLE, ...WITH_FINDINGS] = RELEASES;
const RELEASE_0_4_0 = 'abdae310275eacf5070dc76e189a24c744776db1';

/** Imports the first of these files that the release has. */
async function load<Module>(commit: string, ...paths: readonly string[]): Promise<Module> {
  const folder = await releasedSources(commit);
  const file = paths.map((path) => join(folder, path)).find((path) => existsSync(path)) ?? assert.fail(paths.join());
  return (await import(pathToFileURL(file).href)) as Module;
}

const overWire = (value: unknown): unknown => JSON.parse(JSON.stringify(value));

const NO_ANSWERS = { whyNotStart: async () => null, lastError: () => null, whyAlone: async () => null };
const RUNS = { service: { state: 'running', pid: 77, reason: null }, process: 'lives', silence: null } as const;

const withPaused = (program: 'corosync' | 'pmxcfs'): ProgramFacts => ({
  status: { state: { kind: 'operational' }, quorum: { quorate: true } },
  pmxcfs: RUNS,
  corosync: RUNS,
  [program]: { ...RUNS, process: 'paused' },
  bundledEngine: null,
  fileSystem: null,
  needsMount: true,
  command: (verb, name) => `systemctl ${verb} ${name}`,
});

function receive(fields: object): NodeFinding {
  const received = parseReport(overWire({ ...report({ local: 1 }), ...fields }));
  return valueOf(observeAgent(received, 0).agent)?.findings[0] ?? assert.fail('the report has no finding');
}

describe('the report of a release', { skip: whyNoRelease }, () => {
  for (const commit of WITH_FINDINGS)
    test(`${commit.slice(0, 8)} tells a frozen pmxcfs from a frozen Corosync`, async () => {
      const released = await load<{ outageOf: typeof outageOf }>(
        commit,
        'agent/core/health/node/outage.ts',
        'agent/health/node/outage.ts',
      );
      for (const program of ['pmxcfs', 'corosync'] as const) {
        const sent = (await released.outageOf(withPaused(program), NO_ANSWERS)) ?? assert.fail();
        const found = receive({ findings: [sent] });
        assert.deepEqual([found.id, found.lead], ['silent', sent.message]);
        assert.equal(isFileSystemHang(found), program === 'pmxcfs');
        assert.match(found.clauses.step, /kill -CONT 77/);
        assert.equal(`${found.clauses.cause}: ${found.clauses.step}`, sent.summary);
      }
    });

  test('4ab355c8 does so too, with its one sentence', async () => {
    type Released = { troubleOf(facts: ProgramFacts, questions: typeof NO_ANSWERS): Promise<unknown> };
    const released = await load<Released>(WITH_TROUBLE, 'agent/trouble/trouble.ts');
    for (const program of ['pmxcfs', 'corosync'] as const) {
      const found = receive({ trouble: await released.troubleOf(withPaused(program), NO_ANSWERS) });
      assert.deepEqual([found.id, isFileSystemHang(found)], ['silent', program === 'pmxcfs']);
    }
  });
});

describe('release 0.4.0', { skip: whyNoRelease }, () => {
  test('reads the findings of this agent, as this app does', async () => {
    const released = await load<{ parseReport: typeof parseReport }>(RELEASE_0_4_0, 'electron/host/agent/received.ts');
    const sent = (await outageOf(withPaused('pmxcfs'), NO_ANSWERS)) ?? assert.fail();
    const fields = { findings: [sent], trouble: healthProblemOf([sent]) };
    const { clauses: _, lead: __, silentProgram: ___, ...known } = sent;
    assert.deepEqual(released.parseReport(overWire({ ...report({ local: 1 }), ...fields })).findings, [known]);
    assert.deepEqual(receive(fields), sent);
  });

  test('has stored sentences that keep all their words as typed findings', async () => {
    const views = await load<{ listBrokenViews: typeof listBrokenViews }>(
      RELEASE_0_4_0,
      'test/broken-states/recorded-views.ts',
    );
    const words = await load<{ remedyText: typeof remedyText }>(RELEASE_0_4_0, 'agent/core/health/finding.ts');
    const old = (['pcs', 'proxmox'] as const)
      .flatMap(views.listBrokenViews)
      .flatMap(({ findings }) => findings.flatMap(withEffects));
    const sorted = (text = ''): string[] => text.toLowerCase().split(' ').filter(Boolean).sort();
    const read = old.map(({ id, message, nodes, remedy, severity }) => {
      const text = remedy && words.remedyText(remedy);
      const found = readStoredFinding({ id, message, nodes, severity, remedy: text === null ? null : { text } });
      assert.equal([found.lead, found.detail].join(' ').trim(), message);
      assert.doesNotMatch(found.remedy?.text ?? '', /Choose "Repair…"|By hand:|"Diagnose…" in the app/);
      if (found.fix !== 'diagnosis') assert.deepEqual(sorted(toStoredFinding(found).remedy?.text), sorted(text ?? ''));
      return found;
    });
    assert.ok(read.some(({ fix, remedy }) => fix === 'repair' && remedy?.byHand !== undefined));
    assert.ok(read.some(({ fix }) => fix === 'diagnosis'));
  });

  test('reads the whole advice from a health check that this agent has stored', async () => {
    const released = await load<{ lastCheckup: typeof lastCheckup }>(
      RELEASE_0_4_0,
      'agent/inspect/checkup/last-checkup.ts',
    );
    const found: Finding =
      listBrokenViews('pcs')
        .flatMap(({ findings }) => findings)
        .find(({ remedy }) => remedy?.doNot !== undefined && remedy.byHand !== undefined) ?? assert.fail();
    const node = memoryNode('pve1');
    const status = report({ local: 1 }).engine ?? assert.fail();
    const clock = { ...node.ports.clock, sleep: () => new Promise<void>(() => undefined) };
    const ports = { ...node.ports, clock, engine: { ...node.ports.engine, status: () => status } };
    assert.ok(await keepCheckup(ports, [found]));
    const [asBefore] = (await released.lastCheckup(ports, status))?.findings ?? [];
    const text = wholeAdvice(found).replace(USE_REPAIR, 'Choose "Repair…" in the app.');
    assert.deepEqual([asBefore?.message, asBefore?.remedy], [found.message, { text }]);
    const [typed] = (await lastCheckup(ports, status))?.findings ?? [];
    assert.deepEqual([typed?.lead, typed?.fault, typed?.remedy], [found.lead, found.fault, found.remedy]);
  });
});
