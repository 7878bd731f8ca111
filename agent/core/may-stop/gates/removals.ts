/** The update removes no package unless the person has agreed to it. apt removes a daemon whose newer libraries arrive without it. */
import { APT_SHELL, MANAGER_SHELL, removalsIn } from '../../updates/node-shell.ts';
import { costs } from '../reasons.ts';
import { wholeOutput, type Gate } from './gate.ts';

/** A simulation fails while the lists are missing or broken. The run refreshes them, and the update refuses a removal itself. */
const SCRIPT = `${MANAGER_SHELL}
${APT_SHELL}
[ "$manager" != apt ] || LC_ALL=C simulate 2>/dev/null | grep -E '^(Inst|Remv|Purg) ' | cut -d ' ' -f 1,2
exit 0`;

const KEY = 'remove:';

/** `accepted`: keys of any gate. */
export const agreedRemovals = (accepted: readonly string[]): string[] =>
  accepted.flatMap((key) => (key.startsWith(KEY) ? key.slice(KEY.length) : []));

export const removals: Gate<readonly string[]> = {
  before: 'update',
  unknown: (name) => `The pending package changes on ${name} are unknown`,
  ask: async ({ node }) => removalsIn(await wholeOutput(node, SCRIPT)),

  judge: (names, { name: node }) =>
    names.map((name) => ({
      ...costs(
        'removal',
        'the update removes packages',
        `The update would remove ${name} from ${node}.`,
        'A missing or wrong repository is the usual cause.',
      ),
      key: `${KEY}${name}`,
      ends: 'never',
    })),
};
