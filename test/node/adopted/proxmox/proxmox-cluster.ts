/**
 * A Proxmox VE cluster of three nodes, and a fourth host with corosync-qnetd. Corosync and sshd are real, and init scripts take the
 * place of systemd. pve-programs.ts chooses pmxcfs and pvecm. There are no guests and no HA.
 */
import { chmodSync, copyFileSync, symlinkSync } from 'node:fs';
import { quote } from '../../../../agent/shell-word.ts';
import { nodeNamespace, switchNamespace } from '../../../../electron/lab/namespace/network.ts';
import { must } from '../../../../electron/lab/run.ts';
import { CorosyncHosts } from '../../corosync-hosts.ts';
import { until, whyNoCorosyncLab } from '../../lab-nodes.ts';
import { installPmxcfs, installPvecm, installScript, whyNoStandIn, type PvePrograms } from './pve-programs.ts';

export const NODES = ['pve1', 'pve2', 'pve3'] as const;
export const CLUSTER_NAME = 'virt';
export const SHARED_CONF = '/etc/pve/corosync.conf';
export const LOCAL_CONF = '/etc/corosync/corosync.conf';
const QNETD = 'qnetd';
const START_MS = 90_000;

export const whyNoProxmoxCluster = whyNoCorosyncLab || whyNoStandIn;

const SCRIPTS = {
  '/usr/local/bin/pveversion': '#!/bin/sh\necho pve-manager/9.1.6/stand-in\n',
  '/usr/local/bin/pvesh': `#!/bin/sh
pidof pmxcfs >/dev/null || { echo 'ipcc_send_rec[1] failed: Connection refused' >&2; exit 111; }
echo '[]'
`,
  // Corosync, pmxcfs and the rollback timer log only to syslog.
  '/etc/init.d/syslog': `#!/bin/sh
setsid perl -MIO::Socket::UNIX -e '$| = 1; $log = IO::Socket::UNIX->new(Type => SOCK_DGRAM, Local => "/dev/log") or die;
  print s/^<\\d+>|\\s+$//gr, "\\n" while defined $log->recv($_, 4096)' </dev/null >>/var/log/syslog 2>&1 &
`,
  // The systemd unit counts as started when Corosync answers. The init script alone returns earlier, and the QDevice client then fails.
  '/etc/default/corosync': `wait_for_corosync() {
  for _ in $(seq 100); do pidof corosync >/dev/null && ! corosync-cmapctl -g totem.version >/dev/null 2>&1 || break; sleep 0.1; done
}
case $1 in start | restart) trap wait_for_corosync EXIT ;; esac
`,
  // systemd creates this directory for the unit.
  '/etc/default/corosync-qdevice': 'mkdir -p /run/corosync-qdevice\n',
};

/** pvecm calls systemctl with a fixed PATH, so this script is mounted over the real one while the cluster is created. */
const SYSTEMCTL = `#!/bin/sh
for unit in pve-cluster corosync; do
  case " $* " in *" $unit "*) service "$unit" "$1" </dev/null >/dev/null 2>&1 || exit 1 ;; esac
done
`;

/** The setup by the Proxmox VE installer that pvecm relies on. */
const PREPARE_FOR_PVECM = `set -e
mkdir -p /var/log/pve/tasks /etc/cron.d
ssh-keygen -q -t rsa -b 2048 -N '' -f /etc/ssh/ssh_host_rsa_key
ssh-keygen -q -t rsa -b 2048 -N '' -f /root/.ssh/id_rsa
mount --bind /root/systemctl /usr/bin/systemctl
service pve-cluster start`;

