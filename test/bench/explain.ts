/** Measures `pvecm explain` on logs of a million lines, with its start from the sources. It should take less than 5 s. */
import { spawnSync } from 'node:child_process';
import { appendFileSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { cut, recorded } from '../unit/incidents/incident-logs.ts';

const LINES = 1_000_000;
const RUNS = 3;
const DAY_MS = 86_400_000;
const PVECM = join(import.meta.dirname, '../../build/pvecm.cjs');

const logsIn = (texts: Readonly<Record<string, string>>): [string, string][] =>
  Object.entries(texts).filter(([name]) => name.endsWith('.log'));

/** The faults that were provoked on real Corosync, day after day. Each day has its own ring ids. */
function writeIncidents(folder: string): void {
  const logs = logsIn(recorded('corosync'));
  const days = Math.ceil(LINES / logs.reduce((sum, [, text]) => sum + text.split('\n').length - 1, 0));
  for (const [name, text] of logs)
    for (let day = 0; day < days; day += 1) {
      const date = new Date(Date.UTC(2020, 0) + day * DAY_MS).toISOString().slice(0, 10);
      const ofDay = text
        .replace(/^\d{4}-\d\d-\d\d/gm, date)
        .replace(/(?<=membership \(\d+\.)\w+/g, (id) => (parseInt(id, 16) + day * 4096).toString(16));
      appendFileSync(join(folder, name), ofDay);
    }
}

/** A week of 40 made-up programs with 1 728 kinds of message, and one incident at its end. */
function writeJournal(folder: string, form = (text: string): string => text): void {
  const words = 'gasket flange rotor spindle tunes rewinds polishes stacks quietly twice upper failed'.split(' ');
  const count = Math.ceil(LINES / 3);
  for (const [name, text] of logsIn(cut().texts())) {
    const endMs = Date.parse(text.slice(0, text.indexOf(' ')));
    const lines = Array.from({ length: count }, (_, at) => {
      const roll = Math.imul(at, 0x9e3779b1) >>> 8;
      const message = [1, 12, 144].map((step) => words[Math.floor(roll / step) % 12]).join(' ');
      const time = new Date(endMs - (count - at) * 1_800).toISOString();
      return `${time} ${name.slice(0, -4)} tool${roll % 40}[${roll % 60_000}]: ${message} for job ${roll} from 10.0.0.${roll % 200} port ${at}\n`;
    });
    writeFileSync(join(folder, name), form(lines.join('') + text));
  }
}

const classic = (text: string): string => text.replace(/^2026-06-(\d\d)T(.{8})\S*/gm, 'Jun $1 $2');

const letters = (at: number): string => at.toString(10).replace(/\d/g, (digit) => 'abcdefghij'.charAt(Number(digit)));
const stamp = (seconds: number): string => new Date(Date.UTC(2020, 0) + seconds * 1000).toISOString();

/** The log of one node, with one kind of line. Each kind misses another cache or shortcut. */
const flood =
  (lineAt: (at: number) => string) =>
  (folder: string): void =>
    writeFileSync(join(folder, 'pve1.log'), Array.from({ length: LINES }, (_, at) => `${lineAt(at)}\n`).join(''));

const LOGS = {
  'repeated incidents': writeIncidents,
  'a busy journal': writeJournal,
  'the same as a classic syslog': (folder: string) => writeJournal(folder, classic),
  retransmits: flood((at) => `${stamp(at / 20)} pve1 corosync[5]:   [TOTEM ] Retransmit List: ${at.toString(16)}`),
  'pacemaker.log': flood(
    (at) =>
      `${stamp(at)} pve1 pacemaker-based [7] (cib_process_request) info: Completed cib_modify operation for section status: OK (rc=0, origin=pve2/crmd/${at}, version=0.4.${at})`,
  ),
  'ever new words': flood(
    (at) => `${stamp(at)} pve1 shop[${at}]: request for /${letters(at)} was served from the cache`,
  ),
};

export async function benchExplain(): Promise<void> {
  const work = mkdtempSync(join(tmpdir(), 'ringmaster-explain-'));
  try {
    for (const [name, write] of Object.entries(LOGS)) {
      const folder = join(work, name);
      mkdirSync(folder);
      write(folder);
      for (let run = 0; run < RUNS; run += 1) {
        const beganMs = performance.now();
        const args = [PVECM, 'explain', '--json', folder];
        const { status, stderr, stdout } = spawnSync(process.execPath, args, { encoding: 'utf8', maxBuffer: Infinity });
        const seconds = ((performance.now() - beganMs) / 1000).toFixed(1);
        if (status !== 0) throw new Error(stderr);
        console.log(`${name}: ${seconds} s, incidents: ${(JSON.parse(stdout) as unknown[]).length}`);
      }
    }
  } finally {
    rmSync(work, { recursive: true, force: true });
  }
}
