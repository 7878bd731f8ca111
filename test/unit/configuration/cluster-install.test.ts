import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { createCluster } from '../../../agent/changes/create/create.ts';
import { joinCluster } from '../../../agent/changes/join/join.ts';
import { modelOf } from '../../../agent/core/conf/read-model.ts';
import { whyFailed } from '../../../agent/node/packages/apt-get.ts';
import { installCorosync, installStep, whyNoQdevice } from '../../../agent/node/packages/install.ts';
import { isExampleConf } from '../../../agent/node/conf-write.ts';
import { installFenceAgent } from '../../../agent/pacemaker/fencing/ask-device.ts';
import { memoryNode, stepWatcher } from '../members/memory-node.ts';

describe('where Corosync cannot be installed automatically', () => {
  for (const [system, tools, words] of [
    [
      'Fedora Linux 41',
      ['dnf'],
      /Corosync cannot be installed automatically on Fedora Linux 41\. Type "dnf install corosync"/,
    ],
    ['openSUSE Leap 15.6', ['zypper'], /Type "zypper install corosync" .* and try again, or use the bundled engine\.$/],
    ['Arch Linux', ['pacman'], /Install version 3 of the corosync package manually and try again/],
  ] as const) {
    test(`${system}: the message says what to type`, async () => {
      const node = memoryNode('pve1');
      node.corosync = null;
      Object.assign(node.ports.packages, {
        osName: () => system,
        hasProgram: (name: string) => (tools as readonly string[]).includes(name),
      });
      assert.equal(installStep(node.ports).command, null);
      await assert.rejects(
        installCorosync(node.ports, () => undefined, new AbortController().signal),
        words,
      );
      assert.deepEqual(node.calls, []);
    });
  }
});

describe('why an installation failed', () => {
  for (const [what, output, words] of [
    [
      'a lock',
      'E: Could not get lock /var/lib/dpkg/lock-frontend. It is held by process 812 (apt)',
      /another program .* holds the lock/,
    ],
    [
      'a lock that may not be opened',
      'E: Could not open lock file /var/lib/dpkg/lock-frontend - open (13: Permission denied)\nE: Unable to acquire the dpkg frontend lock (/var/lib/dpkg/lock-frontend), are you root?',
      /^root privileges are required/,
    ],
    [
      'no network',
      "E: Failed to fetch http://packages.example/x.deb  Temporary failure resolving 'packages.example'",
      /no package repository is reachable/,
    ],
    ['no package', 'E: Unable to locate package corosync', /"main" component/],
    [
      'a broken installation',
      "E: dpkg was interrupted, you must manually run 'dpkg --configure -a'",
      /dpkg --configure -a/,
    ],
    ['a full disk', "E: You don't have enough free space in /var/cache/apt/archives/.", /no space left on the disk/],
    [
      'an unknown cause',
      'first\nE: something new',
      /^"apt-get install" exited with code 100: first \/ E: something new$/,
    ],
  ] as const) {
    test(what, () => assert.match(whyFailed(output, 'apt-get install', 100, ['corosync']), words));
  }
});

