/**
 * Proofs for the hardware under the links. Two lldpd on the switch side of the lab are the switches "a" and "b", and a cable is in the
 * switch whose lldpd serves its port. The VLANs of the links span both switches, so a wrong cable breaks no link.
 */
import { spawn, type ChildProcess } from 'node:child_process';
import { waitFor } from '../../broken-states/fault.ts';
import { endsWithUs, IN_OWN_NAMESPACES } from '../../hosts/lab/ends-with-us.ts';
import type { Host } from '../../hosts/lab/host.ts';
import { installPackages, runOn, type CorosyncProof, type CorosyncRig } from '../corosync-rig.ts';

/** The switches of link 0 and link 1. */
type Wiring = 'a b' | 'b a' | 'a a';

const NICS = ['host0', 'net10'];
const READ_WIRING = `for nic in ${NICS.join(' ')}; do lldpcli -f keyvalue show neighbors ports $nic | sed -n 's/.*chassis.name=switch-//p'; done | xargs`;

let switches: ChildProcess[] = [];

/** It runs from the disk of the first node, because this machine may have no lldpd. */
function startSwitch({ first, lab }: CorosyncRig, name: string, ports: readonly string[]): ChildProcess {
  const settings = `configure system hostname switch-${name}\\nconfigure system chassisid switch-${name}\\nconfigure lldp tx-interval 1\\n`;
  // The shell stays as the first process, because lldpd changes its user and would then outlive its parent.
  const script = `mount -t tmpfs none /run && printf '${settings}' > /run/lldpd.conf && lldpd -d -O /run/lldpd.conf -I ${ports.join()}; exit`;
  const line = [...IN_OWN_NAMESPACES, 'chroot', `/run/hosts/${first.name}/root`, 'sh', '-c', script];
  const [program, ...args] = endsWithUs(lab.onSwitches(line));
  return spawn(program, args, { stdio: 'ignore' });
}

function stopSwitches(): void {
  for (const running of switches) running.kill('SIGKILL');
  switches = [];
}

/** The nodes that `wrong` lacks have link 0 on switch "a" and link 1 on switch "b". */
async function wire(rig: CorosyncRig, wrong: ReadonlyMap<Host, Wiring> = new Map()): Promise<void> {
  const wiringOf = (host: Host): Wiring => wrong.get(host) ?? 'a b';
  const listPorts = (name: string): string[] =>
    rig.nodes.flatMap((host) =>
      NICS.filter((_, link) => wiringOf(host).split(' ')[link] === name).map((nic) => `${nic}-${host.name}`),
    );
  stopSwitches();
  // A pulled cable makes lldpd forget its neighbor.
  await runOn(rig.nodes, 'systemctl reset-failed lldpd; systemctl restart lldpd');
  switches = ['a', 'b'].map((name) => startSwitch(rig, name, listPorts(name)));
  await Promise.all(
    rig.nodes.map((host) => host.runOnConsole(waitFor(`${READ_WIRING} | grep -x '${wiringOf(host)}'`, 30))),
  );
}

/** One proof has both faults, because they share the switches. */
export const WRONG_CABLES: CorosyncProof = {
  faults: ['swapped-cables', 'shared-switch'],
  async provoke(rig) {
    await installPackages(rig, rig.nodes, 'lldpd');
    await runOn(rig.nodes, `echo 'DAEMON_ARGS=-r' > /etc/default/lldpd`);
    const wrong = new Map<Host, Wiring>([
      [rig.first, 'a a'],
      [rig.last, 'b a'],
    ]);
    await wire(rig, wrong);
  },
  proves: 'detection',
  byHand: (rig) => wire(rig),
  verify: async ({ nodes }) => void (await runOn(nodes, `${READ_WIRING} | grep -x 'a b'`)),
  async restore({ nodes }) {
    stopSwitches();
    await Promise.all(nodes.map((host) => host.attemptOnConsole('systemctl disable --now lldpd')));
  },
};

export const LEASED_ADDRESS: CorosyncProof = {
  faults: ['address-dynamic'],
  async provoke({ first }) {
    await first.runOnConsole('ip address change 10.10.10.1/24 dev net10 valid_lft 3600 preferred_lft 3600');
  },
  // The permanent settings of the host have the static address.
  proves: 'detection',
  byHand: async ({ first }) => void (await first.runOnConsole('networkctl reconfigure net10')),
  verify: async ({ first }) => void (await first.runOnConsole('ip -4 address show net10 permanent | grep 10.10.10.1/')),
};
