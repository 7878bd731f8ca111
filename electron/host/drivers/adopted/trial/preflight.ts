/** Asks the nodes of an adopted cluster for the facts of the preflight. agent/core/health/baseline/preflight.ts has the rules. */
import { setConfigVersion } from '../../../../../agent/core/conf/index.ts';
import { neutralizeVersionComments } from '../../../../../agent/core/conf/pmxcfs-version.ts';
import { isRunningConf } from '../../../../../agent/core/conf/running-conf.ts';
import { listServices, runsDaemonOf } from '../../../../../agent/core/health/baseline/from-observation.ts';
import {
  hasRollbackFault,
  needsQDeviceVote,
  runPreflight,
  type PreflightFacts,
} from '../../../../../agent/core/health/baseline/preflight.ts';
import { runsCorosync } from '../../../../../agent/core/health/observation/host-state.ts';
import { valueOf } from '../../../../../agent/core/health/observation/observation.ts';
import { NO_KEY } from '../../../../../agent/core/tool-output/machine-questions.ts';
import { ok, type Result } from '../../../../../agent/core/result.ts';
import type { ApplyPlan } from '../../../api.ts';
import { diskTextOf, runningKeysWithSecret } from '../../../read-host/host-reading.ts';
import { STACK_SHELL } from '../../../node-scripts/scripts.ts';
import type { Survey, SurveyedNode } from '../survey.ts';

const ASK_MS = 60_000;

/** The file that a rollback restores on a node. It has the running configuration, whatever is on the disk. */
export function rollbackFileOf(survey: Survey, { facts }: SurveyedNode, { version }: ApplyPlan): string {
  // pmxcfs does not install a lower config_version.
  if (survey.manager === 'proxmox') return setConfigVersion(neutralizeVersionComments(survey.running), version + 1);
  const conf = diskTextOf(facts);
  const cmap = survey.nodes[0] && runningKeysWithSecret(survey.nodes[0].facts);
  return conf !== null && cmap !== undefined && isRunningConf(conf, cmap) ? conf : survey.running;
}

// The files come on standard input, because they may hold the cluster's key.
const PREFLIGHT_SCRIPT = `${STACK_SHELL}
! has_process sbd || echo "sbd-start $(sbd_sleep) $(sbd_start_timeout)"
while read -r name data; do
  fault=$(printf %s "$data" | base64 -d | check_file -) || echo "$name \${fault:-the file could not be checked}"
done`;

async function askNode(node: SurveyedNode, files: Readonly<Record<'new' | 'old', string>>): Promise<PreflightFacts> {
  const stdin = Object.entries(files).map(([name, text]) => `${name} ${Buffer.from(text).toString('base64')}\n`);
  const printed = await node.host.shell(PREFLIGHT_SCRIPT, ASK_MS, stdin.join(''));
  const lineOf = (name: string): string | null => new RegExp(`^${name} (.*)$`, 'm').exec(printed)?.[1] ?? null;
  const [delayS = 0, timeoutS = 0] = (lineOf('sbd-start') ?? '').split(' ').map(Number);
  const { keyDigest } = node.facts.observation;
  const units = valueOf(node.facts.observation.units);
  return {
    sbdStart: { delayS, timeoutS },
    newFileFault: lineOf('new'),
    rollbackFault: lineOf('old'),
    keyDigest: keyDigest.state === 'absent' ? NO_KEY : valueOf(keyDigest),
    maskedServices: listServices(node.observation).flatMap(({ name, running }) =>
      running === true && units?.[name]?.boot.startsWith('masked') && name !== 'pve-cluster' ? name : [],
    ),
    runsDlm: runsDaemonOf(node.observation, 'dlm') === true,
  };
}

/** Resolves to the warnings, or to why the change is refused. `without`: the ids of the nodes that the new file drops. */
export async function preflightTrial(
  survey: Survey,
  plan: ApplyPlan,
  without: readonly number[] = [],
): Promise<Result<{ readonly warnings: string[]; readonly isRollbackUnsafe: boolean }, string>> {
  const taking = survey.nodes.filter(
    ({ facts, nodeId }) => runsCorosync(facts.observation) && !without.includes(nodeId),
  );
  const nodes = await Promise.all(
    taking.map(async (node) => ({
      name: node.name,
      facts: await askNode(node, { new: plan.text, old: rollbackFileOf(survey, node, plan) }),
    })),
  );
  const { method, text: after } = plan;
  const preflight = { before: survey.running, after, method, nodes, needsQDeviceVote: needsQDeviceVote(survey.status) };
  const result = runPreflight(preflight);
  return result.ok ? ok({ warnings: result.value, isRollbackUnsafe: hasRollbackFault(preflight) }) : result;
}
