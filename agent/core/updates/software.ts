/** A look at the software of a node: versions, kernels, and the updates that its package lists offer. It changes nothing. */
import { readScript } from '../../os/read-script.ts';
import type { Versions } from '../health/observation/on-demand.ts';
import { textOf, type Answers } from '../tool-output/sections.ts';
import { err, ok, type Result } from '../result.ts';
import {
  answersOf,
  APT_SHELL,
  BOOT_ID_SCRIPT,
  errorsIn,
  MANAGER_SHELL,
  readRefusal,
  removalsIn,
  saidTo,
  scriptOf,
} from './node-shell.ts';
import { BY_HAND_SHELL, LAST_UPGRADE, readByHand, readLastUpgrade, type LastUpgrade } from './upgrade.ts';
import {
  KERNELS_SCRIPT,
  MANAGER_VERSIONS_SCRIPT,
  readKernels,
  readVersions,
  VERSIONS_SCRIPT,
  type Kernel,
} from './versions.ts';

interface Waiting {
  /** `from` is null for a package that is new. */
  readonly updates: readonly { readonly name: string; readonly from: string | null; readonly to: string }[];
  /** This and all that follows is known of apt only. */
  readonly removals: readonly string[];
  /** These have a newer version that is not installed, because they are held or need a package that is. */
  readonly keptBack: readonly string[];
  /** dpkg has begun these and not finished them: it runs now, or was interrupted. */
  readonly unfinished: readonly string[];
  /** The updates that restart a service of the cluster. */
  readonly restarts: readonly string[];
  /** Sentences on why this update is not offered. */
  readonly refusal: string | null;
}

export interface NodeSoftware {
  readonly bootId: string;
  readonly manager: 'apt' | 'dnf' | 'zypper' | null;
  /** A sentence on why Ringmaster cannot run an update here; null when it can. */
  readonly byHand: string | null;
  readonly waiting: Result<Waiting, string>;
  /** The seconds since the package lists were fetched, by the node's clock. Null when it has none. */
  readonly listsAgeS: number | null;
  readonly kernel: Kernel;
  /** A sentence; null when nothing asks for a reboot. */
  readonly rebootReason: string | null;
  readonly versions: Versions;
  /** The last update that Ringmaster has started here. */
  readonly lastUpdate: LastUpgrade | null;
}

/**
 * dnf has no option against its logs, and locks its cache while it reads it. ZYPP_READONLY_HACK keeps libzypp from taking its lock.
 * Without any list zypper would fetch them, whatever its options say. It needs MANAGER_SHELL and APT_SHELL.
 */
export const LIST_UPDATES = readScript('list-updates.sh', import.meta.url);

/**
 * apt gives a list the time of its server, so the time of the inode counts. It leaves an unchanged list alone; only the stamps of
 * apt-daily, of Ubuntu's hook and of refresh.ts tell of such a refresh.
 */
const LISTS_AGE = `${MANAGER_SHELL}\n${readScript('lists-age.sh', import.meta.url)}`;

/** apt reads all lists anew, which takes seconds on a slow node. */
const QUESTION_S = 60;

export const LOOK_SCRIPT = scriptOf(
  [
    { name: 'boot', command: BOOT_ID_SCRIPT },
    { name: 'manager', command: `${MANAGER_SHELL}\necho "$manager"\n${BY_HAND_SHELL}\nby_hand` },
    { name: 'versions', command: VERSIONS_SCRIPT },
    { name: 'manager-versions', command: MANAGER_VERSIONS_SCRIPT },
    { name: 'kernels', command: KERNELS_SCRIPT },
    { name: 'lists', command: LISTS_AGE },
    { name: 'waiting', command: `${MANAGER_SHELL}\n${APT_SHELL}\n${LIST_UPDATES}` },
    LAST_UPGRADE,
  ],
  QUESTION_S,
);

const MANAGERS = ['apt', 'dnf', 'zypper'] as const;

