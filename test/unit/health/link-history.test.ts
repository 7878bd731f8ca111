/** The history of links: from the readings of an engine, over the files of a node, to the points of a graph. */
import assert from 'node:assert/strict';
import { appendFileSync, mkdtempSync, readdirSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { setImmediate as turn } from 'node:timers/promises';
import type { LinkReading } from '../../../agent/core/health/link-history/reading.ts';
import { LinkRecorder } from '../../../agent/core/health/link-history/recorder.ts';
import {
  HISTORY_MS,
  readRows,
  rowMsFor,
  type PathCell,
  type Row,
} from '../../../agent/core/health/link-history/row.ts';
import { seriesOf } from '../../../agent/core/health/link-history/series.ts';
import { LinkKeeper } from '../../../agent/metrics/keep-link-history.ts';
import { MAX_FILE_BYTES, rowWriter, storedRows } from '../../../agent/metrics/link-history-files.ts';
import { LinkHealth } from '../../../agent/core/totem/links/health.ts';
import type { PathReading } from '../../../agent/core/totem/links/path-reading.ts';

const START = Date.UTC(2026, 11, 1);
const work = mkdtempSync(join(tmpdir(), 'ringmaster-links-'));
after(() => rmSync(work, { recursive: true, force: true }));

const reading = (probes: number, answers: number, more: Partial<PathReading> = {}, retransmits = 0): LinkReading => ({
  retransmits,
  paths: [{ peer: 2, link: 0, latencyUs: 300, counts: { probes, answers, failures: 0 }, ...more }],
});

/** Records a reading every ten seconds, and returns a point for each minute. */
function recorded(minutes: number, read: (tick: number) => LinkReading | null, stepAt = (_tick: number) => 0) {
  const recorder = new LinkRecorder();
  const wallMs = (tick: number): number => START + tick * 10_000 + stepAt(tick);
  const ticks = Array.from({ length: minutes * 6 }, (_, tick) => tick);
  const rows = [
    ...ticks.map((tick) => recorder.add(read(tick), { wallMs: wallMs(tick), steadyMs: tick * 10_000 })),
    recorder.end(),
  ];
  const query = { peer: null, link: null, points: minutes, pointMs: 60_000, endsInMs: 0 };
  return seriesOf(
    rows.filter((row) => row !== null),
    query,
    wallMs(minutes * 6),
  );
}

test('a peak, a loss and retransmits stay in their minute', () => {
  const series = recorded(3, (tick) =>
    reading(tick * 10, tick * 10 - (tick >= 8 ? 6 : 0), { peakUs: tick === 8 ? 90_000 : 400 }, tick >= 8 ? 7 : 0),
  );
  assert.deepEqual(series, {
    meanUs: [300, 300, 300],
    peakUs: [400, 90_000, 400],
    loss: [0, 0.1, 0],
    retransmits: [0, 7, 0],
  });
});

test('the load is kept with its peak, and a row with a damaged load is passed over', () => {
  const load = (tick: number) => ({
    cpu: tick === 8 ? 0.7 : 0.1,
    memoryUsed: tick < 12 ? 250 : 500,
    memoryTotal: 1000,
  });
  assert.deepEqual(recorded(3, (tick) => ({ ...reading(tick, tick), load: load(tick) })).load, {
    meanCpu: [0.1, 0.2, 0.1],
    peakCpu: [0.1, 0.7, 0.1],
    memory: [0.25, 0.25, 0.5],
  });
  const row = (more: string): string => `{"format":1,"atMs":1,"ms":1,"retransmits":0,"paths":[]${more}}`;
  const rows = readRows(['', ',"load":[1,2,3]', ',"load":[1,"2",3]', ',"load":null'].map(row).join('\n'));
  assert.deepEqual(
    rows.map((one) => one.load),
    [undefined, [1, 2, 3]],
  );
});

test('a probe on its way is no loss when the engine gives the same reading for a while', () => {
  const readings = [0, 1, 2].map((number) => reading(number * 40 + (number % 2), number * 40));
  assert.deepEqual(recorded(2, (tick) => readings[Math.floor(tick / 4)] ?? null).loss, [0, 0]);
});

test('a probe on its way is no loss, and neither is a restart of the engine', () => {
  assert.deepEqual(recorded(2, (tick) => reading(tick * 10 + (tick % 2), tick * 10)).loss, [0, 0]);
  const restarted = recorded(2, (tick) => (tick < 8 ? reading(500 + tick, 400 + tick, {}, 9) : reading(tick, tick)));
  assert.deepEqual(
    [restarted.loss, restarted.retransmits],
    [
      [0, 0],
      [0, 0],
    ],
  );
});

test('a time without the engine is a gap, also after the clock was set', () => {
  const read = (tick: number) => (tick >= 6 && tick < 12 ? null : reading(tick, tick));
  for (const stepMs of [0, 3_600_000, -3_600_000])
    assert.deepEqual(recorded(4, read, (tick) => (tick >= 20 ? stepMs : 0)).meanUs, [300, null, 300, 300]);
});

test('a slow minute shows although knet tells the mean of 2048 answers', () => {
  let mean = 300;
  const { meanUs } = recorded(3, (tick) => {
    // The formula of process_pong in libknet.
    for (let pong = 0; pong < 10; pong += 1)
      mean = Math.floor((mean * 2047 + (tick >= 6 && tick < 12 ? 50_000 : 300)) / 2048);
    return reading(tick * 10, tick * 10, { latencyUs: mean, meanOf: 2048 });
  });
  assert.ok(mean < 2_000);
  assert.deepEqual(
    meanUs.map((us) => ((us ?? 0) > 47_000 ? 'slow' : (us ?? Infinity) < 2_400)),
    [true, 'slow', true],
  );
});

test('the bundled engine counts neither probes on their way nor those for the MTU as lost', () => {
  const health = new LinkHealth({ pingInterval: 1_000, pingTimeout: 3_000, pongCount: 1 }, 0);
  health.answered(health.asked(0, 'small'), 0, 1);
  health.asked(10, 'padded');
  health.asked(1_000, 'small');
  assert.deepEqual(health.read(1_001).counts, { probes: 1, answers: 1, failures: 0 });
  assert.deepEqual(health.read(5_000).counts, { probes: 2, answers: 1, failures: 0 });
});

test('32 nodes with 8 links keep a day in two small files, past damage and restarts', async () => {
  const paths = Array.from({ length: 31 * 8 }, (_, at): PathCell => [
    1_084_783_375 + (at >> 3),
    at % 8,
    12_345,
    123_456,
    6_000,
    1_000,
  ]);
  const ms = rowMsFor(paths.length);
  const aDay = HISTORY_MS / ms;
  for (let at = 0; at < 2.25 * aDay; at += 18) {
    const rows = Array.from({ length: 18 }, (_, one): Row => ({
      format: 1,
      atMs: START + (at + one) * ms,
      ms,
      retransmits: 0,
      paths,
    }));
    await rowWriter({ home: work })(rows);
    appendFileSync(join(work, 'link-history.jsonl'), '\n{"format":2,"atMs":1}\nnull\n{"format":1,"atMs":17\0\0');
  }
  assert.deepEqual(
    readdirSync(work).map((name) => statSync(join(work, name)).size <= MAX_FILE_BYTES),
    [true, true],
  );
  const rows = await storedRows({ home: work });
  assert.deepEqual([rows.length, rows.at(-1)?.atMs], [1.25 * aDay, START + (2.25 * aDay - 1) * ms]);
});

test('rows wait while the disk is full, which is said once, and a quiet node writes every five minutes', async () => {
  const written: number[] = [];
  const said: string[] = [];
  let tick = 0;
  const keeper = new LinkKeeper({
    read: () => reading(tick, tick),
    now: () => ({ wallMs: START + tick * 10_000, steadyMs: tick * 10_000 }),
    write: async (rows) => (tick < 48 ? Promise.reject(new Error('ENOSPC')) : void written.push(rows.length)),
    log: (severity) => said.push(severity),
  });
  for (; tick < 80; tick += 1) {
    keeper.look();
    await turn();
  }
  await keeper.close();
  assert.deepEqual(
    [written, said],
    [
      [8, 5, 1],
      ['warning', 'notice'],
    ],
  );
});
