/** Calls the QEMU guest agent in a running machine. */
import { domainName } from './domain-xml.ts';
import { virsh } from './virsh.ts';

/** Asks for the guest's time, which changes nothing. */
export const agentAnswers = (vmid: number): Promise<boolean> =>
  virsh('domtime', domainName(vmid)).then(
    () => true,
    () => false,
  );

/** When it rejects, the file systems may be frozen all the same: the agent goes on after virsh has given up. */
export const freezeFileSystems = (vmid: number): Promise<string> => virsh('domfsfreeze', domainName(vmid));

export const thawFileSystems = (vmid: number): Promise<string> => virsh('domfsthaw', domainName(vmid));
