/** Runs the health check on three nodes with recorded answers. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { cmapOf, newConf, setValue } from '../../../agent/core/conf/index.ts';
import { checkUp, type Checkup, type ExaminedNode } from '../../../agent/core/health/full-check/checkup.ts';
import { observeAgent, withAgentFacts } from '../../../agent/core/health/observation/from-agent.ts';
import { usesBundledEngine } from '../../../agent/core/health/observation/host-state.ts';
import { statusOf, type Observation } from '../../../agent/core/health/observation/observation.ts';
import { questionsFor, type Subject } from '../../../agent/core/read-host/full-check/questions.ts';
import { withOnDemandFacts } from '../../../agent/core/read-host/full-check/read-answers.ts';
import type { Answer } from '../../../agent/core/tool-output/sections.ts';
import { observe, partition, said } from '../adopted/recorded-cluster.ts';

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

/** Adds the facts of a health check. A question that is not among `given` has an empty answer. */
export function examine(observation: Observation, subject: Subject, given: Answers = {}): ExaminedNode {
  const toAnswer = (answer: string | Answer = ''): Answer => (typeof answer === 'string' ? said(answer) : answer);
  const answers = new Map(questionsFor(subject).map(({ name }) => [name, toAnswer(given[name])]));
  const { name } = subject.node;
  return {
    id: name,
    name,
    observation: withOnDemandFacts(observation, subject, { answers, clock: { leastMs: -5, mostMs: 5 } }),
  };
}

/** The recorded keys, with the nodelist of these members. */
function listRunningKeys(members: ReturnType<typeof listed>, id: number): string {
  const nodelist = [...cmapOf(newConf({ clusterName: 'payroll', transport: 'knet', nodes: members, secauth: 'on' }))]
    .filter(([key]) => key.startsWith('nodelist.'))
    .map(([key, value]) => `${key} (str) = ${value}\n`);
  const gone = new RegExp(`^(nodelist\\.node|runtime\\.members\\.[${members.length + 1}-9])\\..*\n`, 'gm');
  return `${CMAP.replace(gone, '').replace(/(?<=this_node_id \(u32\) = )1/, `${id}`)}${nodelist.join('')}`;
}

function withAgent(shell: Observation, given: Answers, hostname: string): Observation {
  const fileSystem = { synced: true, writability: { kind: 'writable' } } as const;
  // The report has the status that the recorded Corosync gives, also where it stands for the bundled engine.
  const engine = statusOf(observe({ ...given, installation: null }).observation) ?? assert.fail();
  const report = { hostname, engine, fileSystem, services: [], findings: [], localConfigVersion: engine.configVersion };
  return withAgentFacts(shell, observeAgent(report, 0), true);
}

/** Three nodes with a bridge on one card. `more` gives the answers that differ. */
export function checked(
  more: (id: number) => Answers = () => ({}),
  members = listed(),
  silent: readonly { name: string; reason: string }[] = [],
  hasAgent = false,
): Checkup {
  const examined = examineAll(more, members, hasAgent);
  return checkUp({ hosts: examined.map((node) => ({ ...node, isLive: true })) }, [...examined, ...silent]);
}

export const examineAll = (more: (id: number) => Answers, members = listed(), hasAgent = false): ExaminedNode[] =>
  members.map((node) => {
    const { name, nodeId } = node;
    const given: Answers = {
      now: `${NOW_MS / 1000}\n1000.5 3\n`,
      system: `${name}\n`,
      conf: CONF,
      running: 'corosync\n',
      cmap: listRunningKeys(members, nodeId),
      quorum: partition(
        members.map((member) => member.nodeId),
        members.length,
        nodeId,
      ),
      stats: STATS,
      addresses: `4: vmbr0    inet 10.243.114.${nodeId}/24 scope global vmbr0\n5: vmbr0.50    inet 10.50.0.${nodeId}/24 scope global vmbr0.50\n3: eno2    inet 10.60.0.${nodeId}/24 scope global eno2`,
      interfaces: ['vmbr0/lower_eno1', 'vmbr0/lower_tap100i0', 'vmbr0.50/lower_vmbr0']
        .map((one) => `/sys/class/net/${one}`)
        .join('\n'),
      ...more(nodeId),
    };
    const { observation } = observe(given);
    return examine(
      hasAgent ? withAgent(observation, given, name) : observation,
      { node, members, hasAgent, usesCorosync: !usesBundledEngine(observation), mayHaveLinkDown: true },
      given,
    );
  });

export const ids = ({ findings }: Checkup): string[] => findings.map(({ id, severity }) => `${severity} ${id}`);

const listIds = (length: number): number[] => Array.from({ length }, (_, index) => 100 + index);

/** The answers of a node of Proxmox VE with these files, and this number of HA resources. */
export const proxmox =
  ({ storage = '', ceph = '', datacenter = '', resources = 0 }, more: Answers = {}) =>
  (): Answers => ({
    running: 'corosync\npmxcfs\nwatchdog-mux\n',
    'tree-mount': '/dev/fuse /etc/pve fuse',
    'tree-conf': CONF,
    'ha-node': resources > 0 ? 'watchdog armed\nlrm running' : 'watchdog closed',
    'ha-files': listIds(resources)
      .map((id) => `ha/resources.cfg:vm: ${id}\n`)
      .join(''),
    'ha-manager': JSON.stringify({
      timestamp: NOW_MS / 1000,
      service_status: Object.fromEntries(
        listIds(resources).map((id) => [`vm:${id}`, { node: 'db1', state: 'started', running: 1 }]),
      ),
    }),
    tree: ['2\n', storage, ceph, datacenter].join('\f'),
    ...more,
  });
