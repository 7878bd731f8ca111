/** Assesses the recorded cluster "payroll" with the answers of a Pacemaker. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { assessCluster, type Assessment } from '../../../agent/core/health/cluster/assess.ts';
import type { CheckId } from '../../../agent/core/health/finding.ts';
import { describeScene, type Scene } from '../../../agent/core/health/forecast/forecast.ts';
import { facts, NAMES, said } from '../adopted/recorded-cluster.ts';

/** The nodes were recorded as hp1 to hp3, and get the names of the cluster "payroll". */
export function load(state: string): Record<string, string> {
  const text = readFileSync(join(import.meta.dirname, '../../fixtures/pacemaker/states', `${state}.json`), 'utf8');
  return JSON.parse(text.replaceAll(/hp(\d)/g, 'db$1')) as Record<string, string>;
}

/** The lines of the answer `resource-support` for a node that has all the OCF agents. */
const installAgents = ({ monitor = '' }: Readonly<Record<string, string>>): string =>
  [...new Set(monitor.replaceAll('ocf::', 'ocf:').match(/(?<=resource_agent=")ocf:[^"]+/g))]
    .map((agent) => `script ${agent} /${agent} installed\n`)
    .join('');

/** `answers`: the output for each question, which all three nodes give. */
export function assessAnswers(answers: Readonly<Record<string, string>>): Assessment {
  const named = [
    ...(answers['monitor'] ?? '').matchAll(
      /<resource id="([^"]+)" resource_agent="[^"]*:(Filesystem|VirtualDomain|podman|docker)"/g,
    ),
  ]
    .map(([, id = '']) => `named ${id.replace(/-(podman|docker)-\d+$/, '')} device present /dev\n`)
    .join('');
  const all = {
    running: 'corosync\npacemakerd\n',
    'resource-support': `${installAgents(answers)}${named}units\n`,
    ...answers,
  };
  const told = Object.fromEntries(Object.entries(all).map(([name, text]) => [name, said(text)]));
  const hosts = NAMES.map((id) => ({ id, isLive: true, observation: facts(id, told).observation }));
  return assessCluster({ hosts }) ?? assert.fail('no cluster');
}

/** The findings about Pacemaker, each as `severity fault: message`. */
export const listFaults = ({ findings }: Assessment): string[] =>
  findings
    .filter(({ check }) => check !== 'quorum' && check !== 'configuration')
    .map(({ fault, message, severity }) => `${severity} ${fault}: ${message}`);

export function answerOf({ verdict }: Assessment, check: CheckId, subject: string): string {
  const results = verdict.checks.find(({ id }) => id === check)?.results ?? [];
  const { answer = 'none', message = '' } = results.find(({ subjects }) => subjects.includes(subject)) ?? {};
  return `${answer}: ${message}`;
}

/** The scene of a cluster with this output of crm_mon, whose nodes have all OCF agents unless `more` says otherwise. */
export const sceneOf = (monitor: string, more: Readonly<Record<string, string>> = {}): Scene =>
  describeScene(assessAnswers({ monitor, ...more }).facts);
