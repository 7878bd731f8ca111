/** Turns the choice under "Validate for" into the program that reads the file. */
import { COROSYNC_3_2 } from '../../../../agent/core/conf/builds.ts';
import type { ConfFacts } from '../../../../agent/core/conf/index.ts';
import type { ValidationTarget } from './document-state.ts';

export function readerOf(target: Exclude<ValidationTarget, ''>): Pick<ConfFacts, 'builds' | 'dialect'> {
  if (target === 'corosync3.2') return { dialect: 'corosync3', builds: [COROSYNC_3_2] };
  return { dialect: target === 'proxmox' ? 'corosync3' : target };
}
