/** Rules for corosync.conf, the key and the files of /etc/pve. The live view compares those of hosts without our agent by itself. */
import { listed } from '../../conf/named-node.ts';
import { quote } from '../../shell-word.ts';
import { differingFiles, firstLineNotIn } from '../faults/conf-files.ts';
import { checkKeys } from '../faults/keys.ts';
import { finding } from '../finding.ts';
import { isKnown, verbFor, type CheckupFacts, type CheckupRule, type Examination } from './facts.ts';

const MAX_EVIDENCE = 6;

/** A change that is under way replaces the files node by node. */
const settled = ({ cluster, examined }: CheckupFacts): readonly Examination[] =>
  cluster.underWay.length > 0 ? [] : examined;

const ours = (facts: CheckupFacts): Examination[] => settled(facts).filter(({ hasAgent }) => hasAgent);

const keys: CheckupRule = (facts) => checkKeys(ours(facts));

const filesDiffer: CheckupRule = (facts) => {
  const nodes = ours(facts);
  const found = differingFiles(nodes.map(({ conf, name }) => ({ name, text: conf })));
  const [first] = nodes.filter(({ conf, treeConf }) => conf !== null && treeConf !== null && conf !== treeConf);
  if (found.length > 0 || first === undefined) return found;
  const local = first.conf ?? '';
  const tree = first.treeConf ?? '';
  return [
    finding('tree-drift', 'warning', '/etc/corosync/corosync.conf on the nodes differs from /etc/pve/corosync.conf.', {
      evidence: [
        { node: first.name, text: `/etc/corosync/corosync.conf: ${firstLineNotIn(local, tree)}` },
        { node: first.name, text: `/etc/pve/corosync.conf: ${firstLineNotIn(tree, local)}` },
      ],
      remedy: {
        text: 'Apply the correct file to distribute it to all nodes.',
        action: { kind: 'edit-conf' },
      },
    }),
  ];
};

/** The live view finds a file with another config_version. This finds an edit that has kept the version. */
const notRunning: CheckupRule = (facts) => {
  const nodes = settled(facts).filter(
    ({ name, notRunning: own }) => own.length > 0 && !isKnown(facts, name, 'stale', 'invalid-conf', 'restart-risk'),
  );
  if (nodes.length === 0) return [];
  const names = nodes.map(({ name }) => name);
  const message = `${listed(names)} ${verbFor(names, 'runs', 'run')} with settings that differ from the local corosync.conf. The settings in the file take effect at the next restart.`;
  return [
    finding('stale', 'warning', message, {
      nodes: names,
      evidence: nodes
        .flatMap(({ name, notRunning: own }) => own.map((text) => ({ node: name, text: `In the engine, ${text}.` })))
        .slice(0, MAX_EVIDENCE),
      remedy: {
        text: 'Undo the edit, or apply the file so that every node loads it.',
        action: { kind: 'edit-conf' },
      },
    }),
  ];
};

/** All nodes read the files of the cluster, and one finding stands for them. */
const unreadable: CheckupRule = ({ examined }) => {
  const all = examined.flatMap(({ name, unreadable: own }) => own.map((file) => ({ ...file, name })));
  return [...Map.groupBy(all, ({ path }) => path)].flatMap(([path, [first]]) =>
    first === undefined
      ? []
      : finding('unreadable-file', 'warning', `/etc/pve/${path} has ${verbFor(first.faults, 'an error', 'errors')}.`, {
          evidence: first.faults
            .slice(0, MAX_EVIDENCE)
            .map((fault) => ({ node: first.name, text: `${fault.replace(/^./, (letter) => letter.toUpperCase())}.` })),
          remedy: {
            text: 'Correct the file. Previous versions are in its history.',
            command: `pvecm history ${quote(path)}`,
          },
        }),
  );
};

export const FILE_RULES = [keys, filesDiffer, notRunning, unreadable];
