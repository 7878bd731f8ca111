/**
 * The cluster "web" of hp1, hp2 and hp3, as the real `pcs cluster setup` has created it (pcs-setup.ts), without our agent.
 *
 *     const cluster = await PcsCluster.up();
 *     const app = await appOn(cluster.lab, settings);
 *     await cluster.down();
 *
 * It has working fencing, the resource group `service` (`address`, `app`) and the promotable clone `db`. It runs on link 0 with
 * default timeouts; the hosts have two more networks (lab/host.ts). As pcs leaves it, it is not enabled at boot. hp4 runs
 * corosync-qnetd, which the cluster does not use at first. `up({ hasSpare: true })` adds hp5, a host to join. It has the packages and
 * the fence agent, but is not in the fence device's `pcmk_host_list`.
 *
 * `up({ size: 2 })` leaves hp3 off, and gives hp1 and hp2 `two_node` and a fencing delay that favors hp1. With `hasQDevice`, the cluster
 * uses hp4 from its first start, without TLS.
 */
import assert from 'node:assert/strict';
import { appendFileSync, readdirSync, readlinkSync, symlinkSync, unlinkSync } from 'node:fs';
import { join } from 'node:path';
import { setValue } from '../../agent/core/conf/index.ts';
import { suggestAlgorithm, withQDevice } from '../../agent/core/conf/qdevice-edits.ts';
import { until } from '../../agent/os/wait.ts';
import { stopUnit } from '../broken-states/fault.ts';
import { debianOfRun, type Debian } from './lab/base-root.ts';
import { HostLab } from './lab/host-lab.ts';
import { DISABLE, type Host } from './lab/host.ts';
import { setEnabled } from './matrix-hosts.ts';
import { FIRST_CIB, FIRST_KEYS, PASSWORD, provideClusterFiles } from './pcs-setup.ts';
import { PowerSwitch } from './power-switch.ts';
import { LOG_ALL_STOPPED } from './resource-log.ts';
import type { PcsShape } from './shape.ts';

export const PACKAGES = [
  'pcs',
  'pacemaker',
  'pacemaker-cli-utils',
  'pacemaker-resource-agents',
  'corosync',
  'corosync-qdevice',
  'corosync-qnetd',
];
const EXAMPLE_CONF = '/root/example-corosync.conf';
const STACK = 'pacemaker corosync-qdevice corosync';

/** A clean stop of Pacemaker waits for a DC and for quorum, which a broken cluster may never have. */
const KILL_STACK = `
systemctl stop --no-block ${STACK}
systemctl kill --signal=KILL ${STACK} 2>/dev/null
systemctl stop ${STACK}
systemctl reset-failed
rm -rf /dev/shm/qb-* /run/Dummy-*.state /run/Stateful-*.state /var/lib/pacemaker/cib/*
${LOG_ALL_STOPPED}`;

/** Debian's packages start an example cluster of one node, which is in the way of pcs. */
export const PREPARE = `${KILL_STACK}
${DISABLE} ${STACK}
mv /etc/corosync/corosync.conf ${EXAMPLE_CONF}`;

/** pcsd reads its files for each request, so it can keep running. */
const FORGET_CLUSTER = `rm -rf /etc/corosync/authkey /etc/pacemaker/authkey /etc/corosync/qdevice/net/nssdb /var/lib/ringmaster-backups
rm -f /var/lib/pcsd/known-hosts* /var/lib/pcsd/pcs_users.conf /var/lib/pcsd/pcs_settings.conf*`;

const RESET_SPARE = `${KILL_STACK}
${FORGET_CLUSTER}
set -e
usermod -p '!' hacluster
cp ${EXAMPLE_CONF} /etc/corosync/corosync.conf
systemctl disable --quiet corosync-qdevice
systemctl enable --quiet --now corosync pacemaker`;

/** On a busy machine the start at boot can miss systemd's timeout of 90 s, and the unit does not restart by itself. */
const START_PCSD = `echo hacluster:${PASSWORD} | chpasswd
systemctl start pcsd || systemctl start pcsd || { journalctl -n 30 -u pcsd -u pcsd-ruby; exit 1; }
timeout 60 bash -c 'until (: > /dev/tcp/127.0.0.1/2224) 2> /dev/null; do sleep 0.5; done'`;

