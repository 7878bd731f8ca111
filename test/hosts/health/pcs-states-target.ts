/** The cluster that pcs created, as a target of the broken states. */
import { CONF, COROSYNC_UNITS, formatConf, HAS_QDEVICE } from '../../broken-states/cluster.ts';
import { stopUnit, waitFor, writeFile } from '../../broken-states/fault.ts';
import { PREPARE_NODE, saveFiles } from '../../broken-states/restore.ts';
import type { Target } from '../../broken-states/target.ts';
import { setEnabled } from '../matrix-hosts.ts';
import { PcsCluster } from '../pcs-cluster.ts';
import { shapeOfRun } from '../shape.ts';

const VERSIONS = `echo $(pacemakerd --version | head -1), $(corosync -v | head -1), Debian $(cat /etc/debian_version)`;

/** These tests stop pcsd to save processor time. They also delete its tokens, because the app would otherwise report the stopped pcsd. */
const DELETE_TOKENS = 'rm /var/lib/pcsd/known-hosts';

export async function openPcsTarget(): Promise<Target> {
  const cluster = await PcsCluster.up(shapeOfRun());
  const { lab, nodes, power, qnetd } = cluster;
  try {
    const conf = formatConf('pcs');
    // Only pcs itself talks to pcsd, which takes much processor time.
    const prepare = `set -e
${stopUnit('pcsd pcsd-ruby')}
${DELETE_TOKENS}
${setEnabled('pcsd pcsd-ruby', false)}
${PREPARE_NODE}
${writeFile(CONF, conf)}
${saveFiles()}`;
    await Promise.all([HAS_QDEVICE ? null : qnetd.cutPower(), ...nodes.map((host) => host.runOnConsole(prepare))]);
    return {
      type: 'pcs',
      origin: (await nodes[0].runOnConsole(VERSIONS)).trim(),
      lab,
      nodes,
      async prepare({ fencing }) {
        power.isEnabled = fencing === 'works';
        if (fencing === 'disabled') await nodes[0].runOnConsole('crm_attribute --name stonith-enabled --update false');
      },
      async resume({ faults, fencing }) {
        if (faults.some(({ recovery }) => recovery !== 'none')) return false;
        if (fencing === 'disabled') await nodes[0].attemptOnConsole('crm_attribute --name stonith-enabled --delete');
        return true;
      },
      async reset() {
        await cluster.restart(conf);
        await Promise.all(nodes.map((host) => host.runOnConsole(DELETE_TOKENS)));
      },
      async reboot() {
        power.isEnabled = false;
        await power.waitForBoots();
        await Promise.all(nodes.map((host) => host.cutPower()));
        await Promise.all(nodes.map((host) => host.start()));
        // As pcs leaves it, the cluster does not start at boot. With the short dc-deadtime, Pacemaker must wait for all nodes.
        const start = `systemctl start ${COROSYNC_UNITS} && ${waitFor(`corosync-quorumtool -s | grep -q "^Nodes: *${nodes.length}"`, 30)}`;
        await Promise.all(nodes.map((host) => host.attemptOnConsole(start)));
        await Promise.all(nodes.map((host) => host.attemptOnConsole('systemctl start pacemaker')));
      },
      close: () => cluster.down(),
    };
  } catch (error) {
    await cluster.down();
    throw error;
  }
}
