/** Failure drills on our agent with Corosync and HA. */
import assert from 'node:assert/strict';
import { serviceId } from '../../../agent/core/pacemaker/written.ts';
import { FENCE_AGENT, PREPARE_AGENTS } from '../../power-cuts/pacemaker-target.ts';
import { writeUnit } from '../../power-cuts/pacemaker-workloads.ts';
import { COROSYNC_PACKAGES } from '../agent-target.ts';
import { installAgentOn, presentAgent } from '../app-on-host.ts';
import { HostLab } from '../lab/host-lab.ts';
import { DISABLE, type Host } from '../lab/host.ts';
import { PRIVATE_NETWORKS } from '../lab/rack.ts';
import { PACEMAKER_PACKAGES } from '../pacemaker-hosts.ts';
import { PowerSwitch } from '../power-switch.ts';
import { CASES_WITH_DEVICE, describeDrills } from './drill-suite.ts';

const UNIT = 'shop';

/** Debian's packages start an example cluster of one node. */
const STOP_EXAMPLE = `${DISABLE} --now pacemaker corosync corosync-qdevice
rm -f /etc/corosync/corosync.conf /var/lib/pacemaker/cib/*`;
const PREPARE = `${STOP_EXAMPLE}\n${DISABLE} --now corosync-qnetd\n${PREPARE_AGENTS}\n${writeUnit(UNIT)}\nsystemctl daemon-reload`;

const linksOf = ({ address, number }: Host): string => `--link0 ${address} --link1 ${PRIVATE_NETWORKS.net10}.${number}`;

describeDrills('our agent', CASES_WITH_DEVICE, async () => {
  const lab = await HostLab.up(4, [...new Set([...PACEMAKER_PACKAGES, ...COROSYNC_PACKAGES])]);
  let power: PowerSwitch | undefined;
  async function close(): Promise<void> {
    await power?.close();
    await lab.down();
  }
  try {
    const [hp1, hp2, hp3, qnetd] = lab.hosts;
    assert.ok(hp1 && hp2 && hp3 && qnetd);
    const nodes = [hp1, hp2, hp3] as const;
    power = await PowerSwitch.install(nodes);
    await Promise.all([...nodes.map((host) => host.runOnConsole(PREPARE)), qnetd.runOnConsole(STOP_EXAMPLE)]);
    await installAgentOn(lab, nodes);
    await hp1.run(`pvecm create lab --engine corosync ${linksOf(hp1)}`);
    for (const host of [hp2, hp3]) {
      await lab.allowLogin(host, hp1);
      await host.run(`pvecm add ${hp1.address} ${linksOf(host)}`);
    }
    await lab.allowLogin(hp1, qnetd);
    await hp1.run(`set -e
pvecm qdevice setup ${qnetd.address} --force
pvecm ha add service:${UNIT} --fence ${FENCE_AGENT}
crm_attribute --name load-threshold --update 10000%`);
    const bundleDirectory = await presentAgent();
    return { lab, nodes, power, bundleDirectory, workload: serviceId(UNIT), logId: () => UNIT, close };
  } catch (error) {
    await close();
    throw error;
  }
});
