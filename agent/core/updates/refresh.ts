/** Fetches the package lists of a node. No package changes. */
import { readScript } from '../../os/read-script.ts';
import { err, ok, type Result } from '../result.ts';
import { withoutFullStop } from '../typography.ts';
import { answersOf, APT_TROUBLES, errorsIn, MANAGER_SHELL, saidTo, scriptOf } from './node-shell.ts';

/**
 * apt-daily may hold the lock of the lists, for which DPkg::Lock::Timeout does not wait. apt-get ends with 0 when a server cannot be
 * reached, so its lines decide about the stamp.
 */
const REFRESH = `${MANAGER_SHELL}\n${readScript('refresh.sh', import.meta.url)}`;

const REFRESH_S = 540;

export const REFRESH_SCRIPT = scriptOf([{ name: 'refresh', command: REFRESH }], REFRESH_S);

const CONFIRM = ' If you expect that, run "apt-get update --allow-releaseinfo-change" there.';

export interface FailedRepository {
  /** Null when the package manager has not named it. */
  readonly address: string | null;
  readonly sentence: string;
}

export interface Refreshed {
  /** The repositories that failed while another answered. */
  readonly problems: readonly FailedRepository[];
}

export function readRefresh(stdout: string): Result<Refreshed, string> {
  const failed = (why: string) => err(`The package lists were not refreshed: ${withoutFullStop(why)}.`);
  const said = saidTo(answersOf(stdout), 'refresh');
  if (!said.ok) return failed(said.error);
  const [manager, ...lines] = said.value.text.split('\n');
  const code = said.value.code;
  const text = lines.join('\n');
  if (manager === '') return failed('this node does not use apt, dnf or zypper');
  if (manager !== 'apt') {
    // dnf ends with 0 when it skips a repository that has skip_if_unavailable.
    const problems = [...text.matchAll(/^Ignoring repositories: (.*)/gm)].map(([, names]) => ({
      address: null,
      sentence: `dnf skipped ${names}.`,
    }));
    return code === 0 ? ok({ problems }) : failed(errorsIn(text));
  }
  const trouble = Object.values(APT_TROUBLES).find(([printed]) => printed.test(text));
  if (trouble !== undefined) return failed(trouble[1]);
  // Each file has a number, and its last line counts: apt tries a file again, or fetches it and then rejects its signature.
  const fetches = [...text.matchAll(/^(Hit|Get|Ign|Err):(\d+) (\S+) (.*)\n(?: +(.*))?/gm)];
  const last = [...new Map(fetches.map((found) => [found[2], found])).values()];
  const errors = last.filter(([, kind]) => kind === 'Err');
  const unfetched = errors.map(([, , , address = '', , output = '']) => ({
    address,
    sentence: problemOf(address, output),
  }));
  // apt fetches the files of a repository that has changed its label or suite, or is not signed, and rejects it afterwards.
  const rejected = [...text.matchAll(/^E: (?:The r|R)epository '((\S+).*?)' (.*?)\.?$/gm)]
    .filter(([, , address]) => !errors.some((error) => error[3] === address))
    .map(([, , address = '', output = '']) => ({
      address,
      sentence: `apt rejects ${address}, which ${output}.${output.startsWith('changed') ? CONFIRM : ''}`,
    }));
  const problems = [...new Map([...rejected, ...unfetched].map((problem) => [problem.sentence, problem])).values()];
  const hasAnswer = last.some(([, kind]) => kind === 'Hit' || kind === 'Get');
  if (!hasAnswer && problems.length > 0)
    return err(`None of the package lists could be refreshed. ${problems.map(({ sentence }) => sentence).join(' ')}`);
  if (!hasAnswer) return failed(code === 0 ? 'apt has no repository configured' : errorsIn(text));
  return ok({
    problems: code !== 0 && problems.length === 0 ? [{ address: null, sentence: `${errorsIn(text)}.` }] : problems,
  });
}

function problemOf(address: string, output: string): string {
  const toolError = withoutFullStop(output.replace(/ \[IP: .*/, '').replace(/\s+/g, ' '));
  if (!toolError.startsWith('401')) return `${address} failed: ${toolError}.`;
  const remedy = address.includes('//enterprise.proxmox.com/')
    ? 'The repository needs a subscription. Without one, use the no-subscription repository instead.'
    : 'The repository needs a valid login.';
  return `${address} returned ${toolError}, so updates from this repository are not listed. ${remedy}`;
}
