/** Three hosts with our agent, created by `pvecm create` and `pvecm add`, and a spare host, as a target of the broken states. */
import assert from 'node:assert/strict';
import { archiveNode, removeClone, unitsOf } from '../../broken-states/agent/cluster-faults.ts';
import { LEDGER, writeFileSoon } from '../../broken-states/agent/ledger.ts';
import { DISK_MB, HOME, PMXCFS, TREE } from '../../broken-states/agent/store-faults.ts';
import type { AgentTarget } from '../../broken-states/agent/target.ts';
import { CLUSTER_NAMES, CONF, formatConf, LINKS, NODES, SHARED_CONF } from '../../broken-states/cluster.ts';
import type { AgentType, NodeName } from '../../broken-states/cluster.ts';
import { waitFor, writeFile } from '../../broken-states/fault.ts';
import { killUnits, PREPARE_NODE, restoreNode, saveFiles } from '../../broken-states/restore.ts';
import { COROSYNC_PACKAGES, installOnHosts } from '../agent-target.ts';
import { presentAgent } from '../app-on-host.ts';
import { HostLab } from '../lab/host-lab.ts';
import type { Host } from '../lab/host.ts';
import { setEnabled } from '../matrix-hosts.ts';

const NODE_ARCHIVE = '/root/intact-node.tar';
const VERSIONS = `echo agent $(basename $(readlink -f ${HOME}/current)), $(corosync -v 2> /dev/null | head -1) Debian $(cat /etc/debian_version)`;
const NETWORK_FILES = '/etc/systemd/network';

/** The agent and the repair read the logs, which must not tell of the previous state. */
const resetNode = (type: AgentType, node: NodeName): string => `${killUnits(unitsOf(type))}
find ${HOME} -mindepth 1 -maxdepth 1 ! -name agents ! -name runtimes ! -name current -exec rm -rf {} +
rm -rf ${HOME}-backups /etc/corosync/* /var/lib/corosync/* /run/ringmaster/* /var/log/ringmaster/* /dev/shm/qb-*
journalctl --quiet --rotate --vacuum-time=1us
tar -xPf ${NODE_ARCHIVE}
renumbered=$(grep -l '[.]5./24' ${NETWORK_FILES}/20-*)
[ -z "$renumbered" ] || { ${LINKS.map(({ nic }) => `ip -4 address flush dev ${nic};`).join(' ')} }
${restoreNode(node)}
[ -z "$renumbered" ] || networkctl reload
ip neighbour flush all
${setEnabled(unitsOf(type), true)}`;

async function createCluster(type: AgentType, lab: HostLab, nodes: readonly [Host, Host, Host]): Promise<void> {
  const [first, ...others] = nodes;
  const runOnAll = (script: string) => Promise.all(nodes.map((host) => host.runOnConsole(script)));
  const linksOf = (host: Host): string =>
    LINKS.map(({ network }, link) => `--link${link} ${network}.${host.number}`).join(' ');
  // The bundled engine gets the two rings of older releases, as in the file of formatConf.
  const options = `--engine ${type.replace('agent-', '')} --rrp_mode passive ${linksOf(first)}`;
  await first.run(`pvecm create ${CLUSTER_NAMES[type]} ${options}`);
  for (const host of others) {
    await lab.allowLogin(host, first);
    await host.run(`pvecm add ${first.address} ${linksOf(host)}`);
  }
  for (const host of nodes) await host.runOnConsole(writeFileSoon(`first-${host.name}`));
  await first.runOnConsole(`cp ${LEDGER} ${LEDGER}.first
${writeFile(`${SHARED_CONF}.new`, formatConf(type))} && mv ${SHARED_CONF}.new ${SHARED_CONF}`);
  await runOnAll(waitFor(`grep -q token_coefficient ${CONF} && grep -q '"version": 10, "nodes' /etc/pve/.members`, 60));
  await runOnAll(waitFor(`[ ! -e ${HOME}/apply.json ] && grep -q token_coefficient ${HOME}/last-good-conf.json`, 90));
  // A node without backups makes one at its start, which then has the first files.
  await runOnAll(`set -e
systemctl stop ${unitsOf(type)}
rm -rf ${TREE}/backup
${archiveNode(NODE_ARCHIVE)}
${saveFiles(NETWORK_FILES)}`);
}

/** The spare host gets the units of a node, and runs none of them. */
async function prepareSpare(type: AgentType, node: Host, spare: Host): Promise<void> {
  const archive = '/var/log/shared/units.tar';
  await node.runOnConsole(`tar -cPf ${archive} /etc/systemd/system ${HOME}/engine`);
  await spare.runOnConsole(`set -e
systemctl stop ${PMXCFS}
tar -xPf ${archive}
systemctl daemon-reload
systemctl stop ${unitsOf(type)}
rm -rf ${TREE}`);
}

export async function openAgentStatesTarget(type: AgentType): Promise<AgentTarget> {
  const hasCorosync = type === 'agent-corosync';
  const lab = await HostLab.install(NODES.length + 1, hasCorosync ? COROSYNC_PACKAGES : []);
  try {
    const [hp1, hp2, hp3, spare] = lab.hosts;
    assert.ok(hp1 && hp2 && hp3 && spare);
    const nodes = [hp1, hp2, hp3] as const;
    for (const host of lab.hosts) await host.addDisk(HOME, DISK_MB);
    await Promise.all(lab.hosts.map((host) => host.start()));
    await Promise.all(lab.hosts.map((host) => host.runOnConsole(PREPARE_NODE)));
    await installOnHosts(lab, lab.hosts, hasCorosync);
    await createCluster(type, lab, nodes);
    await prepareSpare(type, hp1, spare);
    return {
      type,
      origin: (await hp1.runOnConsole(VERSIONS)).trim(),
      lab,
      nodes,
      bundleDirectory: await presentAgent(),
      async reset() {
        await Promise.all(nodes.filter(({ isOn }) => !isOn).map((host) => host.start()));
        await spare.attemptOnConsole(removeClone(type));
        await Promise.all(NODES.flatMap((name, index) => nodes[index]?.runOnConsole(resetNode(type, name)) ?? []));
        await hp1.runOnConsole(`cp ${LEDGER}.first ${LEDGER}`);
        const start = `systemctl start ${unitsOf(type)}\n${waitFor(`ls ${TREE}/backup/*.db`, 30)}`;
        await Promise.all(nodes.map((host) => host.runOnConsole(start)));
      },
      async reboot() {
        await Promise.all(nodes.map((host) => host.cutPower()));
        for (const host of nodes) host.powerOn();
      },
      close: () => lab.down(),
    };
  } catch (error) {
    await lab.down();
    throw error;
  }
}