export function readSoftware(stdout: string): Result<NodeSoftware, string> {
  const answers = answersOf(stdout);
  const text = (name: string): string => textOf(answers, name) ?? '';
  const bootId = text('boot').trim();
  const kernels = readKernels(text('kernels'));
  if (bootId === '' || kernels === null || textOf(answers, 'manager') === null)
    return err('The node did not report its installed software.');
  const [named, byHand = ''] = text('manager').split('\n');
  const manager = MANAGERS.find((one) => one === named) ?? null;
  const ageS = Number.parseInt(text('lists'), 10);
  return ok({
    bootId,
    manager,
    byHand: readByHand(byHand),
    waiting: readWaiting(manager, answers, !Number.isNaN(ageS)),
    listsAgeS: Number.isNaN(ageS) ? null : Math.max(0, ageS),
    ...kernels,
    versions: readVersions(`${text('versions')}\n${text('manager-versions')}`),
    lastUpdate: readLastUpgrade(answers),
  });
}

const NOTHING: Waiting = { updates: [], removals: [], keptBack: [], unfinished: [], restarts: [], refusal: null };

function readWaiting(manager: NodeSoftware['manager'], answers: Answers, hasLists: boolean): NodeSoftware['waiting'] {
  if (manager === null) return err('This node does not use apt, dnf or zypper.');
  const said = saidTo(answers, 'waiting');
  const failed = (why: string) => err(`The pending updates are unknown, because ${manager} failed: ${why}.`);
  if (!said.ok) return failed(said.error);
  const { code, text } = said.value;
  if (code !== 0)
    return failed(manager === 'zypper' ? zypperErrors(text) : errorsIn(text.replace(/^installed .*/gm, '')));
  if (!hasLists) return err('The pending updates are unknown, because the node has no package lists. Refresh them.');
  const waiting = manager === 'apt' ? readApt(text) : { ...NOTHING, updates: READERS[manager](text) };
  return ok({ ...waiting, updates: waiting.updates.toSorted((a, b) => a.name.localeCompare(b.name, 'en')) });
}

const RESTARTING = ['corosync', 'pacemaker', 'ringmaster-agent', 'pve-cluster', 'pve-ha-manager'];

/** A step is `Inst NAME [OLD] (NEW ORIGIN [ARCH])` or `Remv NAME [OLD]` (apt-pkg/algorithms.cc, pkgSimulate). */
function readApt(text: string): Waiting {
  const names = (pattern: RegExp): string[] => [...text.matchAll(pattern)].map(([, name = '']) => name);
  const steps = [...text.matchAll(/^Inst (\S+) (?:\[(\S+)\] )?\((\S+)/gm)];
  const updates = new Map(steps.map(([, name = '', from = null, to = '']) => [name, { name, from, to }]));
  const keptBack = /^The following packages have been kept back:\n((?: .*\n)+)/m.exec(text)?.[1];
  return {
    updates: [...updates.values()],
    removals: removalsIn(text),
    keptBack: keptBack?.trim().split(/\s+/) ?? [],
    unfinished: names(/^unfinished (\S+)$/gm),
    restarts: RESTARTING.filter((name) => updates.has(name)),
    refusal: readRefusal(text),
  };
}

const READERS: Readonly<Record<'dnf' | 'zypper', (text: string) => Waiting['updates']>> = {
  dnf: (text) => {
    // Several kernels are installed at once, and the newest comes last.
    const installed = new Map([...text.matchAll(/^installed (\S+) (\S+)$/gm)].map(([, name, from]) => [name, from]));
    return [...text.matchAll(/^update ((\S+)\.\w+) (\S+)$/gm)].map(([, withArch, name = '', to = '']) => ({
      name,
      from: installed.get(withArch) ?? null,
      to,
    }));
  },
  zypper: (text) =>
    [...text.matchAll(/<update [^>]*>/g)].map(([tag]) => {
      const value = (name: string): string | null => new RegExp(` ${name}="([^"]*)"`).exec(tag)?.[1] ?? null;
      return { name: value('name') ?? '', from: value('edition-old'), to: value('edition') ?? '' };
    }),
};

const zypperErrors = (text: string): string =>
  errorsIn([...text.matchAll(/<message type="error">([^<]*)/g)].map(([, output]) => output).join('\n') || text);