/** The file has the keys and the layout that `pvecm create` and `pvecm add` of 9.1.6 write. */
function formatConf(hosts: CorosyncHosts): string {
  const formatNode = (name: string, index: number): string =>
    `  node {\n    name: ${name}\n    nodeid: ${index + 1}\n    quorum_votes: 1\n    ring0_addr: ${hosts.address(name)}\n  }\n`;
  return `logging {
  debug: off
  to_syslog: yes
}

nodelist {
${NODES.map(formatNode).join('')}}

quorum {
  provider: corosync_votequorum
}

totem {
  cluster_name: ${CLUSTER_NAME}
  config_version: 3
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

  private constructor(hosts: CorosyncHosts) {
    this.hosts = hosts;
  }

  /** Resolves when /etc/pve is writable on every node. The cluster uses link 0 only, and no QDevice. */
  static async create(programs: PvePrograms): Promise<ProxmoxCluster> {
    const cluster = new ProxmoxCluster(await CorosyncHosts.make([...NODES, QNETD]));
    try {
      await cluster.#install(programs);
      await cluster.#addSecondNetwork();
      await cluster.hosts.run(QNETD, 'mkdir -p /run/corosync-qnetd && corosync-qnetd -s off </dev/null');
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

  /** The node's address on eth1. Only the nodes are on that network, and `hosts.cut` does not affect it. */
  secondAddress(name: string): string {
    return this.hosts.address(name).replace(/^.*\./, '192.168.231.');
  }

  runOnAll(script: string): Promise<string[]> {
    return Promise.all(NODES.map((name) => this.hosts.run(name, script)));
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

  async waitUntilWritable(): Promise<void> {
    const probe = `[ "$(grep -c '"online": 1' /etc/pve/.members)" = ${NODES.length} ] &&
      timeout 10 sh -c 'echo > "$0" && rm "$0"' "/etc/pve/probe-$(uname -n)"`;
    for (const name of NODES)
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

  async #install({ pmxcfs, pvecm }: PvePrograms): Promise<void> {
    for (const name of NODES) {
      const home = this.hosts.path(name, '');
      installPmxcfs(home, pmxcfs);
      if (pvecm !== null) installPvecm(home, pvecm);
      for (const [path, text] of Object.entries(SCRIPTS)) installScript(home, path, text);
      copyFileSync('/etc/init.d/corosync-qdevice', this.hosts.path(name, 'etc/init.d/corosync-qdevice'));
      chmodSync(this.hosts.path(name, 'etc/init.d/corosync-qdevice'), 0o755);
      symlinkSync('../init.d/syslog', this.hosts.path(name, 'etc/rc2.d/S00syslog'));
      // S01 is left to the rollback timer, whose systemd unit also comes before pve-cluster.
      symlinkSync('../init.d/pve-cluster', this.hosts.path(name, 'etc/rc2.d/S02pve-cluster'));
    }
    await this.#enableAtBoot(['corosync']);
    await this.runOnAll('/etc/init.d/syslog start');
  }

  async #enableAtBoot(services: readonly string[]): Promise<void> {
    const links = services.map((service) => `ln -s ../init.d/${service} /etc/rc2.d/S03${service}`);
    await this.runOnAll(['rm -f /etc/rc2.d/S??corosync*', ...links].join(' && '));
  }

  /** A node's network namespace outlives its reboots, and so does this NIC. */
  async #addSecondNetwork(): Promise<void> {
    const { id } = this.hosts.paths;
    const commands = NODES.flatMap((name) => [
      `link add name ${name}-eth1 type veth peer name eth1 netns ${nodeNamespace(id, name)}`,
      `link set ${name}-eth1 master second up`,
    ]);
    const input = ['link add name second up type bridge', ...commands, ''].join('\n');
    await must('ip', ['-n', switchNamespace(id), '-batch', '-'], { input });
    for (const name of NODES)
      await this.hosts.run(name, `ip address add ${this.secondAddress(name)}/24 dev eth1 && ip link set eth1 up`);
  }

  async #formFromFile(): Promise<void> {
    await this.hosts.startCorosync(NODES, formatConf(this.hosts));
    await this.runOnAll('service pve-cluster start');
    await this.waitUntilWritable();
    // As after pvecm: root cannot log in while pve-cluster is stopped.
    await this.hosts.run(
      'pve1',
      'mkdir /etc/pve/priv && cat /root/.ssh/authorized_keys > /etc/pve/priv/authorized_keys',
    );
    await this.runOnAll('ln -sf /etc/pve/priv/authorized_keys /root/.ssh/authorized_keys');
  }

  async #formWithPvecm(): Promise<void> {
    const [first, ...others] = NODES;
    for (const name of NODES) installScript(this.hosts.path(name, ''), '/root/systemctl', SYSTEMCTL);
    await this.runOnAll(PREPARE_FOR_PVECM);
    await this.hosts.run(
      first,
      `pvecm updatecerts && pvecm create ${CLUSTER_NAME} --link0 ${this.hosts.address(first)}`,
    );
    for (const name of others) {
      const key = quote(await this.hosts.run(name, 'cat /root/.ssh/id_rsa.pub'));
      const authorize = `printf %s ${key} >> /etc/pve/priv/authorized_keys`;
      await until(`quorum on ${first}`, START_MS, async () => (await this.hosts.on(first, authorize)).code === 0);
      await this.hosts.run(
        name,
        `timeout 120 pvecm add ${this.hosts.address(first)} --link0 ${this.hosts.address(name)} --use_ssh 1`,
      );
    }
    await this.runOnAll('umount /usr/bin/systemctl');
  }
}
