/** Asks the nodes whether they have what the resources of Pacemaker need, for the forecast of a standby. Changes nothing. */
import { randomBytes } from 'node:crypto';
import { assessCluster } from '../../core/health/cluster/assess.ts';
import type { ClusterFacts } from '../../core/health/cluster/facts.ts';
import { describeScene, type Scene } from '../../core/health/forecast/forecast.ts';
import { pickQuestions } from '../../core/read-host/observation/questions.ts';
import { readObservation } from '../../core/read-host/observation/read-observation.ts';
import type { Shells } from '../../core/rolling/scripts.ts';
import { askScript, readSections } from '../../core/tool-output/sections.ts';

const IDENTITY = ['running', 'quorum', 'cmap', 'now', 'system', 'conf', 'addresses'];
const QUESTIONS = pickQuestions(
  ...IDENTITY,
  'load',
  'cib',
  'monitor',
  'resource-support',
  'start-checks',
  'guest-support',
);
const QUESTION_S = 15;
const SCRIPT_MS = 90_000;

/** The forecast for a node that does not answer is unknown. */
export async function askScene(shells: Shells, cluster: ClusterFacts): Promise<Scene> {
  const mark = `=${randomBytes(12).toString('hex')}=`;
  const hosts = await Promise.all(
    shells.nodes.map((id) =>
      shells.run(id, askScript(QUESTIONS, mark, QUESTION_S), SCRIPT_MS).then(
        (printed) => [{ id, isLive: true, observation: readObservation(readSections(printed, mark), Date.now()) }],
        () => [],
      ),
    ),
  );
  const facts = assessCluster({ hosts: hosts.flat() })?.facts;
  return { cluster, proxmox: null, pacemaker: facts === undefined ? null : describeScene(facts).pacemaker };
}
