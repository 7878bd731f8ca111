/** No package manager works on the node, and dpkg has finished all that it began. A reboot in the middle may leave a kernel without its initrd. */
import { readScript } from '../../../os/read-script.ts';
import { defineFunctions } from '../../shell-word.ts';
import { listed } from '../../conf/named-node.ts';
import { INSTALLERS_SHELL } from '../../updates/node-shell.ts';
import { costs, prevents } from '../reasons.ts';
import { wholeOutput, type Gate } from './gate.ts';

interface Packages {
  /** The programs that hold a lock of the package database. */
  readonly installers: readonly string[];
  /** The size of dpkg's log, which grows with each step. */
  readonly logBytes: number;
  readonly unfinished: readonly string[];
}

/** dpkg keeps its journal in the folder `updates` until it ends in order. The letters of a status are those of dpkg-query(1). */
const SCRIPT = defineFunctions({ list_installers: INSTALLERS_SHELL }) + readScript('packages.sh', import.meta.url);

const NAMED = 5;

export const packages: Gate<Packages> = {
  before: 'stop',
  unknown: (name) => `The state of the package manager on ${name} is unknown`,

  ask: async ({ node }) => {
    const printed = await wholeOutput(node, SCRIPT);
    const all = (word: string): string[] => [
      ...new Set([...printed.matchAll(new RegExp(`^${word} (.+)`, 'gm'))].map(([, text = '']) => text)),
    ];
    const unfinished = all('unfinished');
    return {
      installers: all('installer'),
      logBytes: Number(all('log')[0] ?? 0),
      unfinished:
        unfinished.length === 0 && /^journal$/m.test(printed) ? ['the packages from an interrupted run'] : unfinished,
    };
  },

  judge: ({ installers, logBytes, unfinished }, { name }) => {
    if (installers.length > 0) {
      const message = `A package manager is running on ${name}: ${listed(installers)}.`;
      const finding = prevents(
        'packages',
        'a package manager is running',
        message,
        'Wait for the installation to finish.',
      );
      return [{ ...finding, ends: 'itself', progress: logBytes }];
    }
    if (unfinished.length === 0) return [];
    const more = unfinished.length - NAMED;
    const names = listed(more > 1 ? [...unfinished.slice(0, NAMED), `${more} more packages`] : unfinished);
    const message = `dpkg has not finished installing ${names} on ${name}, so the node may not boot.`;
    const remedy = { text: `Finish the installation on ${name}.`, commands: ['dpkg --configure -a'] };
    const finding = costs('packages', 'dpkg was interrupted', message, remedy);
    return [{ ...finding, key: `dpkg:${name}`, ends: 'never', isMendedByUpdate: true }];
  },
};
