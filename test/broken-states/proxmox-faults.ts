/** The faults that only Proxmox VE can have. Pure. */
import { pick } from './choose.ts';
import { AUTHKEY, CONF, formatConf, GUESTS, NODES, SHARED_CONF } from './cluster.ts';
import { causesOfDamage, damageConf } from './conf-damage.ts';
import {
  caused,
  incidental,
  pickNodes,
  restartCorosync,
  stopUnit,
  waitFor,
  writeFile,
  type FaultGenerator,
} from './fault.ts';

/** A copy of root's keys outside /etc/pve, with which the app can log in while pmxcfs is down. */
export const SPARE_KEYS = '/root/.ssh/spare_keys';

const waitForManager = (pattern: string): string => waitFor(`grep -q '${pattern}' /etc/pve/ha/manager_status`, 70);

/** pmxcfs installs the file on all nodes, and reloads Corosync. */
export const damageSharedFile: FaultGenerator = (chance) => {
  const intact = formatConf('proxmox').replace('config_version: 10', 'config_version: 11');
  const { label, text } = damageConf(chance, intact);
  const restarted = chance.happens(0.5) ? pickNodes(chance) : [];
  const script = `${writeFile(`${SHARED_CONF}.new`, text)} && mv ${SHARED_CONF}.new ${SHARED_CONF}; sleep 2`;
  return {
    label: `${SHARED_CONF}: ${label}${restarted.length > 0 ? `, ${restarted.join(' ')} restarted` : ''}`,
    // A node that has refused to reload the file still runs the older version.
    facts: [caused(NODES, 'old-config', ...causesOfDamage(intact, text)), incidental(restarted, 'restart')],
    steps: [{ nodes: ['hp1'], script }, ...restartCorosync('proxmox', restarted)],
    isFirst: true,
    changesMembership: true,
    recovery: 'reset',
  };
};

export const lockOut: FaultGenerator = (chance) => {
  const node = pick(chance, NODES);
  return {
    label: `pve-cluster stopped on ${node}, which has root's keys only in /etc/pve`,
    facts: [caused([node], 'restart')],
    steps: [{ nodes: [node], script: `rm ${SPARE_KEYS}\n${stopUnit('pve-cluster')}` }],
    recovery: 'none',
  };
};

export const disarmHa: FaultGenerator = (chance) => {
  const mode = pick(chance, ['freeze', 'ignore']);
  const script = `ha-manager crm-command disarm-ha ${mode} && ${waitForManager('"disarm"')}`;
  return {
    label: `HA disarmed (${mode})`,
    facts: [],
    steps: [{ nodes: ['hp1'], script }],
    isFirst: true,
    recovery: 'reset',
  };
};

/** A leftover process in the scope of an HA guest makes its start fail, after 20 s. */
export const killGuest: FaultGenerator = (chance) => {
  const { isHa, node, vmid } = pick(chance, GUESTS);
  const kill = `systemctl kill ${vmid}.scope; ${waitFor(`! pgrep -f "[k]vm -id ${vmid} "`, 10)}`;
  const block = `systemd-run --quiet --scope --slice=qemu --unit=${vmid} --property=KillMode=process setsid --fork sleep 600 < /dev/null > /dev/null 2>&1`;
  return {
    label: `guest ${vmid} ${isHa ? 'died and fails to start' : 'died'}`,
    facts: isHa ? [caused([node], 'resource-failure')] : [],
    steps: [{ nodes: [node], script: isHa ? [kill, waitFor(block, 10), waitForManager('"error"')].join('\n') : kill }],
    isFirst: true,
    recovery: isHa ? 'reset' : 'none',
    application: { id: `vm:${vmid}`, fix: { nodes: [node], script: kill } },
    undo: { nodes: [node], script: isHa ? kill : `qm start ${vmid}` },
  };
};

const startForeignGuest = (vmid: number, owner: string): string =>
  `timeout 5 mv /etc/pve/nodes/${owner}/qemu-server/${vmid}.conf /etc/pve/local/qemu-server/ && PVE_CALLER=ha timeout 10 qm start ${vmid}`;

/** The administrator takes a running guest for dead, and moves its file to another node. */
export const stealGuest: FaultGenerator = (chance) => {
  const { node: owner, vmid } = GUESTS[2];
  const node = pick(chance, ['hp1', 'hp2'] as const);
  return {
    label: `guest ${vmid} also started on ${node}`,
    facts: [],
    steps: [{ nodes: [node], script: startForeignGuest(vmid, owner) }],
    isFirst: true,
    recovery: 'reset',
  };
};

/**
 * "Separate a Node Without Reinstalling" of the administration guide, or a new installation. The separated node's HA would start the
 * cluster's guests after three minutes; here a command does it at once.
 */
export const separateNode: FaultGenerator = (chance) => {
  const { node: owner, vmid } = pick(chance, GUESTS);
  const node = pick(
    chance,
    NODES.filter((name) => name !== owner),
  );
  const outcome = pick(chance, ['wiped', 'separated', 'starts a guest'] as const);
  const forget =
    outcome === 'wiped'
      ? 'rm -rf /var/lib/pve-cluster/* /var/lib/pmxcfs-*'
      : `timeout 10 pmxcfs -l < /dev/null > /dev/null 2>&1
rm ${SHARED_CONF}
export pid=$(cat /run/pve-cluster.pid)
kill $pid
${waitFor('! kill -0 $pid 2> /dev/null', 10)} || kill -KILL $pid`;
  const script = `${stopUnit('pve-cluster')}
${stopUnit('corosync')}
${forget}
rm -f ${CONF} ${AUTHKEY}
timeout 20 systemctl start pve-cluster
${outcome === 'starts a guest' ? startForeignGuest(vmid, owner) : ''}`;
  return {
    label: `${node} ${outcome === 'starts a guest' ? `separated, and starts guest ${vmid}` : outcome}`,
    facts: [caused([node], 'restart')],
    steps: [{ nodes: [node], script }],
    recovery: 'reset',
  };
};
