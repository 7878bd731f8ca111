/**
 * A Proxmox VE cluster and a host with corosync-qnetd. Corosync and sshd are real, and init scripts
 * take the place of systemd. pve-programs.ts chooses pmxcfs and pvecm. There are no guests and no HA.
 */
import { writeFileSync } from 'node:fs';
import { quote } from '../../../../agent/shell-word.ts';
import { knownHostsLine } from '../../../../electron/lab/keys.ts';
import { nodeNamespace, switchNamespace } from '../../../../electron/lab/namespace/network.ts';
import { must } from '../../../../electron/lab/run.ts';
import { CorosyncHosts } from '../../corosync-hosts.ts';
import { until, whyNoCorosyncLab } from '../../lab-nodes.ts';
import { installProxmox } from './pve-installation.ts';
import { whyNoStandIn, type PvePrograms } from './pve-programs.ts';

export const NODES = ['pve1', 'pve2', 'pve3'] as const;
export const CLUSTER_NAME = 'virt';
export const SHARED_CONF = '/etc/pve/corosync.conf';
export const LOCAL_CONF = '/etc/corosync/corosync.conf';
const QNETD = 'qnetd';
const START_MS = 90_000;

export const whyNoProxmoxCluster = whyNoCorosyncLab || whyNoStandIn;

/** The file has the keys and the layout that `pvecm create` and `pvecm add` of 9.1.6 write. */
function formatConf(hosts: CorosyncHosts, nodes: readonly string[]): string {
  const formatNode = (name: string, index: number): string =>
    `  node {\n    name: ${name}\n    nodeid: ${index + 1}\n    quorum_votes: 1\n    ring0_addr: ${hosts.address(name)}\n  }\n`;
  return `logging {
  debug: off
  to_syslog: yes
}

nodelist {
${nodes.map(formatNode).join('')}}

quorum {
  provider: corosync_votequorum
}

totem {
  cluster_name: ${CLUSTER_NAME}
  config_version: ${nodes.length}
  interface {
    linknumber: 0
  }
  ip_version: ipv4-6
  link_mode: passive
  secauth: on
  token_coefficient: 125
  version: 2
}

`;
}

interface ResetOptions {
  readonly conf: string;
  readonly hasQDevice: boolean;
  /** Applies to Corosync and the QDevice client. pve-cluster always starts, because root's SSH keys are in /etc/pve. */
  readonly isEnabledAtBoot: boolean;
}

export class ProxmoxCluster {
  readonly hosts: CorosyncHosts;
  /** The members at the start. */
  readonly nodes: readonly string[];

  private constructor(hosts: CorosyncHosts, nodes: readonly string[]) {
    this.hosts = hosts;
    this.nodes = nodes;
  }

