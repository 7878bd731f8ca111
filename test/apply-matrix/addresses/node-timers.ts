/** Reads and steers the rollback timers of an address change on the nodes' consoles. */
import { LEASE_S } from '../../../electron/host/drivers/adopted/trial/lease.ts';
import { waitFor } from '../../broken-states/fault.ts';
import type { Host } from '../../hosts/lab/host.ts';

const TRIAL = '/var/lib/ringmaster-trial';

/** The app renews the lease every 8 s, so this leaves the steps under way a few seconds. */
const SKIPPED_S = LEASE_S - 10;

/** A script that succeeds when the timer is gone. The timer keeps its report for two minutes unless an app has read it. */
export const HAS_ENDED = `[ ! -s ${TRIAL}/outcome ] || touch ${TRIAL}/read; [ ! -e ${TRIAL} ]`;

/**
 * Stops the change in the middle of the vote, which otherwise takes a fraction of a second. Call it once the change has started.
 * It resolves when the app has asked for the vote of this host, which never gives it.
 */
export async function holdVote(host: Host): Promise<void> {
  // An earlier trial may have left its files in the same directory. The file "decided" marks a trial that has ended.
  const hasBegun = `[ -s ${TRIAL}/deadline ] && [ -s ${TRIAL}/address-change.sh ] && [ ! -e ${TRIAL}/decided ]`;
  await host.runOnConsole(`set -e; rm -f /run/voting; ${waitFor(hasBegun, 120)}
echo 'vote() { unlock; touch /run/voting; sleep 20; false; }' >> ${TRIAL}/address-change.sh`);
  await host.runOnConsole(`${waitFor('[ -e /run/voting ]', 240)} && sleep 2`);
}

/** Saves the wait for a dead app. Each node's own deadline moves, so a deadline that is missing or too late still fails the case. */
export async function shortenLease(host: Host): Promise<void> {
  await host.runOnConsole(`cd ${TRIAL} 2>/dev/null && [ ! -e decided ] || exit 0
deadline=$(cat deadline) && echo $(( deadline > ${SKIPPED_S} ? deadline - ${SKIPPED_S} : 0 )) > deadline.test && mv deadline.test deadline`);
}

/** Resolves to whether the node has kept the change, once it has decided. */
export async function waitForDecision(host: Host, seconds: number): Promise<boolean> {
  const line = await host.runOnConsole(`${waitFor(`[ -e ${TRIAL}/decided ] || [ ! -e ${TRIAL} ]`, seconds)} || exit
cat ${TRIAL}/decided 2>/dev/null || journalctl -t ringmaster -o cat | tail -n 1`);
  return /confirmed|were kept/.test(line);
}
