/** The remedy for a failed SSH login between two nodes, from the error of ssh and the state of the target's sshd. Pure. */
import { listed } from '../../conf/named-node.ts';
import type { Facts } from '../cluster/facts.ts';
import { isProxmoxCluster } from '../cluster/hosts.ts';
import { listProxmoxNodes, type LiveNode } from '../cluster/live-nodes.ts';
import type { FixStep, Remedy } from '../finding.ts';
import { valueOf } from '../observation/observation.ts';
import { listUnmaskSteps } from './pmxcfs-fixes.ts';
import { formatRootMatch } from './ssh.ts';

/** The name of the systemd unit on Debian. */
const SSH_UNIT = 'ssh';
const ROOT_LOGIN = ['PermitRootLogin prohibit-password', 'PubkeyAuthentication yes', 'AllowUsers root'];

/** "pvecm updatecerts" publishes the host key and the root key of its node, and links root's authorized_keys into /etc/pve again. */
const publishKeys = (node: string): FixStep => ({ node, title: 'Publish its SSH keys', command: 'pvecm updatecerts' });

function allowRoot(facts: Facts, node: string, bans: readonly string[]): Remedy {
  const command = formatRootMatch(facts, null, '00-cluster-root.conf', ROOT_LOGIN);
  return {
    text: `sshd on ${node} refuses root: "sshd -T" shows ${listed(bans)}. Allow root's key from the addresses of the nodes. A node that joins later needs its addresses in that file too.`,
    confirmation: `The security policy of ${node} allows root to log in with a key from the other nodes.`,
    steps: [{ node, title: 'Allow root from the other nodes', command }],
  };
}

const describeFirewall = (target: string, sources: readonly string[]): string =>
  `Check the firewalls on ${listed([target, ...sources])} ("nft list ruleset" and "iptables -S"), and the network between them.`;

/** `port`: the one that ssh has tried. */
function adviseOnRefusal(node: LiveNode, port: number, sources: readonly string[]): Remedy {
  const { name, observation } = node;
  const ports = valueOf(observation.sshServer)?.ports ?? [];
  if (valueOf(observation.units)?.[SSH_UNIT]?.state !== 'active') {
    const start = { node: name, title: 'Start sshd, now and at boot', command: `systemctl enable --now ${SSH_UNIT}` };
    return {
      text: `Start sshd on ${name}. If it fails, "sshd -t" shows the error in its configuration.`,
      steps: [...listUnmaskSteps(node, [SSH_UNIT]), start],
    };
  }
  if (ports.length > 0 && !ports.includes(port))
    return {
      text: `sshd on ${name} listens on port ${listed(ports.map(String))}, and the other nodes use port ${port}. Add "Port ${port}" to its configuration, and then restart it there.`,
      commands: [`systemctl restart ${SSH_UNIT}`],
    };
  return {
    text: `sshd is running on ${name}, so a firewall rejects the connection, or ListenAddress in sshd_config excludes that address. ${describeFirewall(name, sources)}`,
  };
}

/** `said`: the errors of ssh on the `sources`. */
export function adviseOnLogin(facts: Facts, target: string, sources: readonly string[], said: string): Remedy {
  const node = listProxmoxNodes(facts).find(({ name }) => name === target);
  if (/Host key verification failed/.test(said))
    return {
      text: `The SSH host key of ${target} differs from the one that the cluster knows. If nobody has replaced it, another machine may be using the address.`,
      steps: [publishKeys(target)],
      confirmation: `The SSH host keys of ${target} were replaced on purpose.`,
    };
  if (/Permission denied \(/.test(said)) {
    const bans = valueOf(node?.observation.sshServer)?.bans ?? [];
    if (bans.length > 0) return allowRoot(facts, target, bans);
    return {
      text: `${target} does not accept the root key. If publishing the keys does not help, the log of sshd on ${target} has the reason.`,
      command: 'journalctl -b -t sshd -t sshd-session -n 20',
      steps: [target, ...sources].map(publishKeys),
    };
  }
  const port = /port (\d+): Connection refused/.exec(said)?.[1];
  if (port !== undefined && node !== undefined) return adviseOnRefusal(node, Number(port), sources);
  if (port !== undefined) {
    const start = isProxmoxCluster(facts) ? ' with "systemctl status ssh"' : '';
    return { text: `Check${start} that sshd is running on ${target}. ${describeFirewall(target, sources)}` };
  }
  if (/connect to host/.test(said))
    return { text: `The connection does not reach sshd on ${target}. ${describeFirewall(target, sources)}` };
  return {
    text: `The app does not know the cause. Read the error of ssh, and check /root/.ssh/config on ${listed(sources)} and the log of sshd on ${target}.`,
  };
}

/** The `targets` accept other nodes. */
export function adviseOnSource(source: string, targets: readonly string[], said: string): Remedy {
  if (/Permission denied \(/.test(said))
    return {
      text: `The other nodes do not accept the root key of ${source}. If publishing it does not help, check the files in /root/.ssh there.`,
      steps: [publishKeys(source)],
    };
  if (/connect to host/.test(said))
    return {
      text: `The targets accept other nodes, so check /root/.ssh/config on ${source}. ${describeFirewall(source, targets)}`,
    };
  return { text: `The app does not know the cause. Read the error of ssh, and check /root/.ssh/config on ${source}.` };
}
