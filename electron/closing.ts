/** The questions before the window closes. Operations stop with this program, and an unconfirmed change is rolled back. */
import { nameConfVersion } from '../agent/core/conf/version-words.ts';
import { isUnderWay } from '../agent/core/rolling/run.ts';
import type { ClusterView, ConfTrial, OperationView } from './host/api.ts';

interface ClosingQuestion {
  readonly message: string;
  readonly detail: string;
}

interface ClosingCluster extends Pick<ClusterView, 'capabilities' | 'name' | 'rolling'> {
  readonly trial?: Pick<ConfTrial, 'phase' | 'version'>;
  readonly firewallChange?: Pick<NonNullable<ClusterView['firewallChange']>, 'phase'> | null;
}

/** Null when nothing runs and no change is waiting for confirmation. */
export function closingQuestion(
  operations: readonly OperationView[],
  clusters: readonly ClosingCluster[] = [],
): ClosingQuestion | null {
  const changes = clusters.flatMap(listUnconfirmedChanges);
  const running = runningQuestion(operations, clusters);
  if (changes.length === 0) return running;
  const rollback = 'Unless a change is confirmed, the nodes roll it back when its countdown ends.';
  if (running !== null) return { ...running, detail: [running.detail, '', ...changes, rollback].join('\n') };
  return changes.length === 1
    ? { message: `${changes.join()} Close anyway?`, detail: rollback }
    : {
        message: `${changes.length} changes are not confirmed yet. Close anyway?`,
        detail: [...changes, '', rollback].join('\n'),
      };
}

function listUnconfirmedChanges({ firewallChange = null, name, trial }: ClosingCluster): string[] {
  const changes: string[] = [];
  if (trial !== undefined && trial.phase !== 'revert' && trial.phase !== 'stalled')
    changes.push(`${nameConfVersion(trial.version)} on ${name} is not confirmed yet.`);
  if (firewallChange !== null && firewallChange.phase !== 'undo')
    changes.push(`The firewall change on ${name} is not confirmed yet.`);
  return changes;
}

function runningQuestion(
  operations: readonly OperationView[],
  clusters: readonly ClosingCluster[],
): ClosingQuestion | null {
  const running = operations.filter(({ state }) => state === 'running');
  const [first, ...others] = running;
  if (first === undefined) {
    const led = clusters.find(
      ({ capabilities, rolling }) => capabilities.rollingBy === 'app' && isUnderWay(rolling?.run ?? null),
    );
    if (led?.rolling === undefined) return null;
    return {
      message: `The rolling ${led.rolling.run.kind} of ${led.name} is still running. Close anyway?`,
      detail:
        'A migration or update that has already started will continue. The remaining steps wait until you open Ringmaster again.',
    };
  }
  const detail = 'Ringmaster is running the operation from this computer. If you close now, it may stop halfway.';
  if (others.length === 0) return { message: `“${first.title}” is still running. Close anyway?`, detail };
  return {
    message: `${running.length} operations are still running. Close anyway?`,
    detail: [
      ...running.map(({ title }) => title),
      '',
      'Ringmaster is running the operations from this computer. If you close now, they may stop halfway.',
    ].join('\n'),
  };
}
