/** Makes this node known to the SSH of the others: the last step of creating and of joining a cluster. */
import { modelOf } from '../../core/conf/read-model.ts';
import { messageOf } from '../../core/result.ts';
import type { Node } from '../node.ts';
import type { PlannedStep, Say } from '../../core/procedure.ts';
import { isLoopback } from '../../core/conf/valid-names.ts';
import { publishNodeKeys } from './node-keys.ts';

export const trustSteps = ({ ssh }: Pick<Node, 'ssh'>): PlannedStep[] =>
  ssh === null ? [] : [{ id: 'trust', title: 'Set up SSH access between the nodes', command: 'pvecm updatecerts' }];

/** The cluster works without it, so a failure is only reported. */
export async function introduce(node: Node, say: Say): Promise<void> {
  try {
    await enterKeys(node);
    say("this node's keys are in /etc/pve/priv");
  } catch (error) {
    const words = `the other nodes cannot log in to ${node.hostname} yet: ${messageOf(error)}. To retry, run "pvecm updatecerts"`;
    node.log('warning', words);
    say(words);
  }
}

/** Resolves to false when the keys were there. Rejects without quorum. */
export async function enterKeys(node: Node): Promise<boolean> {
  const { hostname, files, network, ssh, tree } = node;
  if (ssh === null) throw new Error('this node has no local SSH configuration');
  const self = modelOf(files.readConf() ?? '').nodelist.find(({ name }) => name === hostname);
  const links = (self?.addresses ?? []).map(({ address }) => address);
  // The cluster network may be a separate one: people use the address of the host name.
  const named = (await network.resolve(hostname)).filter((address) => !isLoopback(address));
  const place = { name: hostname, addresses: [...new Set([...links, ...named])] };
  const changed = await publishNodeKeys(tree, place, await ssh.ownKeys());
  // pmxcfs does it too, a moment later: whoever waits for this command may log in at once.
  await ssh.copyKeys();
  return changed;
}
