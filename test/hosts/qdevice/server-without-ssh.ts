/** A QDevice server without sshd and on another port, at whose console the test types what the app shows. */
import assert from 'node:assert/strict';
import type { RepairCause } from '../../../agent/core/repair/plan-types.ts';
import { until } from '../../../agent/os/wait.ts';
import type { PlanAnswers } from '../../../electron/host/api.ts';
import type { HostApp } from '../../../electron/host/app.ts';
import type { Host } from '../lab/host.ts';
import { waitForOutput } from '../pcs-membership.ts';

export const PORT = 15_403;
const WAIT_MS = 240_000;
const OPERATION_MS = 600_000;

export const moveQnetd = (server: Host): Promise<string> =>
  server.runOnConsole(`set -e
systemctl mask --quiet --now ssh.socket ssh
echo 'COROSYNC_QNETD_OPTIONS="-p ${PORT}"' >> /etc/default/corosync-qnetd
systemctl restart corosync-qnetd
! ss -Hltn | grep -E ':(22|2224|5403) '`);

/** With a colored prompt, the echo of the command, lines that a narrow window has wrapped, and CRLF. */
export function asPasted(command: string, output: string): string {
  const prompt = '\u001b[1;32mroot@nas\u001b[0m:~# ';
  return `${prompt}${`${command}\n${output}`.replace(/.{57}/g, '$&\n')}${prompt}`.replaceAll('\n', '\r\n');
}

export class ServerWithoutSsh {
  readonly #app: HostApp;
  readonly #clusterId: string;
  readonly #host: Host;
  readonly #port: number;

  constructor(app: HostApp, clusterId: string, host: Host, port = PORT) {
    this.#app = app;
    this.#clusterId = clusterId;
    this.#host = host;
    this.#port = port;
  }

  /** `edit` changes the command before it runs. */
  async exchange(edit = (command: string) => command): Promise<string> {
    const command = edit(await this.#app.api.requestQDevice(this.#clusterId));
    const { stderr, stdout } = await this.#host.attemptOnConsole(command);
    return asPasted(command, `${stderr}${stdout}`);
  }

  /** Resolves to the error of the operation, or null. */
  async add(answer: string): Promise<string | null> {
    const { api } = this.#app;
    const server = { address: this.#host.address, port: this.#port, answer };
    const plan = await api.planQDevice(this.#clusterId, server).catch(() => null);
    const answers: PlanAnswers = { confirmed: plan?.procedure?.confirmations.map(({ id }) => id) ?? [], passwords: {} };
    const { operation } = await api.addQDevice(this.#clusterId, server, answers);
    const find = () => this.#app.snapshot().operations.find(({ id }) => id === operation);
    assert.ok(await until(() => (find()?.state ?? 'running') !== 'running', OPERATION_MS, 300));
    return find()?.error ?? null;
  }

  async assertBadAnswersRefused(nodes: readonly Host[]): Promise<void> {
    const state = 'cat /etc/corosync/corosync.conf; ls /etc/corosync/qdevice/net/nssdb /etc/pve/priv/ringmaster/w*; :';
    const readStates = () => Promise.all(nodes.map((node) => node.runOnConsole(state)));
    const before = await readStates();
    const withRequest = (request: string) => (command: string) => command.replace(/echo MII\S+/, `echo ${request}`);
    assert.match((await this.add(await this.exchange(withRequest('AAAA')))) ?? '', /has written an empty certificate/);
    const foreign = await nodes[0]?.runOnConsole(
      'openssl req -new -newkey rsa:2048 -nodes -keyout /dev/null -subj /CN=other -outform DER 2>/dev/null | base64 -w 0',
    );
    assert.match(
      (await this.add(await this.exchange(withRequest(foreign ?? '')))) ?? '',
      /no node of this cluster has made/,
    );
    assert.deepEqual(await readStates(), before);
  }

  async assertVotes(nodes: readonly Host[]): Promise<void> {
    for (const node of nodes) {
      await waitForOutput(node, 'corosync-quorumtool -s', / A,V,.*\(local\)/);
      const status = await node.runOnConsole('corosync-qdevice-tool -sv');
      assert.match(status, new RegExp(`QNetd host:\\s+\\S+:${this.#port}\\n[^]*TLS active:\\s+Yes`));
      assert.equal(
        await node.runOnConsole('ls -d /var/lib/ringmaster-qdevice /run/ringmaster-qdevice* 2>/dev/null; :'),
        '',
      );
    }
    assert.doesNotMatch(await this.#app.api.exportCommandLog({}), /PRIVATE KEY/);
  }

  /** As a container without a volume does at its next start. */
  async loseCertificates(): Promise<void> {
    await this.#host.runOnConsole(`set -e
systemctl stop corosync-qnetd
rm -r /etc/corosync/qnetd/nssdb
corosync-qnetd-certutil -i
chgrp -R coroqnetd /etc/corosync/qnetd/nssdb
systemctl start corosync-qnetd`);
  }

  /** Resolves to the title of the cause whose button opens the dialog. Only a page gets the diagnosis unasked. */
  async waitForFinding(): Promise<string> {
    let causes: readonly RepairCause[] = [];
    const find = () => causes.find(({ action }) => action?.kind === 'add-qdevice');
    const isFound = async (): Promise<boolean> => {
      ({ causes } = await this.#app.api.planRepair(this.#clusterId, {}));
      return find() !== undefined;
    };
    await until(isFound, WAIT_MS, 5000);
    return find()?.title ?? assert.fail(JSON.stringify(causes));
  }
}
