/** Reports the quorum options that an edit on the diagram has adjusted, because their lines may be out of sight. */
import { describeQuorumChanges } from '../../../agent/core/conf/fit-quorum.ts';
import { useToasts } from '../../stores/toasts.ts';

export function showQuorumChanges(before: string, after: string): void {
  const changes = describeQuorumChanges(before, after);
  if (changes.length > 0) useToasts().show('good', 'Quorum options adjusted', changes.join(' '), 'quorum-options');
}