/** pcsd takes much processor time. Without its tokens and the UUID, the app does not expect it to run. */
export const REMOVE_PCSD = `${stopUnit('pcsd pcsd-ruby')}
${setEnabled('pcsd pcsd-ruby', false)}
rm /var/lib/pcsd/known-hosts
sed -i /cluster_uuid/d /etc/corosync/corosync.conf`;

/** Each of pcsd's ten workers takes a second of processor time at every start. With a single one, some requests hang for a minute. */
export const FEWER_WORKERS = 'PCSD_WORKER_COUNT=3\n';

/** pcsd and Debian's example cluster would take most of the time that a host has for its first boot. They stay enabled. */
async function bootWithoutServices(host: Host): Promise<void> {
  const wanted = host.path('/etc/systemd/system/multi-user.target.wants');
  const links = readdirSync(wanted)
    .filter((name) => /^(pcsd|pacemaker|corosync\.)/.test(name))
    .map((name) => ({ path: join(wanted, name), target: readlinkSync(join(wanted, name)) }));
  for (const { path } of links) unlinkSync(path);
  await host.start();
  for (const { path, target } of links) symlinkSync(target, path);
}

/** Prints lines of `name=value`: the state of each node, and the roles of each resource wherever it runs. */
export const PACEMAKER_FACTS = String.raw`
xml=$(timeout 5 crm_mon -1 --inactive --output-as=xml 2> /dev/null)
echo "maintenance mode=$(echo "$xml" | sed -n 's/.*<cluster_options.* maintenance-mode="\([a-z]*\)".*/\1/p')"
echo "online nodes=$(echo "$xml" | grep ' online="true" standby="false".* maintenance="false" pending="false" unclean="false"' |
  sed 's/.*<node name="\([^"]*\)".*/\1/' | sort | xargs)"
for id in power address app db; do
  echo "resource $id=$(echo "$xml" | grep "<resource id=\"$id\".* managed=\"true\".* failed=\"false\"" |
    sed 's/.* role="\([A-Za-z]*\)".*/\1/' | sort | xargs)"
done`;

/** The lines of `PACEMAKER_FACTS` in a healthy cluster of these nodes. */
export const listReadyFacts = (nodes: readonly Host[]): string[] => [
  'maintenance mode=false',
  `online nodes=${nodes.map(({ name }) => name).join(' ')}`,
  'resource power=Started',
  'resource address=Started',
  'resource app=Started',
  `resource db=Promoted${' Unpromoted'.repeat(nodes.length - 1)}`,
];

function addQDevice(conf: string, { address }: Host): string {
  const facts = { dialect: 'corosync3', hasTree: false, running: null } as const;
  const added = withQDevice(conf, { host: address, algorithm: suggestAlgorithm(conf, facts) }, facts);
  assert.ok(added.ok);
  return setValue(added.value, 'quorum.device.net', 'tls', 'off');
}

interface PcsOptions {
  readonly hasSpare?: boolean;
  /** Changes corosync.conf before Corosync first starts. */
  readonly editConf?: (text: string) => string;
  readonly debian?: Debian;
}

export type PcsNodes = readonly [Host, Host, ...Host[]];

export class PcsCluster<Nodes extends PcsNodes = readonly [Host, Host, Host]> {
  readonly lab: HostLab;
  readonly nodes: Nodes;
  readonly qnetd: Host;
  readonly power: PowerSwitch;
  readonly #spare: Host | undefined;

  private constructor(lab: HostLab, nodes: Nodes, qnetd: Host, power: PowerSwitch) {
    this.lab = lab;
    this.nodes = nodes;
    this.qnetd = qnetd;
    this.power = power;
    this.#spare = lab.hosts[4];
  }