  /** Resolves when /etc/pve is writable on every host. The cluster uses link 0 only, and no QDevice. */
  static async create(programs: PvePrograms): Promise<ProxmoxCluster> {
    const hosts = await CorosyncHosts.make([...NODES, QNETD]);
    const cluster = new ProxmoxCluster(hosts, NODES);
    try {
      await Promise.all(NODES.map((name) => installProxmox(hosts, name, programs)));
      await cluster.#addSecondNetwork(NODES);
      await hosts.run(QNETD, 'mkdir -p /run/corosync-qnetd && corosync-qnetd -s off </dev/null');
      await (programs.pvecm === null ? cluster.#formFromFile() : cluster.#formWithPvecm());
      await cluster.waitUntilWritable();
      return cluster;
    } catch (error) {
      await cluster.remove();
      throw error;
    }
  }

  /** corosync-qnetd runs there without TLS. */
  get qnetdAddress(): string {
    return this.hosts.address(QNETD);
  }

  /** The node's address on eth1. The QDevice host is not on that network, and `hosts.cut` does not affect it. */
  secondAddress(name: string): string {
    return this.hosts.address(name).replace(/^.*\./, '192.168.231.');
  }

  runOnAll(script: string): Promise<string[]> {
    return Promise.all(this.nodes.map((name) => this.hosts.run(name, script)));
  }

  /** Cuts the power and boots the node. */
  async reboot(name: string): Promise<void> {
    await this.hosts.cutPower([name]);
    await this.hosts.boot([name]);
  }

  /** Replaces /etc/pve/corosync.conf, as the administration guide describes. */
  async writeSharedConf(name: string, text: string): Promise<void> {
    await this.hosts.run(
      name,
      `printf %s ${quote(text)} > ${SHARED_CONF}.test && mv ${SHARED_CONF}.test ${SHARED_CONF}`,
    );
  }

  /** `names`: all members that are online. */
  async waitUntilWritable(names = this.nodes): Promise<void> {
    const probe = `[ "$(grep -c '"online": 1' /etc/pve/.members)" = ${names.length} ] &&
      timeout 10 sh -c 'echo > "$0" && rm "$0"' "/etc/pve/probe-$(uname -n)"`;
    for (const name of names)
      await until(
        `a writable /etc/pve on ${name}`,
        START_MS,
        async () => (await this.hosts.on(name, probe)).code === 0,
      ).catch(async (error: unknown) => {
        throw new Error(`${name} logged:\n${await this.hosts.run(name, 'tail -n 40 /var/log/syslog')}`, {
          cause: error,
        });
      });
  }

  /** Restarts the cluster with this file, from any state: first from the local files, which need no quorum. */
  async reset({ conf, hasQDevice, isEnabledAtBoot }: ResetOptions): Promise<void> {
    const installLocally = `printf %s ${quote(conf)} > ${LOCAL_CONF}`;
    await this.runOnAll(`service pve-cluster start && service corosync-qdevice stop && service corosync stop`);
    await this.#enableAtBoot(isEnabledAtBoot ? ['corosync', ...(hasQDevice ? ['corosync-qdevice'] : [])] : []);
    await this.runOnAll(`: > /var/log/syslog; ${installLocally} && service corosync start`);
    if (hasQDevice) await this.runOnAll('service corosync-qdevice start');
    await this.waitUntilWritable();
    await this.hosts.run('pve1', `rm -f ${SHARED_CONF}.*`);
    await this.writeSharedConf('pve1', conf);
    // A node that was behind has installed the previous file if a comment in it names a higher version.
    await this.runOnAll(installLocally);
  }

  remove(): Promise<void> {
    return this.hosts.remove();
  }

  async #enableAtBoot(services: readonly string[]): Promise<void> {
    const links = services.map((service) => `ln -s ../init.d/${service} /etc/rc2.d/S03${service}`);
    await this.runOnAll(['rm -f /etc/rc2.d/S??corosync*', ...links].join(' && '));
  }

  /** A node's network namespace outlives its reboots, and so does this NIC. */
  async #addSecondNetwork(names: readonly string[]): Promise<void> {
    const { id } = this.hosts.paths;
    const commands = names.flatMap((name) => [
      `link add name ${name}-eth1 type veth peer name eth1 netns ${nodeNamespace(id, name)}`,
      `link set ${name}-eth1 master second up`,
    ]);
    const input = ['link add name second up type bridge', ...commands, ''].join('\n');
    await must('ip', ['-n', switchNamespace(id), '-batch', '-'], { input });
    for (const name of names)
      await this.hosts.run(name, `ip address add ${this.secondAddress(name)}/24 dev eth1 && ip link set eth1 up`);
  }

  async #formFromFile(): Promise<void> {
    await this.hosts.startCorosync(this.nodes, formatConf(this.hosts, this.nodes));
    await this.runOnAll('service pve-cluster start');
    await this.waitUntilWritable();
    // From now on root cannot log in while pve-cluster is stopped.
    for (const name of this.nodes) await this.hosts.run(name, 'pvecm updatecerts');
  }

  async #formWithPvecm(): Promise<void> {
    const [first = '', ...others] = this.nodes;
    const address = this.hosts.address(first);
    await this.runOnAll('service pve-cluster start');
    await this.hosts.run(first, `pvecm updatecerts && pvecm create ${CLUSTER_NAME} --link0 ${address}`);
    const hostKey = knownHostsLine([address], 22, await this.hosts.run(first, 'cat /etc/ssh/ssh_host_ed25519_key.pub'));
    for (const name of others) {
      const key = quote(await this.hosts.run(name, 'cat /root/.ssh/id_rsa.pub'));
      const authorize = `printf %s ${key} >> /etc/pve/priv/authorized_keys`;
      await until(`quorum on ${first}`, START_MS, async () => (await this.hosts.on(first, authorize)).code === 0);
      writeFileSync(this.hosts.path(name, 'root/.ssh/known_hosts'), hostKey);
      await this.hosts.run(name, `timeout 120 pvecm add ${address} --link0 ${this.hosts.address(name)} --use_ssh 1`);
    }
  }
}
