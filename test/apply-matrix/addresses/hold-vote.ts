/** Stops an address change in the middle of the vote, which otherwise takes a fraction of a second. */
import { waitFor } from '../../broken-states/fault.ts';
import type { Host } from '../../hosts/lab/host.ts';

const SCRIPT = '/var/lib/ringmaster-trial/address-change.sh';

/** Call it once the change has started. It resolves when the app has asked for the vote of this host, which never gives it. */
export async function holdVote(host: Host): Promise<void> {
  await host.runOnConsole(`rm -f /run/voting; ${waitFor('[ -s /var/lib/ringmaster-trial/deadline ]', 120)}
echo 'vote() { unlock; touch /run/voting; sleep 20; false; }' >> ${SCRIPT}`);
  await host.runOnConsole(`${waitFor('[ -e /run/voting ]', 240)}; sleep 2`);
}
