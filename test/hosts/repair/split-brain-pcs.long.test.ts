/** The split-brain matrix on the cluster that pcs created, with a fence device that works again when the network does. */
import { PcsCluster } from '../pcs-cluster.ts';
import { toPcsTarget } from '../pcs-target.ts';
import { describeMatrix } from './split-brain/matrix.ts';
import { describePacemakerSides } from './split-brain/pacemaker-sides.ts';
import { BACKUPS, NAME, type SplitTarget } from './split-brain/target.ts';

const LIST = `grep -oP '(?<=name=")${NAME}'`;

async function open(): Promise<SplitTarget> {
  const cluster = await PcsCluster.up();
  const { lab, nodes, power } = cluster;
  const target = await toPcsTarget(cluster);
  await target.reset({ conf: target.conf, hasQDevice: false, isEnabledAtBoot: true, hasHaGuests: false });
  return {
    ...describePacemakerSides(lab, nodes, power, ['address', 'app', 'db']),
    prepare: () => cluster.waitForResources(),
    forceQuorum: 'corosync-quorumtool -e 1',
    data: {
      write: (name, count) =>
        `timeout 20 crm_attribute --name ${name} --update 1${count === 1 ? '' : ` && epoch=$(cibadmin --query | grep -m1 -oP ' epoch="\\K[0-9]+') && cibadmin --modify --xml-text "<cib epoch='$((epoch + ${count}))'/>"`}`,
      list: `cibadmin --query --scope crm_config | ${LIST}`,
      listBackups: `find ${BACKUPS} -name cib.xml -exec cat {} + | ${LIST}`,
    },
    close: () => cluster.down(),
  };
}

describeMatrix('a split brain of Pacemaker', ['hold', 'stop'], open);
