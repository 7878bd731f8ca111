/** Asks the nodes of an adopted cluster for the facts of the preflight. agent/core/health/baseline/preflight.ts has the rules. */
import { findAuthkeyFault, withPlaceholderKey } from '../../../../../agent/core/changes/edit-conf/new-authkey.ts';
import { keyFileInUse, startsToUseAuthkey } from '../../../../../agent/core/conf/encryption.ts';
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
import { quote } from '../../../../../agent/core/shell-word.ts';
import type { ApplyPlan } from '../../../api.ts';
import { diskTextOf, runningKeysWithSecret } from '../../../read-host/host-reading.ts';
import { AUTHKEY_SHELL, STACK_SHELL } from '../../../node-scripts/scripts.ts';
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

/** The observation of a node has only the key that its present file names. */
async function askKey({ facts, host }: SurveyedNode, keyFile: string | null): Promise<PreflightFacts> {
  const { keyDigest } = facts.observation;
  if (keyFile === null) return { keyDigest: keyDigest.state === 'absent' ? NO_KEY : valueOf(keyDigest) };
  const printed = await host.shell(`${AUTHKEY_SHELL}\nprint_key ${quote(keyFile)}`, ASK_MS);
  const [, digest, bytes] = /^(\w+) (\d+)$/m.exec(printed) ?? [];
  return digest === undefined ? {} : { keyDigest: digest, keyBytes: Number(bytes) };
}

async function askNode(node: SurveyedNode, files: Readonly<Record<'new' | 'old', string>>): Promise<PreflightFacts> {
  const stdin = Object.entries(files).map(([name, text]) => `${name} ${Buffer.from(text).toString('base64')}\n`);
  const printed = await node.host.shell(PREFLIGHT_SCRIPT, ASK_MS, stdin.join(''));
  const lineOf = (name: string): string | null => new RegExp(`^${name} (.*)$`, 'm').exec(printed)?.[1] ?? null;
  const [delayS = 0, timeoutS = 0] = (lineOf('sbd-start') ?? '').split(' ').map(Number);
  const units = valueOf(node.facts.observation.units);
  return {
    sbdStart: { delayS, timeoutS },
    newFileFault: lineOf('new'),
    rollbackFault: lineOf('old'),
    maskedServices: listServices(node.observation).flatMap(({ name, running }) =>
      running === true && units?.[name]?.boot.startsWith('masked') && name !== 'pve-cluster' ? name : [],
    ),
    runsDlm: runsDaemonOf(node.observation, 'dlm') === true,
  };
}

interface Passed {
  readonly warnings: string[];
  readonly isRollbackUnsafe: boolean;
  /** Why the nodes need a new authkey, or null. */
  readonly authkeyFault: string | null;
}

/** Resolves to the warnings, or to why the change is refused. `without`: the ids of the nodes that the new file drops. */
export async function preflightTrial(
  survey: Survey,
  plan: ApplyPlan,
  without: readonly number[] = [],
): Promise<Result<Passed, string>> {
  const taking = survey.nodes.filter(
    ({ facts, nodeId }) => runsCorosync(facts.observation) && !without.includes(nodeId),
  );
  const { method, text: after } = plan;
  const before = survey.running;
  const checked = startsToUseAuthkey({ before, after }) ? withPlaceholderKey(after) : after;
  const newKeyFile = keyFileInUse(after) === keyFileInUse(before) ? null : keyFileInUse(after);
  const nodes = await Promise.all(
    taking.map(async (node) => ({
      name: node.name,
      facts: {
        ...(await askNode(node, { new: checked, old: rollbackFileOf(survey, node, plan) })),
        ...(await askKey(node, newKeyFile)),
      },
    })),
  );
  const preflight = { before, after, method, nodes, needsQDeviceVote: needsQDeviceVote(survey.status) };
  const result = runPreflight(preflight);
  if (!result.ok) return result;
  const fault = findAuthkeyFault(preflight);
  if (!fault.ok) return fault;
  return ok({ warnings: result.value, isRollbackUnsafe: hasRollbackFault(preflight), authkeyFault: fault.value });
}