describe('the step that installs', () => {
  const say = (lines: string[]) => (line: string) => void lines.push(line);
  const never = new AbortController().signal;

  test('does nothing when Corosync is installed', async () => {
    const node = memoryNode('pve1');
    const lines: string[] = [];
    await installCorosync(node.ports, say(lines), never);
    assert.deepEqual(node.calls, []);
    assert.deepEqual(lines, ['Corosync 3.1.7 is installed']);
  });

  test('downloads first, keeps the package’s own Corosync from starting, and removes its example configuration', async () => {
    const node = memoryNode('pve1');
    Object.assign(node, { corosync: null, example: EXAMPLE });
    await installCorosync(node.ports, say([]), never);
    assert.deepEqual(node.calls, [
      'apt-get update',
      'apt-get download',
      'hold corosync',
      'apt-get install',
      'let corosync go',
      'remove conf',
    ]);
    assert.equal(node.conf, null);
  });

  test('shows the size of the download and the warnings of apt, and none of its other lines', async () => {
    const node = memoryNode('pve1');
    node.corosync = null;
    const unpacking = Array.from({ length: 200 }, (_, index) => `Unpacking lib${index} (1.0) ...`).join('\n');
    node.printed.push(
      { code: 0, output: 'Hit:1 http://packages.example bookworm InRelease\nW: a key has expired' },
      { code: 0, output: 'Reading package lists...\nNeed to get 1,024 kB of archives.' },
      { code: 0, output: `Need to get 0 B/1,024 kB of archives.\n${unpacking}` },
    );
    const lines: string[] = [];
    await installCorosync(node.ports, say(lines), never);
    assert.deepEqual(lines, [
      'installing the package corosync with apt-get, which logs to /var/log/apt',
      'W: a key has expired',
      'Need to get 1,024 kB of archives.',
      'Corosync 3.1.7 is installed',
    ]);
  });

  test('continues when one repository refuses, and releases the service when the installation fails', async () => {
    const node = memoryNode('pve1');
    node.corosync = null;
    node.printed.push(
      { code: 100, output: 'E: enterprise repository: 401 Unauthorized' },
      { code: 0, output: '' },
      { code: 100, output: 'E: dpkg was interrupted' },
    );
    await assert.rejects(installCorosync(node.ports, say([]), never), /dpkg --configure -a/);
    assert.deepEqual(node.calls.slice(-3), ['hold corosync', 'apt-get install', 'let corosync go']);
  });

  test('can be cancelled until packages are unpacked', async () => {
    const node = memoryNode('pve1');
    node.corosync = null;
    const cancel = new AbortController();
    node.printed.push({ code: 0, output: '' }, { code: 0, output: 'Need to get 1,024 kB of archives.' });
    const whenFetching = (line: string): void => (/^Need to get/.test(line) ? cancel.abort() : undefined);
    await assert.rejects(installCorosync(node.ports, whenFetching, cancel.signal), /canceled/);
    assert.ok(!node.calls.includes('apt-get install'));
  });

  test('refuses a Corosync that is too old', async () => {
    const node = memoryNode('pve1');
    node.corosync = '2.4.5';
    await assert.rejects(
      installCorosync(node.ports, say([]), never),
      /has Corosync 2\.4\.5, but version 3 is required/,
    );
  });

  test('is part of "create" and of "join" on Corosync, before anything of the node is touched', async () => {
    const founder = memoryNode('pve1');
    founder.corosync = null;
    const watcher = stepWatcher();
    const request = {
      clusterName: 'lab',
      engine: 'corosync',
      links: [],
      linkMode: null,
      nodeId: null,
      votes: 1,
    } as const;
    await createCluster(founder.ports, request, watcher);
    assert.deepEqual(watcher.states().slice(0, 3), ['check done', 'install done', 'key done']);
    assert.ok(founder.calls.includes('corosync at boot'));

    const newcomer = memoryNode('pve2');
    newcomer.corosync = null;
    newcomer.printed.push({ code: 100, output: '' }, { code: 100, output: 'E: Unable to locate package corosync' });
    const conf = (founder.conf ?? '').replace('pve1', 'pve2');
    const ticket = { clusterName: 'lab', engine: 'corosync', nodeId: 1, conf, authkey: 'a2V5' } as const;
    await assert.rejects(
      joinCluster(newcomer.ports, ticket, stepWatcher()),
      /no configured repository provides the package/,
    );
    assert.deepEqual(newcomer.calls, ['apt-get update', 'apt-get download']);
  });

  test('a node with the package’s example configuration counts as a node without a cluster', async () => {
    const node = memoryNode('pve1');
    node.conf = EXAMPLE;
    assert.ok(isExampleConf(modelOf(EXAMPLE)));
    assert.ok(!isExampleConf(modelOf(EXAMPLE.replace('127.0.0.1', '10.0.0.1'))));
    const request = {
      clusterName: 'lab',
      engine: 'corosync',
      links: [],
      linkMode: null,
      nodeId: null,
      votes: 1,
    } as const;
    await createCluster(node.ports, request, stepWatcher());
    assert.equal(modelOf(node.conf).totem.clusterName, 'lab');
  });
});

/** The file of Debian's package 3.1.7, without its comments. */
const EXAMPLE = `totem {
  version: 2
  cluster_name: debian
  crypto_cipher: none
  crypto_hash: none
}
quorum {
  provider: corosync_votequorum
}
nodelist {
  node {
    name: node1
    nodeid: 1
    ring0_addr: 127.0.0.1
  }
}
`;

test('the client of a QDevice is refused only where it is missing and apt-get is too', () => {
  const why = (tool: string) => whyNoQdevice({ osName: () => 'Rocky Linux 9', hasProgram: (name) => name === tool });
  assert.match(why('dnf') ?? '', /^corosync-qdevice cannot be installed automatically on Rocky Linux 9/);
  assert.deepEqual([why('apt-get'), why('corosync-qdevice')], [null, null]);
});

test('a fence agent comes from its own package where it has one', async () => {
  const installed = async (agent: string, known: readonly string[]): Promise<string[]> => {
    const names: string[] = [];
    const { packages } = memoryNode('pve1').ports;
    const aptGet = (args: readonly string[]) => {
      if (args.includes('--download-only')) names.push(...args.filter((word) => word.startsWith('fence')));
      const isUnknown = args.includes('--simulate') && !known.includes(args.at(-1) ?? '');
      return Promise.resolve({ code: isUnknown ? 100 : 0, output: '' });
    };
    // No package installs an agent here.
    await assert.rejects(
      installFenceAgent({ ...packages, aptGet }, agent, 'pve1', () => undefined),
      /install its package manually/,
    );
    return names;
  };
  const split = ['fence-agents-ipmilan', 'fence-agents-new-pdu'];
  assert.deepEqual(await installed('fence_new_pdu', split), ['fence-agents-new-pdu']);
  assert.deepEqual(await installed('fence_new_pdu', []), ['fence-agents']);
  assert.deepEqual(await installed('fence_misspelt', split), []);
});
