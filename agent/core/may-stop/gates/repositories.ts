/** apt has accepted every repository. Only a refresh of the lists tells that, and a gate changes nothing, so it reads the run's last one. */
import { readRefresh, REFRESH_SCRIPT, type FailedRepository } from '../../updates/refresh.ts';
import { costs } from '../reasons.ts';
import { wholeOutput, type Gate } from './gate.ts';

const FILE = 'file=$RINGMASTER_ROOT/run/ringmaster-rolling/refresh';

/** Refreshes the lists, and keeps its output for the gate. It prints nothing when it cannot keep that. */
// shellcheck allow SC2174: The folders above are made first, and -p only allows that this one exists.
export const KEPT_REFRESH = `${FILE}
mkdir -p "\${file%/*/*}" && mkdir -p -m 700 "\${file%/*}" && : > "$file" || exit
(
${REFRESH_SCRIPT}
) > "$file"
cat "$file"`;

export const repositories: Gate<readonly FailedRepository[]> = {
  before: 'update',
  unknown: (name) => `The state of the repositories on ${name} is unknown`,

  ask: async ({ node }) => {
    const printed = await wholeOutput(node, `${FILE}\n[ ! -e "$file" ] || cat "$file"`);
    const refreshed = printed === '' ? null : readRefresh(printed);
    return refreshed?.ok === false ? [{ address: null, sentence: refreshed.error }] : (refreshed?.value.problems ?? []);
  },

  // The other nodes usually have the same repositories, so one answer of the person serves them all.
  judge: (problems, { name }) =>
    problems.map(({ address, sentence }) => ({
      ...costs('repository', 'a repository has failed', `On ${name}, ${sentence}`),
      key: `repository:${address ?? name}`,
      ends: 'never',
      isOfRefresh: true,
    })),
};
