/**
 * Shell scripts for the host that becomes the QDevice of a cluster. They run there as root through SSH, report on standard error, and
 * print their result on standard output. For Corosync the QDevice is Debian's corosync-qnetd, for the bundled engine our agent.
 */
import { readScript } from './read-script.ts';
import type { EngineKind } from '../core/conf/engines.ts';
import { quote, withValues } from '../core/shell-word.ts';

export interface HostStep {
  readonly title: string;
  /** The same by hand, for the runbook; null where there is nothing to type. */
  readonly command: string | null;
  readonly script: string;
}

/** `greet` prints what the cluster answers; `accept` reads that answer, and prints what the nodes need. */
export interface QDeviceRecipe {
  readonly greet: HostStep;
  readonly accept: HostStep;
}

export const qdeviceRecipe = (engine: EngineKind, host: string, clusterName: string): QDeviceRecipe =>
  engine === 'corosync' ? qnetdRecipe(host, clusterName) : agentRecipe(host, clusterName);

const DATABASE = '/etc/corosync/qnetd/nssdb';

/** The certificate tools print much that tells nothing, unless they fail. */
const BEGIN = `set -eu; export LC_ALL=C.UTF-8 PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin
quietly() { said=$("$@" 2>&1) || { printf '%s\\n' "$said" >&2; exit 1; }; }`;

const START_QNETD_SCRIPT = readScript('start-qnetd.sh', import.meta.url);

const qnetdRecipe = (host: string, clusterName: string): QDeviceRecipe => ({
  greet: {
    title: `Install and start corosync-qnetd on ${host}`,
    command: `ssh root@${quote(host)} 'apt-get install corosync-qnetd && corosync-qnetd-certutil -i && systemctl enable --now corosync-qnetd'`,
    script: withValues(`${BEGIN}\n${START_QNETD_SCRIPT}`, { database: DATABASE }),
  },
  accept: {
    title: 'Get a certificate for the cluster',
    command: `corosync-qdevice-net-certutil -r -n ${quote(clusterName)} && ssh root@${quote(host)} corosync-qnetd-certutil -s -c qdevice-net-node.crq -n ${quote(clusterName)}`,
    script: `${BEGIN}
request=$(mktemp)
trap 'rm -f "$request"' EXIT
base64 -d > "$request"
quietly corosync-qnetd-certutil -s -c "$request" -n ${quote(clusterName)}
base64 -w 0 ${DATABASE}/cluster-${quote(clusterName)}.crt`,
  },
});

const HOME = '"${RINGMASTER_ROOT:-}/var/lib/ringmaster"';

const agentRecipe = (host: string, clusterName: string): QDeviceRecipe => ({
  greet: {
    title: `Install the QDevice on ${host}`,
    command: null,
    script: `test -x ${HOME}/current/ringmaster-agent || { echo 'The agent is not installed there.' >&2; exit 3; }`,
  },
  accept: {
    title: `Register the cluster ${clusterName} with the QDevice, using a dedicated key`,
    command: `ssh root@${quote(host)} /var/lib/ringmaster/current/ringmaster-agent witness accept`,
    script: `exec ${HOME}/current/ringmaster-agent witness accept`,
  },
});

/** The QDevice of the bundled engine does not vote for this cluster any more. */
export const forgetScript = (clusterName: string): string =>
  `exec ${HOME}/current/ringmaster-agent witness forget ${quote(clusterName)}`;

/** Prints the processor, and "agent" where the agent is installed. */
export const FIND_AGENT = `uname -m; test -x ${HOME}/current/ringmaster-agent && echo agent; exit 0`;

/** Reads the packed folders of a version and its runtime, and installs the QDevice without a tree. */
export const unpackAgent = (version: string): string =>
  `set -eu; mkdir -p ${HOME}; tar -xzf - -C ${HOME}; exec ${HOME}/agents/${quote(version)}/ringmaster-agent install --witness >&2`;
