/** Reports the quorum options that an edit on the diagram has adjusted, because their lines may be out of sight. */
import { describeQuorumChanges } from '../../../../agent/core/conf/fit-quorum.ts';
import { useToasts } from '../../../shared/stores/toasts.ts';

const ABOUT = 'quorum-options';
/** The text before the edit that the notice is about. */
let former = '';

export function showQuorumChanges(before: string, after: string): void {
  const changes = describeQuorumChanges(before, after);
  if (changes.length === 0) return;
  former = before;
  useToasts().show('good', 'Quorum options adjusted', changes.join(' '), ABOUT);
}

/** Removes the notice if it no longer describes the text, for example after an undo. */
export function withdrawOutdatedNotice(text: string): void {
  const toasts = useToasts();
  const notice = toasts.messages.find(({ about }) => about === ABOUT);
  if (notice !== undefined && notice.detail !== describeQuorumChanges(former, text).join(' ')) toasts.withdraw(ABOUT);
}
