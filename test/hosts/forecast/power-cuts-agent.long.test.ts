/** The promises of the app about our agent with HA, against what the loss of a node then does. */
import assert from 'node:assert/strict';
import { serviceId, deviceId } from '../../../agent/core/pacemaker/written.ts';
import { writeFile } from '../../broken-states/fault.ts';
import { PREPARE_NODE } from '../../broken-states/restore.ts';
import { BASE_CIB, FENCE_AGENT, PACEMAKER_CHOICES } from '../../power-cuts/pacemaker-target.ts';
import { PREPARE_AGENTS, toPacemakerTarget } from '../../power-cuts/pacemaker-target.ts';
import { describePowerCuts } from '../../power-cuts/suite.ts';
import type { Target } from '../../power-cuts/target.ts';
import { installAgentOn, presentAgent } from '../app-on-host.ts';
import { HostLab } from '../lab/host-lab.ts';
import { DISABLE } from '../lab/host.ts';
import { PACEMAKER_PACKAGES } from '../pacemaker-hosts.ts';
import { PowerSwitch } from '../power-switch.ts';

/** Debian's packages start an example cluster of one node. */
const STOP_EXAMPLE = `${DISABLE} --now pacemaker corosync
rm -f /etc/corosync/corosync.conf /var/lib/pacemaker/cib/*`;

/** HA is set up for a first service, which each cut replaces by its own. */
const FIRST = 'shop-first';
const INSTALL_FIRST = `${writeFile(`/etc/systemd/system/${FIRST}.service`, '[Service]\nExecStart=/bin/sleep infinity\n')}
systemctl daemon-reload`;

const SET_UP_HA = `set -e
pvecm ha add service:${FIRST} --fence ${FENCE_AGENT}
cibadmin --query > ${BASE_CIB}
export CIB_file=${BASE_CIB}
cibadmin --replace --scope status --xml-text '<status/>'
cibadmin --delete --xml-text '<primitive id="${serviceId(FIRST)}"/>'`;

async function open(): Promise<Target> {
  const lab = await HostLab.up(3, PACEMAKER_PACKAGES);
  let power: PowerSwitch | undefined;
  async function close(): Promise<void> {
    await power?.close();
    await lab.down();
  }
  try {
    const [hp1, hp2, hp3] = lab.hosts;
    assert.ok(hp1 && hp2 && hp3);
    const nodes = [hp1, hp2, hp3] as const;
    power = await PowerSwitch.install(nodes);
    await Promise.all(nodes.map((host) => host.runOnConsole(`${STOP_EXAMPLE}\n${PREPARE_AGENTS}\n${INSTALL_FIRST}`)));
    await installAgentOn(lab);
    await hp1.run('pvecm create lab --engine corosync');
    for (const host of [hp2, hp3]) {
      await lab.allowLogin(host, hp1);
      await host.run(`pvecm add ${hp1.address}`);
    }
    await hp1.run(SET_UP_HA);
    await Promise.all(nodes.map((host) => host.runOnConsole(PREPARE_NODE)));
    const devices = nodes.map(({ name }) => deviceId(name));
    const agent = { bundleDirectory: await presentAgent(), moreUnits: 'ringmaster-pmxcfs' };
    return await toPacemakerTarget({ lab, nodes, power, devices, close, ...agent });
  } catch (error) {
    await close();
    throw error;
  }
}

describePowerCuts({
  name: 'our agent',
  ...PACEMAKER_CHOICES,
  defaultCuts: [
    'whole/none/power-cut/hp3',
    'fence-password-changed/memory-short/power-cut/hp1',
    'maintenance-mode/unit-masked/power-cut/hp1',
  ],
  open,
});
