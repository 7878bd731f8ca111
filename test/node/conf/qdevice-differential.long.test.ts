/**
 * Compares our QDevice rules with the real corosync-qdevice, Corosync and corosync-qnetd on generated files, in one network
 * namespace. QDEVICE_SEEDS=FIRST-LAST runs other files.
 */
import assert from 'node:assert/strict';
import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { diagnose } from '../../../agent/core/conf/index.ts';
import { TestNetwork, whyNoNamespaces, type Host } from '../namespaces.ts';
import { generateQDeviceFile, SINGLE_MUTATIONS } from './qdevice-files.ts';

const skip =
  whyNoNamespaces ||
  (['/usr/sbin/corosync-qdevice', '/usr/bin/corosync-qnetd'].every((file) => existsSync(file))
    ? false
    : "Debian's packages corosync-qdevice and corosync-qnetd are not installed");
const [FIRST = 0, LAST = SINGLE_MUTATIONS + 9] = process.env['QDEVICE_SEEDS']?.split('-').map(Number) ?? [];
const TIMEOUT_MS = 60_000;

const SETUP = `
for folder in /etc/corosync /var/lib/corosync /run /dev/shm; do mkdir -p $folder; mount -t tmpfs none $folder; done
mkdir -p /run/corosync-qnetd /run/corosync-qdevice /etc/corosync/qnetd /etc/corosync/qdevice/net
echo '127.0.0.1 localhost' > /run/hosts; mount --bind /run/hosts /etc/hosts
echo 'hosts: files' > /run/nsswitch.conf; mount --bind /run/nsswitch.conf /etc/nsswitch.conf
hostname n1
corosync-qnetd-certutil -i >/dev/null 2>&1
corosync-qdevice-net-certutil -i -c /etc/corosync/qnetd/nssdb/qnetd-cacert.crt >/dev/null 2>&1`;

/** A program in the foreground, with its output. */
class Daemon {
  output = '';
  readonly #child: ChildProcess;

  constructor(host: Host, program: string, args: readonly string[]) {
    this.#child = host.spawn(program, args, { stdio: ['ignore', 'ignore', 'pipe'] });
    this.#child.stderr?.on('data', (data: Buffer) => (this.output += data.toString()));
  }

  get hasExited(): boolean {
    return this.#child.exitCode !== null || this.#child.signalCode !== null;
  }

  /** True once the output matches `success`. False if it matches `failure`, or the program exits. */
  async waitFor(success: RegExp, failure?: RegExp): Promise<boolean> {
    for (const end = Date.now() + TIMEOUT_MS; Date.now() < end; await sleep(20)) {
      if (this.hasExited || failure?.test(this.output) === true) return false;
      if (success.test(this.output)) return true;
    }
    return assert.fail(`no verdict within ${TIMEOUT_MS} ms:\n${this.output}`);
  }

  async kill(): Promise<void> {
    if (this.hasExited) return;
    this.#child.kill('SIGKILL');
    await once(this.#child, 'exit');
  }
}

/** Null if corosync-qnetd has accepted the configuration and the membership of this node; otherwise the program that failed. */
async function tryFile(host: Host, text: string): Promise<{ failed: string | null; output: string }> {
  await host.run('sh', ['-c', 'rm -rf /dev/shm/* /run/corosync-qdevice/*; cat > /etc/corosync/corosync.conf'], text);
  const corosync = new Daemon(host, 'corosync', ['-f']);
  let qdevice: Daemon | undefined;
  try {
    if (!(await corosync.waitFor(/Completed service synchronization/)))
      return { failed: 'Corosync', output: corosync.output };
    qdevice = new Daemon(host, 'corosync-qdevice', ['-f', '-d']);
    const isAccepted = await qdevice.waitFor(
      /Received quorum node list reply/,
      /Can't connect to qnetd|Can't initialize non blocking client|Disconnecting from server/,
    );
    return { failed: isAccepted ? null : 'corosync-qdevice', output: qdevice.output };
  } finally {
    await qdevice?.kill();
    await corosync.kill();
  }
}

test('a file has an error exactly if the QDevice does not work with it', { skip }, async (context) => {
  const network = await TestNetwork.make({ nodes: 1 });
  context.after(() => network.remove());
  const host = network.host(1);
  await host.enclose(SETUP);
  const qnetd = new Daemon(host, 'corosync-qnetd', ['-f', '-d', '-c', 'off']);
  assert.ok(await qnetd.waitFor(/QNetd ready/), qnetd.output);
  const differences: string[] = [];
  let accepted = 0;
  for (let seed = FIRST; seed <= LAST; seed += 1) {
    const text = generateQDeviceFile(seed);
    const { failed, output } = await tryFile(host, text);
    const errors = diagnose(text).filter(({ severity }) => severity === 'error');
    const programs = errors.map(({ rejectedBy }) => rejectedBy ?? 'Corosync');
    const predicted = programs.includes('Corosync') ? 'Corosync' : (programs[0] ?? null);
    if (failed === null) accepted += 1;
    if (predicted !== failed)
      differences.push(
        `seed ${seed}: failed: ${failed}; our errors: ${errors.map(({ rule }) => rule).join()}\n${text}${output.slice(-600)}`,
      );
  }
  const total = LAST - FIRST + 1;
  console.log(
    `    ${total} files: ${accepted} accepted, ${total - accepted} rejected, ${differences.length} differences`,
  );
  assert.equal(differences.length, 0, differences.join('\n'));
  assert.ok(accepted > total / 10 && accepted < total * 0.9, 'the files are of both kinds');
});
