/**
 * `npm run bench -- history`: the queries of the file history on a node, after a day and after a year of changes. Each takes turns with
 * `zgrep`, which searches the same files for one path.
 */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { globSync, mkdtempDisposableSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { HistoryArchive, recentVersions, versionsOf, versionWith } from '../../agent/pmxcfs/history/archive.ts';
import type { StoredVersion } from '../../agent/pmxcfs/history/version.ts';
import { seeded } from '../../electron/simulator/chance.ts';
import { median } from './ring-measures.ts';

const DAY_MS = 86_400_000;
const PER_DAY = 130;
const GUESTS = 3000;
const ROUNDS = 5;

const pathOf = (index: number): string => `nodes/pve${index % 8}/qemu-server/${100 + (index % GUESTS)}.conf`;

async function fill(folder: string, days: number): Promise<void> {
  const archive = new HistoryArchive(folder);
  const chance = seeded(1);
  const toVersion = (index: number, endedMs: number): StoredVersion => {
    const text = Array.from({ length: 25 }, (_, line) => `option${line}: ${chance.below(1e9)},size=32G\n`).join('');
    const place = { id: `1.${index}`, path: pathOf(index), bytes: text.length, writtenMs: 0, writer: 'pve1' };
    return { ...place, end: 'changed', endedMs, endedBy: 'pve1', renamedTo: null, leftOut: 0, contents: btoa(text) };
  };
  for (let day = 0; day < days; day += 1) {
    const nowMs = Date.now() - (days - day) * DAY_MS;
    const versions = Array.from({ length: PER_DAY }, (_, at) => toVersion(day * PER_DAY + at, nowMs + at));
    await archive.append(versions, nowMs);
  }
}

export async function benchHistory(): Promise<void> {
  for (const days of [1, 365]) {
    using folder = mkdtempDisposableSync(join(tmpdir(), 'ringmaster-bench-'));
    await fill(folder.path, days);
    const last = days * PER_DAY - 1;
    const queries: Record<string, () => Promise<unknown>> = {
      zgrep: async () => spawnSync('zgrep', ['-c', '-F', pathOf(last), ...globSync(`${folder.path}/*`)]).status === 0,
      'the versions of a file': async () => (await versionsOf(folder.path, pathOf(last))).length,
      'the last 200 changes': async () => (await recentVersions(folder.path, '', 200)).length,
      'the newest version': () => versionWith(folder.path, `1.${last}`),
      'the oldest version': () => versionWith(folder.path, '1.0'),
    };
    const rows = Object.entries(queries).map(([name, ask]) => ({ name, ask, times: [] as number[] }));
    for (let round = 0; round < ROUNDS; round += 1)
      for (const { ask, name, times } of rows) {
        const startedMs = performance.now();
        assert.ok(await ask(), name);
        times.push(performance.now() - startedMs);
      }
    for (const { name, times } of rows)
      console.log(
        `${String(last + 1).padStart(6)} versions  ${name.padEnd(24)}${median(times).toFixed(0).padStart(6)} ms`,
      );
  }
}
