/** Three hosts with our agent on Corosync, created by `pvecm create` and `pvecm add`, as a target of the apply matrix. */
import assert from 'node:assert/strict';
import type { StartingPoint, Target } from '../apply-matrix/target.ts';
import { installAgentOn, presentAgent } from './app-on-host.ts';
import { HostLab } from './lab/host-lab.ts';
import { DISABLE, type Host } from './lab/host.ts';
import { mapNodes, setEnabled, toTargetNode, unitFacts, unitLogs } from './matrix-hosts.ts';

export const COROSYNC_PACKAGES = ['corosync', 'corosync-qdevice', 'corosync-qnetd'];
const STACK = 'ringmaster-pmxcfs corosync-qdevice corosync';
const HOME = '/var/lib/ringmaster';
const SHARED_CONF = '/etc/pve/corosync.conf';
const BROKEN_FILE = '/etc/corosync/uidgid.d/monitor';

/** Debian's packages start an example cluster of one node. */
const STOP_EXAMPLE = `${DISABLE} --now corosync corosync-qdevice; rm /etc/corosync/corosync.conf`;

/** Every reset returns to the database of the new cluster, which has no open change and no history. */
const installStart = ({ conf, hasQDevice, isEnabledAtBoot }: StartingPoint): string => `set -e
systemctl stop ${STACK}
systemctl reset-failed
[ -d /root/first-database ] || cp -a ${HOME}/tree /root/first-database
rm -rf ${HOME}/tree ${HOME}/last-good-conf.json ${HOME}/apply.json ${BROKEN_FILE}
cp -a /root/first-database ${HOME}/tree
cat > /etc/corosync/corosync.conf <<'END'\n${conf.trimEnd()}\nEND
${setEnabled('corosync', isEnabledAtBoot)}
${setEnabled('corosync-qdevice', isEnabledAtBoot && hasQDevice)}`;

const RESET_SPARE = `set -e
systemctl stop ${STACK}
systemctl reset-failed
${setEnabled('corosync corosync-qdevice', false)}
rm -rf ${HOME}/tree ${HOME}/*.json /etc/corosync/corosync.conf* /etc/corosync/authkey
systemctl start ringmaster-pmxcfs`;

const WRITE_SHARED_CONF = `timeout 90 sh -c 'until corosync-quorumtool -s | grep -q "^Nodes: *3" &&
  cp /root/start.conf ${SHARED_CONF}.new && mv ${SHARED_CONF}.new ${SHARED_CONF}; do sleep 0.5; done'`;

/** The first database has a QDevice. If the agent loads that file first, Corosync keeps expecting its votes after the next reload. */
const LOWER_EXPECTED_VOTES = `timeout 90 sh -c 'until ! corosync-cmapctl quorum.device.net. | grep -q .; do sleep 0.5; done'
corosync-quorumtool -s | grep -q '^Expected votes: *3 *$' || corosync-quorumtool -e 3`;

/** `hasCorosync`: the hosts have `COROSYNC_PACKAGES`. */
export async function installOnHosts(lab: HostLab, hosts: readonly Host[], hasCorosync: boolean): Promise<void> {
  if (hasCorosync) await Promise.all(hosts.map((host) => host.run(`${STOP_EXAMPLE}; ${DISABLE} --now corosync-qnetd`)));
  await installAgentOn(lab, hosts);
}

/** Resolves to corosync.conf as it was before the QDevice was set up. Its certificates stay in the database. */
async function createCluster(lab: HostLab, nodes: readonly [Host, Host, Host], qnetd: Host): Promise<string> {
  const [first, ...others] = nodes;
  const members = lab.hosts.filter((host) => host !== qnetd);
  await Promise.all([installOnHosts(lab, members, true), qnetd.run(STOP_EXAMPLE)]);
  await first.run(`pvecm create lab --engine corosync --link0 ${first.address}`);
  for (const host of others) {
    await lab.allowLogin(host, first);
    await host.run(`pvecm add ${first.address} --link0 ${host.address}`);
  }
  const conf = await first.run(`cat ${SHARED_CONF}`);
  await lab.allowLogin(first, qnetd);
  await first.run(`pvecm qdevice setup ${qnetd.address} --force`);
  // After a reset, the nodes would take the file of this record for one that they have missed, and install it.
  await first.run('rm /etc/pve/ringmaster/rollout.json');
  return conf;
}

/** `lab`: four hosts with `COROSYNC_PACKAGES`, or five with a spare one. */
export async function createAgentTarget(lab: HostLab): Promise<Target> {
  const [hp1, hp2, hp3, qnetd, spare] = lab.hosts;
  assert.ok(hp1 && hp2 && hp3 && qnetd);
  const nodes = [hp1, hp2, hp3] as const;
  return {
    conf: await createCluster(lab, nodes, qnetd),
    nodes: mapNodes(nodes, (host) => toTargetNode(lab, host)),
    ...(spare !== undefined && {
      spare: {
        node: toTargetNode(lab, spare),
        async reset() {
          await spare.start();
          await spare.run(RESET_SPARE);
        },
      },
    }),
    knownHostsFile: lab.knownHostsFile,
    bundleDirectory: await presentAgent(),
    qnetd: { host: qnetd.address, tls: 'on' },
    sharedConf: SHARED_CONF,
    factsScript: unitFacts(STACK),
    readyFacts: ['ringmaster-pmxcfs runs=yes', 'corosync runs=yes'],
    startScript: 'systemctl start corosync',
    logsScript: unitLogs(STACK),
    // The agent refuses a typo in /etc/pve, and replaces a local copy that has one within seconds.
    breakFileScript: `mkdir -p /etc/corosync/uidgid.d; printf 'uidgid {\\n  gid: \\n}\\n' > ${BROKEN_FILE}`,
    async reset(start) {
      await Promise.all(nodes.map((host) => host.run(installStart(start))));
      await hp1.run('cp /etc/corosync/corosync.conf /root/start.conf');
      await Promise.all(nodes.map((host) => host.run('systemctl start corosync ringmaster-pmxcfs')));
      await hp1.run(WRITE_SHARED_CONF);
      if (!start.hasQDevice) await hp1.run(LOWER_EXPECTED_VOTES);
    },
    close: () => lab.down(),
  };
}

export async function openAgentTarget(hasSpare = false): Promise<Target> {
  const lab = await HostLab.up(hasSpare ? 5 : 4, COROSYNC_PACKAGES);
  try {
    return await createAgentTarget(lab);
  } catch (error) {
    await lab.down();
    throw error;
  }
}
