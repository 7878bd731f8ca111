/** The repair of the causes from public reports, on a cluster that the real crmsh created. */
import { describe } from 'node:test';
import { LEFT_OUT } from '../../../build/test-run/environment.ts';
import { CrmCluster } from '../crm-cluster.ts';
import { debianOfRun } from '../lab/base-root.ts';
import { whyNoHosts } from '../lab/host-lab.ts';
import { testRepairCauses } from './repair-causes.ts';

const skip = whyNoHosts() || (debianOfRun() === 12 && `${LEFT_OUT}crmsh can add a node only on Debian 13`);

const WIPE = `systemctl stop pacemaker corosync
rm -f /etc/corosync/{corosync.conf,authkey} /etc/pacemaker/authkey /var/lib/pacemaker/cib/*`;

describe('causes from public reports on crmsh', { skip }, () => {
  testRepairCauses(async () => {
    const crm = await CrmCluster.up();
    return {
      name: 'sap',
      lab: crm.lab,
      nodes: crm.lab.hosts.slice(0, 2),
      works: `crm_mon -1 | grep 'Online: . hp1 hp2 ' && crm_resource --locate -r app | grep -c running | grep -x 1`,
      wipe: (host) => host.runOnConsole(WIPE),
      down: () => crm.down(),
    };
  });
});
