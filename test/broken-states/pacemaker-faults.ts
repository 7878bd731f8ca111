/** The faults that only a Pacemaker cluster can have. Pure. */
import { pick } from './choose.ts';
import { AUTHKEY, CONF, formatConf, NODES } from './cluster.ts';
import { caused, incidental, startCorosync, stopCorosync, waitFor, writeFile, type FaultGenerator } from './fault.ts';

export const pausePacemaker: FaultGenerator = (chance) => {
  const node = pick(chance, NODES);
  const [label, command, on, off] = pick(chance, [
    ['maintenance mode', 'crm_attribute --name maintenance-mode --update', 'true', 'false'],
    [`maintenance mode of ${node}`, `crm_attribute --node ${node} --name maintenance --update`, 'true', 'false'],
    [
      'app unmanaged',
      'crm_resource --resource app --meta --set-parameter is-managed --parameter-value',
      'false',
      'true',
    ],
    ['all resources stopped', 'crm_attribute --name stop-all-resources --update', 'true', 'false'],
  ] as const);
  return {
    label,
    facts: [],
    steps: [{ nodes: [node], script: `${command} ${on}` }],
    isFirst: true,
    recovery: 'none',
    undo: { nodes: [node], script: `${command} ${off}` },
  };
};

/** The agent cannot start without a directory for its state file. Pacemaker tries all nodes. */
export const failResource: FaultGenerator = (chance) => {
  const id = pick(chance, ['address', 'app']);
  const resource = `crm_resource --resource ${id}`;
  const script = `${resource} --set-parameter state --parameter-value /missing/state
${waitFor(`crm_mon -1 | grep -c '${id}.start' | grep -qx ${NODES.length}`, 15)}`;
  const application = { id, fix: { nodes: NODES, script: `${resource} --delete-parameter state` } };
  return {
    label: `${id} fails to start`,
    facts: [caused(NODES, 'resource-failure')],
    steps: [{ nodes: ['hp1'], script }],
    isFirst: true,
    recovery: 'reset',
    application,
  };
};

export const wipePacemakerNode: FaultGenerator = (chance) => {
  const node = pick(chance, NODES);
  const script = `${stopCorosync('pcs')}\nrm -f ${CONF} ${AUTHKEY} /etc/pacemaker/authkey /var/lib/pacemaker/cib/*`;
  return {
    label: `${node} wiped`,
    facts: [caused([node], 'restart')],
    steps: [{ nodes: [node], script }],
    recovery: 'reset',
  };
};

/** The node becomes a cluster of its own, and keeps the CIB. Without fencing it starts all resources again. */
export const forkPacemakerNode: FaultGenerator = (chance) => {
  const node = pick(chance, NODES);
  const isRenamed = chance.happens(0.3);
  const conf = formatConf('pcs', [node]).replace('cluster_name: web', `cluster_name: ${isRenamed ? 'other' : 'web'}`);
  const script = `timeout 5 crm_attribute --name stonith-enabled --update false
${stopCorosync('pcs')}
${writeFile(CONF, conf)}
head -c 256 /dev/urandom > ${AUTHKEY}
${startCorosync('pcs')} && ${waitFor('test -e /run/Dummy-app.state', 20)}`;
  return {
    label: `${node} forked${isRenamed ? ' under another cluster name' : ''}`,
    facts: [caused([node], 'wrong-key', 'bad-config'), incidental([node], 'restart')],
    isSplitBrain: true,
    steps: [{ nodes: [node], script }],
    recovery: 'reset',
  };
};
