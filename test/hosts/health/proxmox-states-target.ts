/** Proxmox VE with HA and guests, as a target of the broken states. */
import { CONF, formatConf, GUESTS } from '../../broken-states/cluster.ts';
import { waitFor, writeFile } from '../../broken-states/fault.ts';
import { SPARE_KEYS } from '../../broken-states/proxmox-faults.ts';
import { killUnits, PREPARE_NODE, RESTORE_FILES, saveFiles } from '../../broken-states/restore.ts';
import type { Target } from '../../broken-states/target.ts';
import { PveCluster } from '../proxmox/pve-cluster.ts';

const HA_UNITS = 'pve-ha-lrm pve-ha-crm watchdog-mux';
const UNITS = `${HA_UNITS} pve-cluster corosync`;
/** The second pattern matches the files of the stand-in for pmxcfs. */
const DATABASE = '/var/lib/pve-cluster $(ls -d /var/lib/pmxcfs-* 2> /dev/null)';
const DATABASE_ARCHIVE = '/root/intact-database.tar';
const VERSIONS = `echo $(dpkg-query -W -f '\${Package} \${Version}, ' pve-cluster pve-ha-manager corosync) Debian $(cat /etc/debian_version)`;

const ADD_SPARE_KEYS = `set -e
cat /root/.ssh/authorized_keys > ${SPARE_KEYS}
echo 'AuthorizedKeysFile ${SPARE_KEYS} .ssh/authorized_keys' > /etc/ssh/sshd_config.d/spare-keys.conf
systemctl reload ssh`;

/** watchdog-mux keeps writing to the deleted file, and no node is reset. A reset would take minutes, and end the state. */
const DISCONNECT_WATCHDOG = `${waitFor('rm /var/lib/watchdog-device', 20)} 2> /dev/null`;

/** The reset that is left out would also delete this directory. While it exists, watchdog-mux refuses to start again. */
const FORGET_EXPIRED_WATCHDOG = `mkdir -p /etc/systemd/system/watchdog-mux.service.d
printf '[Service]\\nExecStopPost=-/bin/rmdir /run/watchdog-mux.active\\n' > /etc/systemd/system/watchdog-mux.service.d/no-reset.conf
systemctl daemon-reload`;

/** Until its end, pmxcfs may install the damaged corosync.conf again. */
const RESET = `${killUnits(UNITS)}
umount --lazy /etc/pve 2> /dev/null
systemctl kill ${GUESTS.map(({ vmid }) => `${vmid}.scope`).join(' ')} 2> /dev/null
rm -rf ${DATABASE} /run/watchdog-mux.active /run/pve-ha-*.pid /dev/shm/qb-*
tar -xPf ${DATABASE_ARCHIVE}
${RESTORE_FILES}`;

/** pmxcfs retries only every few seconds if Corosync does not run at its start. */
const START_COROSYNC = `systemctl start corosync
${waitFor('corosync-quorumtool -s | grep -q "^Nodes: *3"', 30)}`;

/** The device file appears when watchdog-mux listens. A CRM that cannot connect dies with the manager lock, which lasts two minutes. */
const START_HA = `systemctl start watchdog-mux
${DISCONNECT_WATCHDOG}
systemctl start ${HA_UNITS}`;

const startGuests = (node: string): string =>
  GUESTS.filter((guest) => guest.node === node)
    .map(({ vmid }) => `PVE_CALLER=ha qm start ${vmid}`)
    .join('\n');

/** The saved database has a status of HA but no locks, so that HA resumes at once after each reset. */
async function saveIntactCluster(cluster: PveCluster): Promise<void> {
  const { nodes } = cluster;
  const [first] = nodes;
  const runOnAll = (script: string) => Promise.all(nodes.map((host) => host.runOnConsole(script)));
  await runOnAll(`${ADD_SPARE_KEYS}\n${FORGET_EXPIRED_WATCHDOG}\n${PREPARE_NODE}`);
  await cluster.addGuests(
    GUESTS.flatMap((guest) => nodes.filter(({ name }) => name === guest.node).map((node) => ({ ...guest, node }))),
  );
  await runOnAll(`${DISCONNECT_WATCHDOG}\n${killUnits(HA_UNITS)}`);
  // Without restarts and relocations, a guest that fails to start is in the error state after one round.
  await first.runOnConsole(String.raw`set -e
rmdir /etc/pve/priv/lock/ha_*
resources=$(sed 's/^vm: .*/&\n\tmax_relocate 0\n\tmax_restart 0/' /etc/pve/ha/resources.cfg)
echo "$resources" > /etc/pve/ha/resources.cfg
${writeFile('/etc/pve/corosync.conf.new', formatConf('proxmox'))}
mv /etc/pve/corosync.conf.new /etc/pve/corosync.conf`);
  await runOnAll(waitFor(`grep -q token_coefficient ${CONF}`, 30));
  await runOnAll(`set -e
systemctl stop pve-cluster
tar --format=posix -cPf ${DATABASE_ARCHIVE} ${DATABASE}
${saveFiles(SPARE_KEYS)}`);
}

export async function openProxmoxTarget(): Promise<Target> {
  const cluster = await PveCluster.up();
  const { isReal, lab, nodes } = cluster;
  const attemptOnAll = (script: string) => Promise.all(nodes.map((host) => host.attemptOnConsole(script)));
  try {
    await saveIntactCluster(cluster);
    return {
      type: 'proxmox',
      origin: `${isReal ? 'the real programs' : 'stand-ins'}: ${(await nodes[0].runOnConsole(VERSIONS)).trim()}`,
      lab,
      nodes,
      prepare: () => Promise.resolve(),
      async resume({ faults }) {
        if (faults.some(({ recovery }) => recovery === 'restart-corosync')) await attemptOnAll(killUnits('corosync'));
        await attemptOnAll('systemctl reset-failed; timeout 30 systemctl start corosync pve-cluster');
        return true;
      },
      async reset() {
        await attemptOnAll(RESET);
        await attemptOnAll(START_COROSYNC);
        await attemptOnAll('systemctl start pve-cluster');
        await cluster.waitUntilWritable();
        const start = (node: string): string => `${startGuests(node)}\n${START_HA}`;
        await Promise.all(nodes.map((host) => host.attemptOnConsole(start(host.name))));
      },
      async reboot() {
        await Promise.all(nodes.map((host) => host.cutPower()));
        await Promise.all(nodes.map((host) => host.start()));
        // HA would wait two minutes for the locks from before the power cut.
        await nodes[0].attemptOnConsole(waitFor('rmdir /etc/pve/priv/lock/ha_*', 30));
        await attemptOnAll(DISCONNECT_WATCHDOG);
      },
      close: () => cluster.down(),
    };
  } catch (error) {
    await cluster.down();
    throw error;
  }
}
