/** Runs the scripts of a run that the app leads in dash, with a folder in place of the node's /run and /etc. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Fleet } from '../../../electron/host/fleet/fleet.ts';
import { pacemakerWorkloads } from '../../../electron/host/drivers/pacemaker/rolling.ts';
import { NODE_QUESTIONS, readNode } from '../../../electron/host/drivers/adopted/rolling/node-scripts.ts';
import { CephNode } from '../ceph/ceph-node.ts';

const inFolder = ({ root, shell }: CephNode, script: string): Promise<string> =>
  shell(script.replace(/(?<=[ =])\/(run|etc)\//g, `${root}/$1/`));

test('a node whose reboot was ordered counts as rebooting', async (context) => {
  const node = new CephNode(context).write('run/ringmaster-rolling/reboot-ordered', '');
  const questions = NODE_QUESTIONS.filter(({ name }) => name === 'marks');
  const text = await inFolder(node, questions[0]?.command ?? '');
  const read = readNode('pve1', new Map([['marks', { kind: 'said', code: 0, text }]]), questions);
  assert.equal(read.ok && read.value.node.isRebooting, true);
});

test('the run starts the qdevice with Corosync and Pacemaker, where corosync.conf has one', async (context) => {
  const node = new CephNode(context).write('bin/systemctl', '#!/bin/sh\necho "$*" >> "$RINGMASTER_ROOT/calls"\n');
  const started = async (conf: string): Promise<string[]> => {
    node.write('etc/corosync/corosync.conf', conf);
    await pacemakerWorkloads({} as Fleet, 'a').act({ kind: 'start-services', node: 'pve1' }, async (script) => ({
      hasFailed: false,
      output: await inFolder(node, script),
    }));
    return node.calls();
  };
  assert.deepEqual(await started('quorum {\n}\n'), ['start --no-block corosync pacemaker']);
  assert.deepEqual(await started('quorum {\n device {\n  model: net\n }\n}\n'), [
    'start --no-block corosync corosync-qdevice pacemaker',
  ]);
});
