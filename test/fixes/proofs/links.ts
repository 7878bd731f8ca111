/** Proofs for the links between the nodes. The faults are on link 1 of the last node, unless they need the link in use. */
import assert from 'node:assert/strict';
import { waitFor } from '../../broken-states/fault.ts';
import {
  dropIncoming,
  expectHealthy,
  keepsRunning,
  LINK_IS_DOWN,
  resetLinkCounters,
  runOn,
  STOP_DROPPING,
  stopStack,
  viewOf,
  type CorosyncProof,
  type CorosyncRig,
} from '../corosync-rig.ts';
import type { FaultId } from '../../../agent/core/health/finding-ids.ts';

/** Repair changes no network. The diagnosis names the fault, and the runner runs the command that it shows. */
const networkFault = (title: RegExp, script: string, undo: string): CorosyncProof => ({
  faults: ['link-down', 'link-cause'],
  provoke: async ({ last }) => void (await last.runOnConsole(`${script} && ${waitFor(LINK_IS_DOWN, 30)}`)),
  proves: 'fix',
  async byHand(rig) {
    const { app, last, repair } = rig;
    const { findings } = await app.api.checkUp(viewOf(rig).id);
    const { causes, steps } = await repair.plan(['network']);
    assert.deepEqual([causes.map(({ nodes }) => nodes), steps], [[[last.name]], []]);
    assert.match(causes[0]?.title ?? '', title);
    assert.deepEqual(
      findings.find(({ id }) => id === 'link-down')?.remedy?.steps?.map(({ command }) => command),
      causes[0]?.commands?.map(({ command }) => command),
    );
  },
  verify: expectHealthy,
  async restore(rig) {
    await rig.last.attemptOnConsole(undo);
    await resetLinkCounters(rig);
  },
});

export const STATIC_NEIGHBOR = networkFault(
  /static neighbor entry for 10\.10\.10\.1 is wrong/,
  'ip neighbor replace 10.10.10.1 dev net10 lladdr 02:00:00:00:00:99 nud permanent',
  'ip neighbor flush dev net10 nud permanent',
);

export const POLICY_ROUTE = networkFault(
  /policy rule sends the cluster traffic through vpn0/,
  'ip link add vpn0 up type veth peer name vpn1 && ip link set vpn1 up && ip route add 10.10.10.0/24 dev vpn0 table 52 && ip rule add priority 5270 lookup 52',
  'ip rule delete priority 5270; ip link delete vpn0',
);

export const FIREWALL = networkFault(
  /firewall drops incoming packets to UDP port 5406/,
  `nft 'add table inet filter; add chain inet filter input { type filter hook input priority 0; policy drop; }; add rule inet filter input iifname { lo, host0 } accept'`,
  'nft flush ruleset',
);

const moveTo = (address: string): string =>
  `sed -i 's|^Address=.*|Address=${address}/24|' /etc/systemd/network/20-net10.network
networkctl reload && ${waitFor(`ip address show net10 | grep -qw ${address}`, 20)}`;

const newAddress = (fault: FaultId, address: string): CorosyncProof => ({
  faults: [fault],
  async provoke(rig) {
    await rig.last.runOnConsole(`${fault === 'stopped' ? stopStack(rig) : ''}\n${moveTo(address)}`);
  },
  proves: 'fix',
  byHand: (rig) => keepsRunning(rig, () => rig.repair.repair(['address-changed'])),
  async verify(rig) {
    await rig.first.runOnConsole(`corosync-cfgtool -n | grep -F -e '->${address}'`);
    await expectHealthy(rig);
  },
  restore: resetLinkCounters,
});

export const NEW_ADDRESS = newAddress('address', '10.10.10.33');

const DOWN_COUNTS = `corosync-cmapctl -m stats stats.knet | sed -n 's/.*link1.down_count.* = //p'`;

export const FLAPPING_LINK: CorosyncProof = {
  faults: ['link-flaps'],
  async provoke({ last, nodes }) {
    const flap = `set -e\n${dropIncoming('iifname net10')}\n${waitFor(LINK_IS_DOWN, 30)}\nsleep 1\n${STOP_DROPPING}`;
    for (let count = 0; count < 4; count += 1) {
      await last.runOnConsole(flap);
      await runOn(nodes, waitFor(`! ${LINK_IS_DOWN}`, 30));
    }
    // A busy machine pauses Corosync, and the app would blame the pauses.
    await runOn(nodes, 'corosync-cmapctl -m stats -C schedmiss');
  },
  verify: async ({ nodes }) => void (await runOn(nodes, `${DOWN_COUNTS} | sort -u | xargs | grep -x 0`)),
  restore: async ({ last }) => void (await last.runOnConsole(STOP_DROPPING)),
};

const READ_RETRANSMITS = 'corosync-cmapctl -m stats -g stats.srp.mcast_retx';

/** Sends messages of 1000 bytes through the ring for at most five minutes. */
function sendMessages({ type }: CorosyncRig): string {
  const text = 'x'.repeat(1000);
  const send =
    type === 'proxmox' ? `echo ${text} > /etc/pve/load` : `attrd_updater --private -n load -U ${text}$(date +%N)`;
  return `systemd-run --unit=messages -p RuntimeMaxSec=300 sh -c 'while sleep 0.2; do ${send}; done'`;
}

export const LARGE_PACKETS_LOST: CorosyncProof = {
  faults: ['retransmits'],
  async provoke(rig) {
    await rig.last.runOnConsole(dropIncoming('udp dport 5405 meta length gt 700 numgen inc mod 4 != 0'));
    await rig.first.runOnConsole(sendMessages(rig));
  },
  proves: 'detection',
  byHand: async ({ last }) => void (await last.runOnConsole(STOP_DROPPING)),
  async verify({ nodes }) {
    await runOn(nodes, `before=$(${READ_RETRANSMITS}) && sleep 3 && [ "$before" = "$(${READ_RETRANSMITS})" ]`);
  },
  async restore({ first, last }) {
    await last.runOnConsole(STOP_DROPPING);
    await first.attemptOnConsole('systemctl stop messages');
  },
};
