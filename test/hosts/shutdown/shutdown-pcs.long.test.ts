/** Shuts down and starts a cluster that pcs created. Two nodes start Pacemaker at boot, as with crmsh, and the third does not. */
import assert from 'node:assert/strict';
import { stopUnit } from '../../broken-states/fault.ts';
import { setEnabled } from '../matrix-hosts.ts';
import { PcsCluster } from '../pcs-cluster.ts';
import { LOG_RESOURCES } from '../resource-log.ts';
import { describeShutdown, type Rig } from './rounds.ts';

/** pcsd would take most of the time of each boot. */
const PREPARE = `${stopUnit('pcsd pcsd-ruby')}
${setEnabled('pcsd pcsd-ruby', false)}
${LOG_RESOURCES}
sed -i '1a [ "$1 $OCF_RESOURCE_INSTANCE" != "stop app" ] || [ ! -e /run/stop-fails ] || exit 1' /usr/lib/ocf/resource.d/pacemaker/Dummy`;

/** The restart puts the resources into the run log. Without a record of its place, Pacemaker would start the group on another node. A failed stop of app asks for fencing. */
const MOVE_GROUP = `set -e
crm_attribute --name stop-all-resources --update true
crm_resource --wait
cibadmin --modify --scope resources --xml-text '<op id="app-stop-interval-0s" on-fail="fence"/>'
crm_attribute --name stop-all-resources --delete
crm_attribute --type rsc_defaults --name resource-stickiness --update 100
crm_resource --ban --resource service --node hp1
crm_resource --ban --resource service --node hp2
crm_resource --wait
crm_resource --clear --resource service
crm_resource --wait`;

async function open(): Promise<Rig> {
  const cluster = await PcsCluster.up();
  const { lab, nodes, power, qnetd } = cluster;
  const onAll = (script: string): Promise<unknown> => Promise.all(nodes.map((host) => host.runOnConsole(script)));
  try {
    await qnetd.cutPower();
    await onAll(PREPARE);
    await Promise.all(nodes.slice(0, 2).map((host) => host.runOnConsole(setEnabled('corosync pacemaker', true))));
    await nodes[0].runOnConsole(MOVE_GROUP);
    await cluster.waitForResources();
    return {
      lab,
      nodes,
      ordered: ['address', 'app'],
      floating: ['db'],
      stubborn: {
        id: 'app',
        isGuest: false,
        begin: () => onAll('touch /run/stop-fails'),
        end: () => onAll('rm /run/stop-fails').then(() => nodes[0].attemptOnConsole('crm_resource --cleanup')),
      },
      listResets: () => power.fenced,
      unplug: (host) => void power.withoutSupply.add(host),
      async checkHa() {
        await cluster.waitForResources();
        assert.match(await nodes[0].runOnConsole('cibadmin --query --scope resources'), /app-stop.* on-fail="fence"/);
      },
      close: () => cluster.down(),
    };
  } catch (error) {
    await cluster.down();
    throw error;
  }
}

describeShutdown('pcs', open);
