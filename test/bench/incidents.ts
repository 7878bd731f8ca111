/**
 * `npm run bench -- incidents [--rounds 3] [--engine E] [FAULT...]`: provokes each cause on both engines, and prints how often
 * `pvecm explain` was right. A round takes twelve minutes on each engine. Its logs stay in artefacts/incidents; `--recorded` judges those again.
 */
import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { explainFiles } from '../../agent/core/incidents/explain-files.ts';
import { whyNoFencedLab } from '../node/fenced-nodes.ts';
import { recordFencing } from '../node/incidents/fencing.ts';
import { asFiles, doneIn, judge, textsIn, type Judged } from '../node/incidents/judge.ts';
import { FAULTS, whyNoJournals, type FaultName } from '../node/incidents/provoke.ts';
import { recordSeries } from '../node/incidents/record.ts';

const RECORDS = join(import.meta.dirname, '../../artefacts/incidents');
const ENGINES = ['corosync', 'totem'] as const;

async function judgeFolder(folder: string): Promise<Judged[]> {
  const explained = await explainFiles(asFiles(textsIn(folder), Date.now()));
  if (!explained.ok) throw new Error(explained.error.message);
  return judge(doneIn(folder), explained.value.incidents);
}

export async function benchIncidents(args: readonly string[]): Promise<void> {
  const { values, positionals } = parseArgs({
    args: [...args],
    allowPositionals: true,
    options: { rounds: { type: 'string', default: '3' }, engine: { type: 'string' }, recorded: { type: 'boolean' } },
  });
  const all = Object.keys(FAULTS) as FaultName[];
  const faults = all.filter((name) => positionals.length === 0 || positionals.includes(name));
  if (faults.length < positionals.length) throw new Error(`the faults are: ${all.join(', ')}`);
  const engines = ENGINES.filter((engine) => (values.engine ?? engine) === engine);
  if (values.recorded !== true) {
    if (whyNoJournals !== false) throw new Error(whyNoJournals);
    for (const engine of engines)
      for (let round = 0; round < Number(values.rounds); round += 1)
        await recordSeries(engine, join(RECORDS, `${engine}-${round}`), round, faults);
    if (whyNoFencedLab !== false) console.log(`fencing is left out: ${whyNoFencedLab}`);
    else if (positionals.length === 0 && engines.includes('corosync'))
      await recordFencing(join(RECORDS, 'corosync-fencing'));
  }
  console.log(
    '| engine | fault | right | right, beside another cause | wrong | answers that were not right |\n|---|---|---|---|---|---|',
  );
  for (const engine of engines) {
    const folders = readdirSync(RECORDS).filter(
      (name) => name.startsWith(engine) && existsSync(join(RECORDS, name, 'done.json')),
    );
    const judged = (await Promise.all(folders.map((name) => judgeFolder(join(RECORDS, name))))).flat();
    for (const [fault, own] of Map.groupBy(judged, (one) => one.fault)) {
      const counts = ['right', 'open', 'wrong'].map((verdict) => own.filter((one) => one.verdict === verdict).length);
      const answers = own.filter(({ verdict }) => verdict === 'wrong').map(({ found }) => found || 'nothing');
      console.log(`| ${engine} | ${fault} | ${counts.join(' | ')} | ${answers.join(' / ')} |`);
    }
  }
}