  get spare(): Host {
    assert.ok(this.#spare, 'the cluster was started without a spare host');
    return this.#spare;
  }

  /** Creates the cluster, and waits until all resources run. Without a shape, it has three nodes. */
  static up(options?: PcsOptions): Promise<PcsCluster>;
  static up(options: PcsOptions & PcsShape): Promise<PcsCluster<PcsNodes>>;
  static async up({
    size = 3,
    hasQDevice = false,
    hasSpare = false,
    editConf = (text: string) => text,
    debian = debianOfRun(),
  }: PcsOptions & Partial<PcsShape> = {}): Promise<PcsCluster<PcsNodes>> {
    const lab = await HostLab.install(
      Array.from({ length: hasSpare ? 5 : 4 }, () => debian),
      PACKAGES,
    );
    try {
      for (const host of lab.hosts) appendFileSync(host.path('/etc/default/pcsd'), FEWER_WORKERS);
      const [hp1, hp2, hp3, hp4, ...spares] = lab.hosts;
      assert.ok(hp1 && hp2 && hp3 && hp4);
      const nodes: PcsNodes = size === 2 ? [hp1, hp2] : [hp1, hp2, hp3];
      await Promise.all([...[...nodes, hp4].map(bootWithoutServices), ...spares.map((host) => host.start())]);
      const cluster = new PcsCluster(lab, nodes, hp4, await PowerSwitch.install([...nodes, ...spares]));
      await Promise.all([
        ...nodes.map((host) => host.run(`${DISABLE} --now corosync-qnetd\n${PREPARE}\n${START_PCSD}`)),
        hp4.run(`systemctl stop pcsd pcsd-ruby\n${PREPARE}`),
        ...spares.map((host) =>
          host.run(`${DISABLE} --now corosync-qnetd\ncp /etc/corosync/corosync.conf ${EXAMPLE_CONF}`),
        ),
      ]);
      const conf = await provideClusterFiles(nodes);
      await cluster.restart(editConf(hasQDevice ? addQDevice(conf, hp4) : conf));
      await cluster.waitForResources();
      return cluster;
    } catch (error) {
      await lab.down();
      throw error;
    }
  }

  /** Makes the spare a host on which the packages were just installed: it runs Debian's example cluster, and hacluster has no password. */
  async resetSpare(): Promise<void> {
    // The nodes would fence it if it has joined. `restart` enables the switch again.
    this.power.isEnabled = false;
    await this.power.waitForBoots();
    await this.spare.start();
    await this.spare.run(RESET_SPARE);
  }

  /**
   * Kills the cluster in any state, and starts its nodes with this corosync.conf, and their first CIB, keys and pcsd tokens. Does not
   * wait for the resources. After a join, call `resetSpare` first.
   */
  async restart(conf: string): Promise<void> {
    // The last node to be killed would fence the others.
    this.power.isEnabled = false;
    await this.power.waitForBoots();
    await Promise.all(this.nodes.map((host) => host.start()));
    const install = `${KILL_STACK}
${FORGET_CLUSTER}
tar -xf ${FIRST_KEYS} -C /
install -o hacluster -g haclient -m 600 ${FIRST_CIB} /var/lib/pacemaker/cib/cib.xml
cat > /etc/corosync/corosync.conf <<'END'\n${conf.trimEnd()}\nEND`;
    await Promise.all(this.nodes.map((host) => host.run(install)));
    // With a short dc-deadtime, Pacemaker would fence a node that has not joined yet.
    const start = `set -e
systemctl start corosync ${/^\s*device \{/m.test(conf) ? 'corosync-qdevice' : ''}
timeout 90 sh -c 'until corosync-quorumtool -s | grep -q "^Nodes: *${this.nodes.length}"; do sleep 0.3; done'`;
    await Promise.all(this.nodes.map((host) => host.run(start)));
    await Promise.all(this.nodes.map((host) => host.run('systemctl start pacemaker')));
    this.power.isEnabled = true;
  }

  async waitForResources(): Promise<void> {
    let facts = '';
    const areRunning = async (): Promise<boolean> => {
      facts = (await this.nodes[0].attempt(PACEMAKER_FACTS)).stdout;
      return listReadyFacts(this.nodes).every((line) => facts.split('\n').includes(line));
    };
    assert.ok(await until(areRunning, 120_000, 500), `the resources did not start:\n${facts}`);
  }

  async down(): Promise<void> {
    await this.power.close();
    await this.lab.down();
  }
}
