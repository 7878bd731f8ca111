/** `pvecm explain` reads the agent's log lines in today's wording, and in that of release 0.1.0. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { signReader } from '../../../agent/core/incidents/signs/read-sign.ts';

const MEMBERSHIP = 'ring 1.8: pve1, pve2; 2 of 3 votes;';

/** The lines of 0.1.0 follow the templates in commit d93dd647. */
const LINES: readonly (readonly [current: string, released: string])[] = [
  [`${MEMBERSHIP} the engine of pve2 restarted`, `${MEMBERSHIP} the engine of pve2 started again`],
  [`${MEMBERSHIP} this node stalled for 900 ms`, `${MEMBERSHIP} this node stood still for 900 ms`],
  [
    'pve3 (node 3) left the membership: it has a different version of corosync.conf',
    'pve3 (node 3) left the ring: it has another version of corosync.conf',
  ],
  [
    'pve3 (node 3) left the membership: it receives no packets from this node',
    'pve3 (node 3) left the ring: it does not hear this node',
  ],
  [
    'link 0 to pve2 is down: no reply for 800 ms; the interface eno1 is down',
    'link 0 to pve2 is down: no answer for 800 ms; the network card eno1 is down',
  ],
  [
    'link 0 to pve2 is losing packets: probes were lost 3 times in 20 s',
    'link 0 to pve2 loses packets: probes were lost 3 times in 20 s',
  ],
  ['link 0 to pve2 has had no packet loss for 60 s', 'link 0 to pve2 has lost no packet for 60 s'],
  ['this node is in the quorate partition: 2 of 3', 'this node is within the part that has quorum: 2 of 3'],
  ['this node is leaving the membership', 'this node leaves the ring in order'],
  ['this node has left the membership', 'this node has left the ring'],
  ['pmxcfs is running in cluster mode, mounted at /etc/pve', 'pmxcfs runs in cluster mode, mounted at /etc/pve'],
  [
    "this node's local changes were replaced by the cluster's state; the local changes are backed up in /x/config.db.1",
    "what this node had written alone gives way to the cluster's; it is kept in /x/config.db.1",
  ],
  ['pmxcfs is shutting down', 'pmxcfs ends in order'],
  ['the supervisor has started, version 0.2.0', 'the supervisor runs, version 0.1.0'],
  ['the supervisor has stopped', 'the supervisor ended'],
  ['pmxcfs stalled for 40 s: it was paused', 'pmxcfs did nothing for 40 s: it was paused'],
  ['the system clock was set back by 60 s', 'the clock of this machine was set back by 60 s'],
  ['node pve2 uses a different key or crypto_cipher than this node', 'node pve2 seals with a key that this node'],
  ['node pve2 sends unencrypted packets', 'node pve2 sends without encryption'],
  [
    'node pve2 sends encrypted packets, but this node has no key',
    'node pve2 sends encrypted, and this node has no key',
  ],
  ['packets claiming to be from node pve2 failed authentication', 'packets in the name of node pve2 were not sealed'],
  [
    'pve2 has version 3 of corosync.conf and this partition has 4',
    'pve2 has version 3 of corosync.conf and this ring 4',
  ],
  ['corosync.conf has changed while this node was offline', 'corosync.conf has changed while this node was away'],
  [
    'This node has stopped writing: the disk that holds config.db is full',
    'This node does not write any more: the disk of config.db is full',
  ],
  ['expected votes were manually set to 1 on pve2', 'expected votes are set to 1 by hand on pve2'],
  ['/etc/pve is writable', 'the tree can be written to'],
  ['the QDevice 10.0.0.9 is unreachable: it is not responding', 'the witness 10.0.0.9 is away: it does not answer'],
  ['task begins: Back up VM 100 to nas', 'task begins: Back VM 100 up to nas'],
  ['ann changed the firewall; confirmation is pending', 'ann changed the firewall; it waits for confirmation'],
  ['the QDevice is reachable again', 'the witness is back'],
  [
    'the bridge vmbr0 is active on ens3 and waiting for confirmation (timeout: 120 s)',
    'the bridge vmbr0 is on trial on ens3, for 120 s',
  ],
  [
    'corosync.conf version 3 by root@pve1 is installed on this node and waiting for confirmation',
    'corosync.conf version 3 of root@pve1 is on trial on this node',
  ],
];

const read = signReader();
const signOf = (text: string) => read({ program: 'ringmaster-agent', message: `engine: notice: ${text}` })?.sign;

void test('a reworded line means what it meant in release 0.1.0', () => {
  for (const [current, released] of LINES) {
    assert.notEqual(signOf(released), undefined, released);
    assert.deepEqual(signOf(current), signOf(released), current);
  }
});

void test('a daemon that has died is recognized in both wordings', () => {
  for (const how of ['exited with code 5', 'was killed by SIGKILL', 'ended with exit code 5', 'was ended by SIGKILL'])
    assert.deepEqual(signOf(`pmxcfs ${how}`), { kind: 'died', daemon: 'pmxcfs', how });
});
