/** Checks that a drawn corosync.conf can become a new cluster of a certain type. */
import type { Check } from '../../procedure.ts';
import { withFullStop } from '../../typography.ts';
import { diagnose } from '../diagnose.ts';
import { AUTHKEY, keyFileInUse, protectionOf } from '../encryption.ts';
import { configVersionOf, setConfigVersion } from '../edits.ts';
import { dialectOfEngine, type EngineKind } from '../engines.ts';
import type { ConfFacts } from '../facts.ts';
import { model } from '../model.ts';
import { validateClusterName, type ConfTarget } from '../new-file.ts';
import { nodeSetting, withSetting } from '../setting-edits.ts';
import { parse } from '../syntax.ts';

export interface ClusterKind {
  readonly target: ConfTarget;
  /** Only our agent has another engine than Corosync. */
  readonly engine: EngineKind;
}

export const factsOfKind = ({ engine, target }: ClusterKind): ConfFacts => ({
  dialect: target === 'agent' ? dialectOfEngine(engine) : 'corosync3',
  hasTree: target === 'agent',
  proxmox: target === 'proxmox',
  pacemaker: target === 'pacemaker',
  running: null,
});

/** Adds the keys that /etc/pve needs. They change nothing that was drawn. */
export function completeDesign(text: string, target: ConfTarget): string {
  if (target === 'pacemaker') return text;
  return model(parse(text)).nodelist.reduce(
    (made, { votes }, index) => (votes === 1 ? withSetting(made, nodeSetting(index, 'quorum_votes'), '1') : made),
    configVersionOf(text) === null ? setConfigVersion(text, 1) : text,
  );
}

const MAX_PROBLEMS = 5;

export function checkDesign(text: string, kind: ClusterKind): Check[] {
  const { nodelist, totem } = model(parse(text));
  const problems = diagnose(text, factsOfKind(kind));
  const listProblems = (wanted: 'error' | 'warning'): string[] =>
    problems
      .filter(({ severity }) => severity === wanted)
      .slice(0, MAX_PROBLEMS)
      .map(({ message }) => withFullStop(message));
  const hasOwnKey = protectionOf(text) !== 'none' && keyFileInUse(text) !== AUTHKEY;
  const errors = [
    ...listProblems('error'),
    validateClusterName(totem.clusterName ?? '', kind.target) ?? [],
    nodelist.some(({ nodeId }) => nodeId === null) ? 'Give every node a nodeid.' : [],
    hasOwnKey ? `A new cluster gets a new key in ${AUTHKEY}. Remove "key" and "keyfile" from the file.` : [],
  ].flat();
  const check = { id: 'file', title: 'corosync.conf' };
  if (errors.length > 0) return [{ ...check, state: 'fail', detail: [...new Set(errors)].join(' ') }];
  const warnings = listProblems('warning');
  return warnings.length > 0
    ? [{ ...check, state: 'warn', detail: warnings.join(' ') }]
    : [{ ...check, state: 'pass', detail: 'The file is valid for this type of cluster.' }];
}
