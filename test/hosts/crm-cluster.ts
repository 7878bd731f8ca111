/**
 * The cluster "sap" of hp1 and hp2, created by the real `crm cluster init` and `crm cluster join`, without our agent.
 *
 *     const cluster = await CrmCluster.up();
 *     const app = await appOn(cluster.lab, settings);
 *     await cluster.down();
 *
 * It has two links, the fence device `power` and the resource `app`. hp3 is a spare host with the same packages.
 *
 * The hosts run Debian 13 (crmsh 5.0) or testing (crmsh 5.1), and do not use csync2. The crmsh 4.4 of Debian 12 creates a knet cluster, but adds a
 * joining node to corosync.conf only with udpu. Both of Debian's builds write csync2's files to /etc and read them from /etc/csync2.
 */
import assert from 'node:assert/strict';
import { debianOfRun } from './lab/base-root.ts';
import { HostLab } from './lab/host-lab.ts';
import type { Host } from './lab/host.ts';
import { PACEMAKER_AT_REST } from './pacemaker-hosts.ts';
import { PREPARE } from './pcs-cluster.ts';
import { PowerSwitch } from './power-switch.ts';

/**
 * `crm cluster remove` edits the file of the csync2 package even where csync2 is not in use. In Debian testing, the SSH server no
 * longer brings the client.
 */
const PACKAGES = [
  'crmsh',
  'cpio',
  'csync2',
  'openssh-client',
  'pacemaker',
  'pacemaker-cli-utils',
  'pacemaker-resource-agents',
  'corosync',
  'corosync-qdevice',
];

/**
 * crmsh asks the metadata service of a cloud only after dmidecode has named its vendor. The hosts have no dmidecode, and no route
 * out of the lab's networks, also after a reboot.
 */
const ISOLATE = `set -e
if command -v dmidecode; then echo 'dmidecode is installed'; exit 1; fi
sed -i '/^Gateway=/d' /etc/systemd/network/10-host0.network
ip route delete default
if ip route | grep -E '^(default|169\\.254\\.)'; then echo 'a route leads out of the lab'; exit 1; fi`;

/** crmsh 5.0 takes a listening csync2 for a configured one, and sends bash arrays to /bin/sh. On SUSE that is bash. */
const ADAPT_DEBIAN = 'systemctl disable --quiet --now csync2.socket && ln -sf bash /bin/sh';

/** The directory belongs to root until Pacemaker has started once, and crmsh creates a key for hacluster in it. */
const GIVE_HOME = 'chown hacluster:haclient /var/lib/pacemaker';

const LINKS = '-i host0 -i net10';

/** The command of the crmsh manual. */
export const CRM_JOIN = `crm cluster join -y -c hp1 ${LINKS}`;

const INIT = `set -e
crm cluster init -y -n sap --skip-csync2-sync ${LINKS}
crm configure load update - <<'END'
primitive power stonith:fence_lab params pcmk_host_list="hp1 hp2"
primitive app ocf:pacemaker:Dummy op monitor interval=10s meta resource-stickiness=100
property stonith-enabled=true
END`;

export class CrmCluster {
  readonly lab: HostLab;
  readonly power: PowerSwitch;

  private constructor(lab: HostLab, power: PowerSwitch) {
    this.lab = lab;
    this.power = power;
  }

  /** Resolves when the resources run. */
  static async up(): Promise<CrmCluster> {
    const debian = debianOfRun() === 'testing' ? 'testing' : 13;
    const lab = await HostLab.up([debian, debian, debian], PACKAGES);
    try {
      const [hp1, hp2, hp3] = lab.hosts;
      assert.ok(hp1 && hp2 && hp3);
      const power = await PowerSwitch.install([hp1, hp2, hp3]);
      await Promise.all(lab.hosts.map((host) => host.run(`${ISOLATE}\n${ADAPT_DEBIAN}`)));
      // A spare host keeps the example cluster that Debian's packages start.
      await Promise.all([hp1, hp2].map((host) => host.run(`${PREPARE}\n${GIVE_HOME}`)));
      await hp1.run(INIT);
      await allowCrmLogin(hp2, hp1);
      // crmsh 5.0 writes two_node after its last reload.
      await hp2.run(`${CRM_JOIN} && crm corosync reload`);
      await hp1.run(PACEMAKER_AT_REST);
      return new CrmCluster(lab, power);
    } catch (error) {
      await lab.down();
      throw error;
    }
  }

  async down(): Promise<void> {
    await this.power.close();
    await this.lab.down();
  }
}

/** Does what crmsh does with ssh-copy-id when an administrator types the root password: each host gets the other's key. */
async function allowCrmLogin(joining: Host, member: Host): Promise<void> {
  const key = await joining.run('ssh-keygen -q -t ed25519 -N "" -f ~/.ssh/id_ed25519; cat ~/.ssh/id_ed25519.pub');
  const memberKey = await member.run(`echo '${key.trim()}' >> ~/.ssh/authorized_keys; cat ~/.ssh/id_*.pub`);
  await joining.run(`printf '%s\\n' '${key.trim()}' '${memberKey.trim()}' >> ~/.ssh/authorized_keys`);
}
