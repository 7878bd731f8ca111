/**
 * The leader saw the node empty some seconds ago, so the node checks its guests, its packages and the ring again before it reboots.
 * A node without our agent does the same in shell: rebootScript() of the app. One table of cases runs against both.
 */
import { err, ok, type Result } from '../result.ts';

interface Ring {
  readonly members: readonly { readonly state: string }[];
  readonly quorum: { readonly quorate: boolean };
}

export interface RebootingNode {
  readonly name: string;
  boot(): Promise<string>;
  isRebooting(): boolean;
  /** Those that run here, or migrate from or to here. */
  guests(): Promise<readonly number[]>;
  installers(): Promise<readonly string[]>;
  /** Null while the engine does not answer. */
  ring(): Ring | null;
}

/** Resolves to false when the reboot has happened or is under way. The error is the reason why the node must not reboot now. */
export async function lastCheck(wantedBoot: string, node: RebootingNode): Promise<Result<boolean, string>> {
  if ((await node.boot()) !== wantedBoot || node.isRebooting()) return ok(false);
  const [guest] = await node.guests();
  if (guest !== undefined)
    return err(`guest ${guest} is now running on ${node.name}, or is being migrated to or from that node`);
  const [installer] = await node.installers();
  if (installer !== undefined) return err(`${installer} has just started installing packages`);
  const ring = node.ring();
  if (ring === null || ring.members.length < 2 || ring.members.some(({ state }) => state !== 'member'))
    return err('a node has just gone offline');
  return ring.quorum.quorate ? ok(true) : err('the cluster has just lost quorum');
}
