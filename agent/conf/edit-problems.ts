/** Puts the findings about an edit together, so that they do not contradict or repeat each other. */
import { diagnose } from './diagnose.ts';
import { reloadFindings } from './effects.ts';
import { diagnoseMachines, type KnownCluster } from './machines/diagnose-machines.ts';
import type { Diagnostic } from './rules/report.ts';

/** An error waits for the next start only when a reload takes the file, and takes that line without harm. */
export const besideReload = (found: readonly Diagnostic[], ofReload: readonly Diagnostic[]): Diagnostic[] =>
  found.map((one) =>
    ofReload.some(({ rule, line }) => rule === 'reload-refused' || line === one.line)
      ? { ...one, timeBomb: false }
      : one,
  );

/** All problems of an edit of the file that runs. A line with an error gets no word on what applying it would take. */
export function editProblems(
  text: string,
  cluster: KnownCluster & { readonly proxmox: boolean; readonly hasTree?: boolean },
): Diagnostic[] {
  const { running, dialect, proxmox, hasTree = !proxmox } = cluster;
  const ofReload = text === running ? [] : reloadFindings(running, text, dialect);
  const layers = [diagnoseMachines(text, cluster), ofReload];
  const all = besideReload(diagnose(text, { dialect, proxmox, hasTree }), ofReload);
  for (const layer of layers) {
    // A finding with a fix is kept, because it names the right value.
    const wrong = new Set(all.filter(({ severity }) => severity === 'error').map(({ line }) => line));
    all.push(...layer.filter(({ line, fix }) => !wrong.has(line) || fix !== null));
  }
  return all.sort((a, b) => a.line - b.line);
}
