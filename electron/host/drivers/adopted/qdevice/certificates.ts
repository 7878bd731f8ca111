/** Steps that give the nodes their QDevice certificates. All nodes share one key, which passes through the app only encrypted. */
import { listNames } from '../../../../../agent/core/conf/named-node.ts';
import { NODE_CERTIFICATES, TRANSFER } from '../../../../../agent/core/repair/qdevice-transfer.ts';
import { quote } from '../../../../../agent/core/shell-word.ts';
import type { QDeviceAnswer } from '../../../../../agent/os/qdevice-answer.ts';
import type { HostStep } from '../membership/procedure.ts';
import type { TrialHost } from '../trial/trial-host.ts';
import { runQDeviceShell } from './shell.ts';

const COPY_MS = 60_000;

/** `readAnswer` is called when the step runs. */
export const importStep = (host: TrialHost, readAnswer: () => QDeviceAnswer): HostStep => ({
  id: 'qdevice-import',
  title: 'Import and verify the certificates',
  where: host.name,
  command: 'corosync-qdevice-net-certutil -i -c qnetd-cacert.crt && corosync-qdevice-net-certutil -m -c cluster.p12',
  async run() {
    const answer = readAnswer();
    if (answer.kind !== 'certificate') throw new Error('The answer of the server has no certificate.');
    await runQDeviceShell(host, `import_certificates ${quote(answer.authority)}`, answer.certificate);
  },
});

/** Does nothing if `from` has no certificates, as with `tls: off`. */
export const copyCertificatesStep = (from: TrialHost, to: TrialHost): HostStep => ({
  id: `qdevice-copy-${to.name}`,
  title: `Copy the QDevice certificates from ${from.name}, encrypted for ${to.name}`,
  where: to.name,
  command: `ssh ${quote(from.name)} tar -C / -c ${NODE_CERTIFICATES.slice(1)} | tar -C / -xp`,
  async run({ log }) {
    if ((await from.shell(`[ ! -d ${NODE_CERTIFICATES} ] || echo yes`, COPY_MS)) === '')
      return log(`${from.name} has no certificates.`);
    const recipient = await to.shell(TRANSFER.offer, COPY_MS);
    const archive = await from.shell(TRANSFER.encrypt, COPY_MS, `${recipient}\n`);
    await to.shell(`${TRANSFER.decrypt}\nrm -rf ${NODE_CERTIFICATES} && ${TRANSFER.unpack}`, COPY_MS, `${archive}\n`);
  },
});

const scriptOnAll = (nodes: readonly TrialHost[], id: string, title: string, script: string): HostStep => ({
  id,
  title,
  where: listNames(nodes),
  command: null,
  run: () => Promise.all(nodes.map((node) => runQDeviceShell(node, script))),
});

/** pvecm deletes the certificates with the QDevice. With this copy the server need not sign again. */
// shellcheck allow undefined keep_certificates: runQDeviceShell() adds node-scripts/qdevice.sh.
export const keepCertificatesStep = (nodes: readonly TrialHost[], address: string): HostStep =>
  scriptOnAll(nodes, 'qdevice-keep', 'Keep a copy of the QDevice certificates', `keep_certificates ${quote(address)}`);

export const restoreCertificatesStep = (host: TrialHost): HostStep =>
  scriptOnAll([host], 'qdevice-restore', 'Restore the QDevice certificates', 'restore_certificates');

export const forgetRequestStep = (nodes: readonly TrialHost[]): HostStep =>
  scriptOnAll(nodes, 'qdevice-forget', 'Delete the working copies of the key', 'forget_qdevice_key');

/** Finds a node that has kept certificates of this server. */
export async function findKeeper(nodes: readonly TrialHost[], address: string): Promise<TrialHost | undefined> {
  const servers = await Promise.all(nodes.map((node) => runQDeviceShell(node, 'print_kept_server')));
  return nodes[servers.indexOf(address)];
}
