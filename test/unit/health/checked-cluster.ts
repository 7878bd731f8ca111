/** Runs the health check on three nodes with recorded answers. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { newConf, setValue } from '../../../agent/core/conf/index.ts';
import { checkUp, type Checkup } from '../../../agent/core/health/checkup/checkup.ts';
import type { CheckupFacts } from '../../../agent/core/health/checkup/facts.ts';
import type { Answer } from '../../../agent/core/health/readers/sections.ts';
import { questionsFor } from '../../../agent/core/inspect/checkup/questions.ts';
import { readExamination } from '../../../agent/core/inspect/checkup/read-answers.ts';
import { observe } from '../adopted/recorded-cluster.ts';

export const recorded = (name: string): string =>
  readFileSync(join(import.meta.dirname, '../../fixtures', name), 'utf8');
export const NOW_MS = 1_800_000_000_000;

export const listed = (address = (id: number): string => `10.243.114.${id}`) =>
  [1, 2, 3].map((nodeId) => ({
    nodeId,
    name: `db${nodeId}`,
    votes: 1,
    addresses: [{ link: 0, address: address(nodeId) }],
  }));
export const CONF = setValue(
  newConf({ clusterName: 'payroll', transport: 'knet', nodes: listed(), secauth: 'on' }),
  'totem',
  'token',
  '1000',
);
export const CMAP = recorded('adopt/knet.cmap.txt');
export const STATS = recorded('adopt/knet.stats.txt');

export type Answers = Readonly<Record<string, string | Answer>>;

/** Three nodes with a bridge on one card. `more` gives the answers that differ. */
export function checked(
  more: (id: number) => Answers = () => ({}),
  members = listed(),
  others: Partial<CheckupFacts> = {},
  hasAgent = false,
): Checkup {
  const examined = members.map((node) => {
    const subject = { node, members, hasAgent, usesCorosync: true };
    const given: Answers = {
      conf: CONF,
      running: 'corosync\n',
      cmap: CMAP,
      stats: STATS,
      addresses: `4: vmbr0    inet 10.243.114.${node.nodeId}/24 scope global vmbr0\n5: vmbr0.50    inet 10.50.0.${node.nodeId}/24 scope global vmbr0.50\n3: eno2    inet 10.60.0.${node.nodeId}/24 scope global eno2`,
      interfaces: ['vmbr0/lower_eno1', 'vmbr0/lower_tap100i0', 'vmbr0.50/lower_vmbr0']
        .map((one) => `/sys/class/net/${one}`)
        .join('\n'),
      ...more(node.nodeId),
    };
    const answers = new Map(
      questionsFor(subject).map(({ name }): [string, Answer] => {
        const answer = given[name] ?? '';
        return [name, typeof answer === 'string' ? { kind: 'said', code: 0, text: answer } : answer];
      }),
    );
    return readExamination(
      subject,
      { answers, nowMs: NOW_MS, clock: { leastMs: -5, mostMs: 5 } },
      null,
      hasAgent ? undefined : observe(given),
    );
  });
  const quorum = { quorate: true, expectedVotes: 3, totalVotes: 3, quorum: 2, flags: [] };
  const nodes = members.map((one) => ({ ...one, state: 'works' as const }));
  const cluster = {
    nodes,
    quorum,
    deciding: 'corosync',
    hasFiles: false,
    apart: [],
    linksDown: [],
    witnessAway: false,
    underWay: [],
  } as const;
  return checkUp({ cluster, members, witness: null, live: [], examined, silent: [], ...others });
}

export const ids = ({ findings }: Checkup): string[] => findings.map(({ id, severity }) => `${severity} ${id}`);
