/** The promises of the app about a cluster that pcs created, against what the loss of a node then does. */
import { PREPARE_NODE } from '../../broken-states/restore.ts';
import { BASE_CIB, FENCE_AGENT, PACEMAKER_CHOICES } from '../../power-cuts/pacemaker-target.ts';
import { PREPARE_AGENTS, toPacemakerTarget } from '../../power-cuts/pacemaker-target.ts';
import { describePowerCuts } from '../../power-cuts/suite.ts';
import type { Target } from '../../power-cuts/target.ts';
import { PcsCluster, REMOVE_PCSD } from '../pcs-cluster.ts';
import { FIRST_CIB } from '../pcs-setup.ts';
import { shapeOfRun } from '../shape.ts';

const CREATE_BASE = `set -e
export CIB_file=${BASE_CIB}
sed s/fence_lab/${FENCE_AGENT}/ ${FIRST_CIB} > $CIB_file
cibadmin --delete --xml-text '<group id="service"/>'
cibadmin --delete --xml-text '<clone id="db-clone"/>'`;

const { hasQDevice = false, size } = shapeOfRun();

async function open(): Promise<Target> {
  const cluster = await PcsCluster.up(shapeOfRun());
  const { lab, nodes, power, qnetd } = cluster;
  const close = (): Promise<void> => cluster.down();
  try {
    if (!hasQDevice) await qnetd.cutPower();
    await Promise.all(nodes.map((host) => host.runOnConsole(`${PREPARE_AGENTS}\n${REMOVE_PCSD}\n${PREPARE_NODE}`)));
    await nodes[0].runOnConsole(CREATE_BASE);
    const moreUnits = hasQDevice ? 'corosync-qdevice' : '';
    return await toPacemakerTarget({ lab, nodes, power, devices: ['power'], moreUnits, close });
  } catch (error) {
    await close();
    throw error;
  }
}

// Of two nodes, only the fencing of hp1 has a delay.
const defaultCuts = [`whole/none/power-cut/${size === 2 ? 'hp1' : 'hp2'}`];

describePowerCuts({ name: 'pcs', ...PACEMAKER_CHOICES, defaultCuts, open });
