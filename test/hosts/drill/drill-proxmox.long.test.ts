/** Failure drills on Proxmox VE with HA. Its watchdogs fence, so it has no fence device that could be broken. */
import { setConfigVersion } from '../../../agent/core/conf/index.ts';
import { versionOf } from '../../../agent/core/conf/read-model.ts';
import { waitFor, writeFile } from '../../broken-states/fault.ts';
import { setEnabled } from '../matrix-hosts.ts';
import { PveCluster } from '../proxmox/pve-cluster.ts';
import { addQDevice, CASES_WITH_WATCHDOG, describeDrills } from './drill-suite.ts';

const CONF = '/etc/pve/corosync.conf';
const START_QDEVICE = `${waitFor('corosync-cmapctl | grep -q quorum.device.model', 60)}
${setEnabled('corosync-qdevice', true)}
systemctl reset-failed; systemctl restart corosync-qdevice`;

describeDrills('Proxmox VE', CASES_WITH_WATCHDOG, async () => {
  const cluster = await PveCluster.up({ hasQnetd: true, hasSecondLink: true });
  const { lab, nodes } = cluster;
  const [hp1, hp2] = nodes;
  let vmid = 200;
  try {
    const conf = await hp1.runOnConsole(`cat ${CONF}`);
    const next = setConfigVersion(addQDevice(conf, cluster.qnetd), (versionOf(conf) ?? 0) + 1);
    await hp1.runOnConsole(`${writeFile(`${CONF}.new`, `${next.trimEnd()}\n`)}\nmv ${CONF}.new ${CONF}`);
    await Promise.all(nodes.map((host) => host.runOnConsole(START_QDEVICE)));
    await cluster.waitUntilWritable();
    await cluster.addGuests([{ vmid: 100, node: hp2, isHa: true }]);
  } catch (error) {
    await cluster.down();
    throw error;
  }
  return {
    lab,
    nodes,
    workload: 'vm:100',
    logId: (name) => name.slice('vm:'.length),
    async addPlainGuest(node) {
      await cluster.addGuests([{ vmid: (vmid += 1), node, isHa: false }]);
      return `vm:${vmid}`;
    },
    // The locks of a node that is off would only expire after two minutes.
    async hurry({ name }) {
      const reader = nodes.find(({ isOn }) => isOn) ?? hp1;
      const { master_node: master } = await cluster.readManagerStatus(reader);
      const locks = `ha_agent_${name}_lock ${master === name ? 'ha_manager_lock' : ''}`;
      await reader.attemptOnConsole(`cd /etc/pve/priv/lock && timeout 20 rmdir ${locks}`);
    },
    close: () => cluster.down(),
  };
});
