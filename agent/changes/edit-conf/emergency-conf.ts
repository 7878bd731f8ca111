/**
 * Changes corosync.conf without quorum (pvecm manual, "Write Configuration When Not Quorate"): replaces the node's own
 * copy and restarts its engine. Once there is quorum, the tree gets the same file.
 */
import { messageOf } from '../../result.ts';
import { allowanceOf } from '../../engine/allowance.ts';
import { ConfChanged, readTreeConf, replaceTreeConf, versionOf } from '../../node/conf-write.ts';
import { answerLines } from '../dependents/answer-words.ts';
import { askInEmergency } from '../dependents/ask.ts';
import { changesOfEdit } from '../dependents/change.ts';
import { refuseErrors } from '../join/add-node.ts';
import { authorOf, type Node } from '../../node/node.ts';
import { Procedure, type Say, type Watcher } from '../../procedure.ts';
import { fileChange } from '../../rollout/file-change.ts';
import { whyNotNamed } from '../../conf/valid-names.ts';
import { engineStatus, waitFor, whyNotWritable } from '../../node/wait-for.ts';

/** A ring of Corosync with nine nodes forms in 8 s (measured). */
const RING_MS = 30_000;

interface LocalConf {
  readonly text: string;
  readonly author: string;
}

/** Replaces the local file and restarts the engine. Resolves to the digest of the file on disk. */
export const installLocalConf = (
  node: Node,
  request: LocalConf,
  watcher: Watcher,
): Promise<{ readonly digest: string }> =>
  node.tasks.record(
    {
      kind: 'emergency-conf',
      title: `Replace ${node.paths.conf} on ${node.hostname} without quorum`,
      by: request.author,
    },
    watcher,
    (watched) => replaceLocalConf(node, request, watched),
  );

async function replaceLocalConf(
  node: Node,
  request: LocalConf,
  watcher: Watcher,
): Promise<{ readonly digest: string }> {
  const { conf } = node.paths;
  const procedure = new Procedure(
    [
      { id: 'look', title: 'Check whether an emergency change is needed', command: 'pvecm status' },
      { id: 'dependents', title: 'Check guests, HA and other dependent services (warnings only)', command: null },
      { id: 'local', title: `Replace ${conf}`, command: `cp ${conf} ${conf}.bak && editor ${conf}` },
      { id: 'engine', title: 'Restart the cluster engine', command: node.services.command('restart', 'engine') },
    ],
    watcher,
  );
  try {
    const { before, status } = await procedure.step('look', async (say) => {
      refuseErrors(node, request.text);
      const present = node.files.readConf();
      const strangeName = whyNotNamed(request.text, present === null ? [] : [present]);
      if (strangeName !== null) throw new Error(strangeName);
      const status = await engineStatus(node);
      if (status?.quorum.quorate === true && status.state.kind !== 'down') {
        throw new Error('this node has quorum: apply the file normally, with automatic rollback');
      }
      const own = versionOf(present) ?? 0;
      const next = versionOf(request.text) ?? 0;
      if (next < own)
        throw new Error(
          `config_version ${next} is lower than this node's version (${own}): this node would not be able to join the cluster`,
        );
      say(status === null ? 'this node has no corosync.conf' : 'no quorum');
      return { before: present, status };
    });
    await procedure.step('dependents', async (say) => {
      say(
        'Because there is no quorum, the file is not validated on the other nodes, and there is no confirmation period or rollback.',
      );
      if (before === null || status === null)
        return say('Dependent services cannot be checked without the previous corosync.conf.');
      const answers = await askInEmergency(
        node,
        status,
        changesOfEdit({ before, after: request.text, restarts: true }),
      );
      answerLines(answers.filter(({ verdict }) => verdict !== 'refuses')).forEach(say);
      for (const { detail, title } of answers.filter(({ verdict }) => verdict === 'refuses')) {
        const words = `${title}: if the cluster had quorum, the file would be rejected for this reason. ${detail}`;
        say(`warning: ${words}`);
        node.log('warning', words);
      }
    });
    const digest = await procedure.step('local', (say) => {
      node.files.backUpConf();
      node.files.writeConf(request.text);
      const found = node.digest(node.files.readConf() ?? '');
      say(`version ${versionOf(request.text) ?? 'none'}, ${found.slice(0, 12)}; the old file is ${conf}.bak`);
      return found;
    });
    await procedure.step('engine', () => node.services.restart('engine'));
    node.log('warning', `${request.author} replaced ${conf} manually while there was no quorum`);
    return { digest };
  } catch (error) {
    procedure.end();
    node.log('error', `replacing ${conf} for ${request.author} failed: ${messageOf(error)}`);
    throw error;
  }
}

/** Waits until the tree is writable, and writes this node's file there if the tree has another one. */
export async function publishLocalConf(node: Node, watcher: Watcher): Promise<void> {
  const procedure = new Procedure(
    [
      { id: 'quorum', title: 'Wait for quorum', command: 'pvecm status' },
      { id: 'tree', title: 'Write the same file to /etc/pve', command: `cp ${node.paths.conf} ${node.paths.mount}/` },
    ],
    watcher,
  );
  try {
    await procedure.step('quorum', () =>
      waitFor(
        node,
        watcher.signal,
        RING_MS + allowanceOf(node.engine.status()),
        '/etc/pve did not become writable',
        async () => {
          const reason = await whyNotWritable(node);
          return reason === null ? { found: null } : { missing: reason };
        },
      ),
    );
    await procedure.step('tree', (say) => publish(node, say));
  } catch (error) {
    procedure.end();
    throw error;
  }
}

const PUBLISHED = 'Write the emergency corosync.conf to /etc/pve';

/** Other nodes may write the file at the same moment: then it compares again. */
async function publish(node: Node, say: Say, attempts = 10): Promise<void> {
  const local = node.files.readConf();
  const tree = await readTreeConf(node);
  if (local === null) throw new Error(`there is no ${node.paths.conf}`);
  if (local === tree) return say('/etc/pve already contains this file');
  const own = versionOf(local) ?? 0;
  const theirs = versionOf(tree) ?? 0;
  if (theirs > own) {
    throw new Error(
      `corosync.conf is now at version ${theirs} in /etc/pve and at version ${own} on this node: nothing was written`,
    );
  }
  try {
    const startedMs = node.clock.now();
    await replaceTreeConf(node, tree, local, say);
    if (tree === null) return;
    await fileChange(node, {
      asked: PUBLISHED,
      author: authorOf(node),
      before: tree,
      after: local,
      startedMs,
      outcome: { kind: 'confirmed', reason: 'quorum was restored in the meantime' },
    });
  } catch (error) {
    if (!(error instanceof ConfChanged) || attempts <= 1) throw error;
    return publish(node, say, attempts - 1);
  }
}
