/** The faults of our agent that are proved after the cluster has moved to Corosync. */
import { PMXCFS } from '../../broken-states/agent/store-faults.ts';
import { deletedAgent, reinstalled } from './agent-members.ts';
import { onThirdNode } from './agent-services.ts';

const SLOW_START = `/run/systemd/system/${PMXCFS}.service.d`;

export const PROOFS = [
  deletedAgent('node-trouble'),
  reinstalled,
  onThirdNode(
    'node-starting',
    `mkdir -p ${SLOW_START} && printf '[Service]\\nExecStartPre=timeout 200 sh -c "while [ -d ${SLOW_START} ]; do sleep 1; done"\\n' > ${SLOW_START}/slow.conf &&
systemctl daemon-reload && systemctl stop ${PMXCFS} && systemctl start --no-block ${PMXCFS} && sleep 5`,
    {
      byHand: async ({ nodes }) => void (await nodes[2].runOnConsole(`rm -r ${SLOW_START} && systemctl daemon-reload`)),
    },
  ),
  // The device appears only after pmxcfs has started. A test host cannot load a module.
  onThirdNode(
    'node-not-mounted',
    `mount --bind /run/systemd/inaccessible/sock /dev/fuse && systemctl restart ${PMXCFS} && umount /dev/fuse`,
  ),
];
