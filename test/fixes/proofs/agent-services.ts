/** Faults of our agent's processes and its database. */
import { PMXCFS, TREE } from '../../broken-states/agent/store-faults.ts';
import { checkMember, type AgentRig } from '../agent-rig.ts';
import type { Proof } from '../proof.ts';

type AgentProof = Proof<AgentRig>;

/** The third node has the fault, and must be a working member after the fix. */
export const onThirdNode = (fault: string, script: string, more: Partial<AgentProof> = {}): AgentProof => ({
  faults: [fault],
  provoke: async ({ nodes }) => void (await nodes[2].runOnConsole(script)),
  verify: ({ nodes }) => checkMember(nodes[2]),
  ...more,
});

const HOLD_PORT = `perl -MIO::Socket::INET -e '$socket = IO::Socket::INET->new(LocalPort => 5405, Proto => "udp") or die; sleep 600'`;

export const PROOFS = [
  onThirdNode('node-silent', `systemctl kill --signal=STOP ${PMXCFS}`, {
    restore: async ({ nodes }) => void (await nodes[2].attemptOnConsole(`systemctl kill --signal=CONT ${PMXCFS}`)),
  }),
  onThirdNode('node-failed', `systemctl stop ${PMXCFS}`),
  onThirdNode(
    'node-database-damaged',
    `systemctl stop ${PMXCFS} && cd ${TREE} && rm -f config.db-wal &&
dd status=none if=/dev/urandom of=config.db bs=4096 count=2 conv=notrunc && systemctl start --no-block ${PMXCFS}`,
  ),
  onThirdNode(
    'node-port-taken',
    `systemctl stop ${PMXCFS} && systemd-run --quiet --collect --unit=hold-port ${HOLD_PORT.replaceAll('$', '$$$$')} && sleep 1 && systemctl start ${PMXCFS}`,
    { restore: async ({ nodes }) => void (await nodes[2].attemptOnConsole('systemctl stop hold-port')) },
  ),
];
