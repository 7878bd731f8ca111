/**
 * Asks the nodes for what Pacemaker does not know: why it is missing on one, whether a watchdog returns after a reboot, and whether the
 * storages of guests answer. The nodes need only a shell.
 */
import { readScript } from '../../os/read-script.ts';
import { withValues } from '../../core/shell-word.ts';
import type { FolderStorage } from '../../core/guests/conf/storage-conf.ts';
import { ANSWERS_WITHIN_MS } from '../../guests/storages/limited-script.ts';
import { MOUNT_OF, readNfsMount, whyLockStays } from '../../guests/storages/nfs.ts';
import { reasonOf, runOnNode, type ProofPorts } from '../../guests/storages/prove-shared.ts';
import { readWatchdog, WATCHDOG_SHELL, whyNoSoftdog } from '../../pacemaker/fencing/softdog.ts';
import type { HaFencing } from '../../core/pacemaker/ha-state.ts';
import type { Check } from '../../core/procedure.ts';
import { err, ok, type Result } from '../../core/result.ts';

/** The arguments are the folders of storages, which are asked at once. NFS answers statfs(2) from no cache. */
const MEMBER_SHELL = withValues(`${WATCHDOG_SHELL}\n${MOUNT_OF}\n${readScript('ask-member.sh', import.meta.url)}`, {
  within_s: ANSWERS_WITHIN_MS / 1000,
});

/** An HA guest that runs, with the storages that may go away under it. */
export interface PlacedGuest {
  /** vm:100 */
  readonly name: string;
  readonly node: string;
  /** It is a machine that may start on other nodes. */
  readonly needsLocks: boolean;
  readonly storages: readonly FolderStorage[];
}

/** Has the output of each node, or the reason why it gave none. */
export type Answers = ReadonlyMap<string, Result<string, string>>;

const storagesOn = (guests: readonly PlacedGuest[], node: string): FolderStorage[] => [
  ...new Map(
    guests.flatMap((guest) => (guest.node === node ? guest.storages : [])).map((one) => [one.id, one]),
  ).values(),
];

export async function askMembers(
  ports: ProofPorts,
  nodes: readonly string[],
  guests: readonly PlacedGuest[],
): Promise<Answers> {
  const answers = nodes.map(async (node) => {
    const folders = storagesOn(guests, node).map(({ path }) => path);
    const ran = await runOnNode(ports, node, ['sh', '-c', MEMBER_SHELL, 'sh', ...folders]);
    return [node, ran.code === 0 ? ok(ran.stdout) : err(reasonOf(ran))] as const;
  });
  return new Map(await Promise.all(answers));
}

const said = (answer: string, words: string): string | undefined =>
  new RegExp(`^${words} (.*)$`, 'm').exec(answer)?.[1];

export const runsPacemaker = (answer: Result<string, string> | undefined): boolean =>
  answer?.ok === true && said(answer.value, 'pacemaker') === 'runs';

/** A node on which sbd runs is fenced by its watchdog. Null when the answer does not tell. */
export const fencingOn = (answer: Result<string, string> | undefined): 'watchdog' | null =>
  answer?.ok === true && said(answer.value, 'sbd') === 'runs' ? 'watchdog' : null;

/** Sentences on a node of the ring that Pacemaker does not have. `fencing`: null when it is not known. */
export function whyNotInHa(
  node: string,
  answer: Result<string, string> | undefined,
  fencing: HaFencing['kind'] | null,
): string {
  if (answer?.ok !== true)
    return `Pacemaker has had no contact with ${node}, which could not be queried${answer === undefined ? '' : `: ${answer.error}`}.`;
  if (runsPacemaker(answer)) return `Pacemaker is running on ${node} but has not joined the others yet.`;
  const watchdog = readWatchdog(answer.value);
  if (fencing === 'watchdog' && /^(?:loadable|container|none)$/.test(watchdog)) {
    const why = whyNoSoftdog(watchdog);
    return why === null
      ? `${node} is not available for HA: /dev/watchdog is missing. Run "pvecm ha add --fence softdog" to load the softdog module and start Pacemaker there.`
      : `${node} is not available for HA: /dev/watchdog is missing, and ${why}. Add a watchdog, and set up fencing again.`;
  }
  return said(answer.value, 'pacemaker') === 'installed'
    ? `${node} is not available for HA: Pacemaker is stopped there. Check "journalctl -u pacemaker -u sbd", and set up fencing again to start it.`
    : `${node} is not available for HA: Pacemaker is not installed there. Set up fencing again to install and start it.`;
}

export function checkSoftdogs(answers: Answers): Check[] {
  const nodes = [...answers].flatMap(([node, answer]) =>
    answer.ok && readWatchdog(answer.value) === 'softdog until reboot' ? node : [],
  );
  const detail =
    `softdog is not loaded at boot on ${nodes.join(', ')}, and neither sbd nor Corosync starts without a watchdog. ` +
    'Run "pvecm ha add --fence softdog".';
  return nodes.length === 0 ? [] : [{ id: 'softdog', title: 'softdog at every boot', state: 'warn', detail }];
}

/** `away`: the storages that have failed each guest, by its name. */
export function checkStorages(
  guests: readonly PlacedGuest[],
  answers: Answers,
): { readonly checks: Check[]; readonly away: ReadonlyMap<string, readonly string[]> } {
  const checks = [] as Check[];
  const away = new Map<string, string[]>();
  for (const [node, answer] of answers)
    for (const [index, storage] of storagesOn(guests, node).entries()) {
      const { id, nfs } = storage;
      const own = guests.filter((guest) => guest.node === node && guest.storages.some((one) => one.id === id));
      const add = (state: Check['state'], named: readonly PlacedGuest[], detail: string): unknown =>
        checks.push({
          id: `storage-${id}-${node}`,
          title: `The storage of ${named.map(({ name }) => name).join(', ')}`,
          state,
          detail,
        });
      if (!answer.ok) {
        add('warn', own, `It is not known whether ${id} responds on ${node}: ${answer.error}.`);
        continue;
      }
      const fault = said(answer.value, `away ${index}`);
      if (fault !== undefined) {
        const source = nfs === null ? storage.path : `NFS from ${nfs.server}`;
        add(
          'fail',
          own,
          `On ${node}, ${id} (${source}) ${fault}. Disk I/O on this storage is stalled. HA does not move guests in response to a storage failure.`,
        );
        for (const { name } of own) away.getOrInsert(name, []).push(id);
        continue;
      }
      const mount = readNfsMount(said(answer.value, `mount ${index}`) ?? '');
      const lock = mount === null ? null : whyLockStays(storage, mount, node);
      const locking = own.filter(({ needsLocks }) => needsLocks);
      if (lock !== null && locking.length > 0) add('fail', locking, `${lock}.`);
    }
  return { checks, away };
}
