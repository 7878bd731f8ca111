/** Keeps the file with which a machine was started in its definition, which travels with it in a migration. */
import { domainName, STARTED_FILE, startedFileXml } from './domain-xml.ts';
import { virsh } from './virsh.ts';

/** Null when the machine does not run, or an older agent has started it. */
export async function startedFile(vmid: number): Promise<string | null> {
  const xml = await virsh('metadata', domainName(vmid), STARTED_FILE, '--live').catch(() => '');
  const [, base64] = />([A-Za-z0-9+/=]+)</.exec(xml) ?? [];
  return base64 === undefined ? null : Buffer.from(base64, 'base64').toString('utf8');
}

/** After a change that has reached the running machine. */
export const noteStartedFile = (vmid: number, text: string): Promise<string> =>
  virsh('metadata', domainName(vmid), STARTED_FILE, '--live', '--key', 'ringmaster', '--set', startedFileXml(text, ''));
