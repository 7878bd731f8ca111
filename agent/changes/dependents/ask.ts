/** Asks the dependents about a change, with the facts of the real cluster. */
import type { EngineStatus } from '../../core/engine/engine.ts';
import { guestFiles } from '../../guests/guest-files.ts';
import { publishedBy } from '../../guests/reports/published-guests.ts';
import type { Node } from '../../node/node.ts';
import { namesIn, readOrNull } from '../../node/tree/tree-files.ts';
import { within } from '../../os/wait.ts';
import { fencingKind } from '../../core/pacemaker/configuration.ts';
import { deviceTrier } from '../../pacemaker/fencing/ask-device.ts';
import { ownSbd } from '../../pacemaker/fencing/own-sbd.ts';
import { lookAtPacemaker, storedConfiguration } from '../../pacemaker/pacemaker.ts';
import { fullSentence } from '../../core/procedure.ts';
import { allFacts } from '../../rollout/store.ts';
import type { DependentAnswer, ShapeChange } from '../../core/changes/dependents/change.ts';
import { warns, type Facts, type HaFacts } from './dependent.ts';
import { answersTo } from './list.ts';

type Asking = Pick<Node, 'hostname' | 'tree'> & { readonly files: Pick<Node['files'], 'readConf'> };

/** Changes nothing. */
export const askDependents = (node: Asking, status: EngineStatus, changes: readonly ShapeChange[]) =>
  answersTo(changes, factsOf(node, status));

/** The sentences of those that refuse; null when none does. */
export function refusalIn(answers: readonly DependentAnswer[]): string | null {
  const refusing = answers.filter(({ verdict }) => verdict === 'refuses');
  return refusing.length === 0 ? null : refusing.map(({ detail }) => detail).join(' ');
}

/** Rejects with the sentences of those that refuse. */
export async function consentOfDependents(...question: Parameters<typeof askDependents>): Promise<DependentAnswer[]> {
  const answers = await askDependents(...question);
  const refusal = refusalIn(answers);
  if (refusal !== null) throw new Error(refusal);
  return answers;
}

/** In an emergency the tree or Pacemaker may hang. Milliseconds. */
const EMERGENCY_MS = 10_000;

/**
 * For a change that must be possible on a broken node. A dependent that cannot find its facts warns that it was not asked. Never
 * rejects.
 */
export async function askInEmergency(
  node: Asking,
  status: EngineStatus,
  changes: readonly ShapeChange[],
): Promise<DependentAnswer[]> {
  return answersTo(changes, factsOf(node, status), (said) =>
    within(said, EMERGENCY_MS, `no response within ${EMERGENCY_MS / 1000} s`).catch((error: unknown) =>
      warns(`This check is skipped: ${fullSentence(error)}`),
    ),
  );
}

function once<T>(find: () => Promise<T>): () => Promise<T> {
  let found: Promise<T> | null = null;
  return () => (found ??= find());
}

function factsOf({ files, hostname, tree }: Asking, status: EngineStatus): Facts {
  const names = status.members.flatMap(({ name }) => name ?? []);
  return {
    status,
    self: hostname,
    conf: files.readConf() ?? '',
    guests: once(() => guestFiles(tree, null)),
    published: (node) => publishedBy(tree, node),
    nodes: once(async () => [...(await allFacts(tree)).values()]),
    text: async (path) => (await readOrNull(tree, path)) ?? '',
    firewallFiles: once(async () => [
      ...(await namesIn(tree, 'firewall')).filter((name) => name.endsWith('.fw')).map((name) => `firewall/${name}`),
      ...names.map((name) => `nodes/${name}/host.fw`),
    ]),
    ha: once(() => haFacts(status)),
    sbd: once(ownSbd),
    tryDevice: deviceTrier(names),
  };
}

/** Debian starts Pacemaker when it is installed, so a configuration without resources and fencing is no HA. */
export async function haFacts({ engine }: Pick<EngineStatus, 'engine'>): Promise<HaFacts | null> {
  const stored = engine === 'corosync' ? storedConfiguration() : null;
  if (stored === null) return null;
  const seen = await lookAtPacemaker().catch(() => null);
  const configuration = seen?.configuration ?? stored;
  return configuration.primitives.length === 0 && fencingKind(configuration) === 'none'
    ? null
    : { configuration, seen };
}
