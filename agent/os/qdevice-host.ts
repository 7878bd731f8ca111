/**
 * Shell scripts for the host that becomes the QDevice of a cluster. They run there as root, report on standard error, and print their
 * result on standard output. For Corosync the QDevice is corosync-qnetd, for the bundled engine our agent.
 */
import { readScript } from './read-script.ts';
import type { EngineKind } from '../core/conf/engines.ts';
import { quote, quoteAll } from '../core/shell-word.ts';

export interface HostStep {
  readonly title: string;
  /** The same by hand, for the runbook; null where there is nothing to type. */
  readonly command: string | null;
  readonly script: string;
}

/** The steps on a server with SSH. `accept` reads the cluster's request, and prints what the nodes need. */
export type QDeviceRecipe = Readonly<Record<'prepare' | 'accept', HostStep>>;

export const qdeviceRecipe = (engine: EngineKind, host: string, clusterName: string): QDeviceRecipe =>
  engine === 'corosync' ? qnetdRecipe(host, clusterName) : agentRecipe(host, clusterName);

export const QDEVICE_KEY_SHELL = readScript('qdevice-key.sh', import.meta.url);

/** Runs on a node, and prints the request for the server: a certificate request, or for the bundled engine a public key. */
export const formatRequestScript = (engine: EngineKind, clusterName: string): string =>
  `${QDEVICE_KEY_SHELL}\ncreate_qdevice_key && ${
    engine === 'corosync'
      ? `print_qdevice_request ${quote(`/CN=${clusterName.replace(/[\\/+]/g, '\\$&')}`)}`
      : 'print_qdevice_public_key'
  }`;

const DATABASE = '/etc/corosync/qnetd/nssdb';

/** corosync-qnetd-certutil fails if there is a CA. A new one needs a restart, and Debian runs the daemon as coroqnetd. */
const CREATE_CA = `if corosync-qnetd-certutil -i; then chgrp -R coroqnetd ${DATABASE}; systemctl restart corosync-qnetd; fi >/dev/null 2>&1`;

/** Prints the cluster's certificate and the CA, for qdevice-answer.ts. `print` prints the request. */
// shellcheck allow SC2064: Single quotes would have to be escaped in the line that the administrator reads.
const formatSigning = (clusterName: string, print: string): string =>
  [
    `${CREATE_CA}; request=$(mktemp)`,
    'trap "rm -f $request" EXIT',
    `${print} | base64 -d > "$request"`,
    `corosync-qnetd-certutil -s -c "$request" -n ${quote(clusterName)}`,
    'echo -----BEGIN CERTIFICATE-----',
    `base64 ${quote(`${DATABASE}/cluster-${clusterName}.crt`)}`,
    'echo -----END CERTIFICATE-----',
    `certutil -L -d ${DATABASE} -n "QNet CA" -a`,
  ].join(' && ');

/** One line that the administrator runs on a server without SSH. It also works behind `sudo` and `docker exec NAME`. */
export const formatServerCommand = (engine: EngineKind, clusterName: string, request: string): string =>
  quoteAll(
    engine === 'corosync'
      ? ['sh', '-c', formatSigning(clusterName, `echo ${quote(request)}`)]
      : ['/var/lib/ringmaster/current/ringmaster-agent', 'witness', 'enroll', clusterName, request],
  );

const BEGIN = 'export LC_ALL=C.UTF-8 PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin';

/** Reads the request from standard input. */
export const formatSigningScript = (clusterName: string): string => `${BEGIN}\n${formatSigning(clusterName, 'cat')}`;

const START_QNETD_SCRIPT = readScript('start-qnetd.sh', import.meta.url);

const qnetdRecipe = (host: string, clusterName: string): QDeviceRecipe => ({
  prepare: {
    title: `Install and start corosync-qnetd on ${host}`,
    command: `ssh root@${quote(host)} 'apt-get install corosync-qnetd && corosync-qnetd-certutil -i && systemctl enable --now corosync-qnetd'`,
    script: `set -eu; ${BEGIN}\ncreate_ca() (set +e; ${CREATE_CA}; exit 0)\n${START_QNETD_SCRIPT}`,
  },
  accept: {
    title: 'Get a certificate for the cluster',
    command: `ssh root@${quote(host)} corosync-qnetd-certutil -s -c qdevice-net-node.crq -n ${quote(clusterName)}`,
    script: formatSigningScript(clusterName),
  },
});

const HOME = '"${RINGMASTER_ROOT:-}/var/lib/ringmaster"';

const agentRecipe = (host: string, clusterName: string): QDeviceRecipe => ({
  prepare: {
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
