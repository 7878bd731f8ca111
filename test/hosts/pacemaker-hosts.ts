/** Two hosts without our agent, on which Debian's Pacemaker runs the resource `dummy`. */
import assert from 'node:assert/strict';
import { until } from '../../agent/os/wait.ts';
import type { HostApp } from '../../electron/host/app.ts';
import { hasReported } from './app-on-host.ts';
import { HostLab } from './lab/host-lab.ts';
import type { Host } from './lab/host.ts';

export const PACEMAKER_PACKAGES = ['corosync', 'pacemaker', 'pacemaker-cli-utils', 'pacemaker-resource-agents'];

const conf = (hosts: readonly Host[]): string => `totem {
  version: 2
  cluster_name: virt
}
nodelist {
${hosts.map(({ name, number, address }) => `  node {\n    name: ${name}\n    nodeid: ${number}\n    ring0_addr: ${address}\n  }`).join('\n')}
}
quorum {
  provider: corosync_votequorum
  two_node: 1
}
`;

/** Debian has started its example. The new cluster begins with the resource, and elects its first controller without a pause of 20 s. */
const form = (hosts: readonly Host[]): string => `set -e
systemctl stop pacemaker corosync
echo '${conf(hosts)}' > /etc/corosync/corosync.conf
cd /var/lib/pacemaker/cib
rm -f ./*
cibadmin --empty > cib.xml
export CIB_file=/var/lib/pacemaker/cib/cib.xml
crm_attribute --type crm_config --name stonith-enabled --update false
crm_attribute --type crm_config --name dc-deadtime --update 2s
cibadmin --create --scope resources --xml-text '<primitive id="dummy" class="ocf" provider="pacemaker" type="Dummy">
<operations><op id="dummy-monitor" name="monitor" interval="10s"/></operations></primitive>'
chown hacluster:haclient cib.xml
systemctl start corosync pacemaker`;

export async function pacemakerHosts(morePackages: readonly string[] = []): Promise<HostLab> {
  const lab = await HostLab.up(2, [...PACEMAKER_PACKAGES, ...morePackages]);
  try {
    await Promise.all(lab.hosts.map((host) => host.run(form(lab.hosts))));
    const monitor = async (): Promise<string> =>
      (await lab.hosts[0]?.attempt('crm_mon -1 --output-as=xml'))?.stdout ?? '';
    const areOnline = async (): Promise<boolean> =>
      (await monitor()).match(/ online="true" standby="false"[^>]* pending="false"/g)?.length === 2;
    assert.ok(await until(areOnline, 90_000, 500), await monitor());
    return lab;
  } catch (error) {
    await lab.down();
    throw error;
  }
}

/** Resolves to the id of the cluster, when the app knows all its hosts. */
export async function findsPacemaker(app: HostApp): Promise<string> {
  const found = () =>
    app
      .snapshot()
      .clusters.find(
        ({ adopted, members }) =>
          adopted?.manager === 'pacemaker' && members.every(({ hostId }) => hasReported(app, hostId)),
      );
  assert.ok(await until(() => found() !== undefined, 60_000, 200), JSON.stringify(app.snapshot().hosts));
  return found()?.id ?? '';
}

/**
 * A command that ends when Pacemaker has nothing left to do. `crm_resource --wait` of Pacemaker 2.1.5 returns while the last
 * action still runs (seen with a start of five seconds). The status section has such an action with op-status -1.
 */
export const PACEMAKER_AT_REST = `(for look in $(seq 60); do
  crm_resource --wait --timeout 120s || exit
  cibadmin --query | grep -q 'op-status="-1"' || exit 0
  sleep 0.5
done; echo 'an action of Pacemaker does not end' >&2; exit 1)`;
