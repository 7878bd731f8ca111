/** Checks whether a live migration can reach this node through the sockets that SSH forwards. */
import { forbiddingSetting, forwardingScript, noForwardingWords } from '../../core/tool-output/ssh-forwarding.ts';
import { runProgram } from '../../os/run-program.ts';

/** `source`: the node that would send the machine. Null also when sshd does not tell: the migration then finds out. */
export async function whyNoForwarding(node: string, source: string): Promise<string | null> {
  // A node logs in from its address in the ring or in the migration network, which its name need not mean.
  const [client = source] = process.env['SSH_CONNECTION']?.split(' ') ?? [];
  const setting = forbiddingSetting(await runProgram('sh', ['-c', forwardingScript(client)]).catch(() => ''));
  return setting === null ? null : noForwardingWords(node, setting);
}
