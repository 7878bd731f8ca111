/** Installs what a guest needs on this node, with the packages of the distribution. */
import type { Say } from '../../core/procedure.ts';
import { messageOf } from '../../core/result.ts';
import { installByApt } from '../../node/packages/apt-get.ts';
import type { Node } from '../../node/node.ts';
import { hasLxcfs } from '../container/lxcfs.ts';
import { storagesOf } from '../guest-files.ts';
import { canRun, whyNoPrograms } from './programs.ts';
import { missingPackages, type GuestNeeds } from './needs.ts';
import { withProcessLock } from '../gate/process-lock.ts';
import { prepareLibvirt } from '../vm/libvirt-daemon.ts';

/** The first guests of a node may be created at once, and apt-get fails while another one runs. */
const INSTALL_MS = 3_600_000;
const inTurn = (work: () => Promise<unknown>): Promise<unknown> =>
  withProcessLock('packages', 'the packages for guests', work, INSTALL_MS);

/** Installs the packages that are missing. Rejects with a sentence. `signal` cancels the download. */
export async function installGuestPrograms(
  { hostname, log, packages, tree }: Pick<Node, 'hostname' | 'log' | 'packages' | 'tree'>,
  guest: GuestNeeds,
  say: Say,
  signal: AbortSignal | null,
): Promise<void> {
  const storages = await storagesOf(tree);
  const names = missingPackages(guest, storages);
  const what = names.join(', ');
  if (names.length > 0) {
    if (!packages.hasProgram('apt-get')) {
      const lack = canRun(guest.kind) ? '' : `${whyNoPrograms(guest.kind, hostname)}; `;
      throw new Error(
        `${lack}packages cannot be installed automatically on ${packages.osName()}: manually install the equivalent of the Debian packages ${what}`,
      );
    }
    await inTurn(
      async () => missingPackages(guest, storages).length === 0 || installByApt(packages, { names, what }, say, signal),
    );
    if (missingPackages(guest, storages).length > 0)
      throw new Error(`the packages ${what} are installed, but their programs are missing`);
    log('notice', `${what}: installed on ${hostname} from the ${packages.osName()} repositories`);
  }
  // A container runs without lxcfs too, so a node that cannot get it is no reason to refuse one.
  if (guest.kind === 'container' && !hasLxcfs() && packages.hasProgram('apt-get'))
    await inTurn(() => installByApt(packages, { names: ['lxcfs'], what: 'lxcfs' }, say, signal)).catch(
      (error: unknown) => say(`lxcfs was not installed: ${messageOf(error)}`),
    );
  if (guest.kind === 'vm') await prepareLibvirt();
}
