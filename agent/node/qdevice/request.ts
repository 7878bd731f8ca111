/** This node's request to a QDevice server, and the credentials that the server's answer gives. */
import type { EngineKind } from '../../core/conf/engines.ts';
import { readAnswer } from '../../os/qdevice-answer.ts';
import { formatRequestScript, QDEVICE_KEY_SHELL } from '../../os/qdevice-host.ts';
import { runProgram } from '../../os/run-program.ts';
import type { QDeviceCredentials } from './credentials.ts';

const call = (command: string, input = ''): Promise<string> =>
  runProgram('sh', ['-c', `${QDEVICE_KEY_SHELL}\n${command}`], { input });

export const requestCertificate = (clusterName: string): Promise<string> =>
  runProgram('sh', ['-c', formatRequestScript('corosync', clusterName)]);

/** Rejects unless `text` answers the request of this node. */
export async function takeAnswer(engine: EngineKind, clusterName: string, text: string): Promise<QDeviceCredentials> {
  const read = readAnswer(text, { engine, clusterName }, [await call('print_qdevice_public_key')]);
  if (!read.ok) throw new Error(read.error);
  const answer = read.value;
  if (answer.kind === 'key') return { kind: 'key', key: await call('decrypt_qdevice_secret', answer.encrypted) };
  const cluster = await call('bundle_qdevice_key && base64 -w 0 "$qdevice_state/cluster.p12"', answer.certificate);
  return { kind: 'certificate', authority: Buffer.from(answer.authority).toString('base64'), cluster };
}

export const forgetRequest = (): Promise<string> => call('forget_qdevice_key');
