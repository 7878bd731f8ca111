/** A management controller for each host: OpenIPMI's simulator on the hosts' network, which really switches the host off and on. */
import assert from 'node:assert/strict';
import { spawn, type ChildProcess } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { until } from '../../agent/os/wait.ts';
import { ensurePackages } from '../../build/fresh-machine.ts';
import type { FenceDeviceRequest } from '../../electron/host/api.ts';
import { must } from '../../electron/lab/run.ts';
import { writeIpmiSim } from '../node/pacemaker/fencing/ipmi-sim.ts';
import { endsWithUs } from './lab/ends-with-us.ts';
import type { HostLab } from './lab/host-lab.ts';
import type { Host } from './lab/host.ts';

/** The password needs quoting in a shell and in XML. Its letters are unique, so a test can search for them. */
export const BMC_LOGIN = { username: 'admin', password: "Zq7bmcKx<&'$" };

export class Bmcs {
  /** The names of the hosts that were switched off, oldest first. */
  readonly fenced: string[] = [];
  readonly #hosts: readonly Host[];
  readonly #folder = mkdtempSync(join(tmpdir(), 'ringmaster-bmc-'));
  readonly #children: ChildProcess[] = [];
  readonly #served = new Map<Host, number>();
  #timer: NodeJS.Timeout | undefined;

  private constructor(hosts: readonly Host[]) {
    this.#hosts = hosts;
  }

  /** The hosts may be off. They need fence_ipmilan to use the controllers. */
  static async start(lab: HostLab, hosts: readonly Host[]): Promise<Bmcs> {
    assert.deepEqual(
      await ensurePackages('BMCs', [{ command: 'ipmi_sim', debianPackage: 'openipmi' }], console.log),
      [],
    );
    const bmcs = new Bmcs(hosts);
    const onSwitches = ([program, ...args]: readonly [string, ...string[]]) => must(program, args);
    for (const host of hosts) {
      const address = bmcs.addressOf(host);
      await onSwitches(lab.onSwitches(['ip', 'address', 'add', `${address}/24`, 'dev', 'switch']));
      const folder = join(bmcs.#folder, host.name);
      mkdirSync(folder);
      const inner = `127.0.0.${host.number}`;
      const relay = [process.execPath, join(import.meta.dirname, 'bmc-relay.ts'), address, inner];
      for (const line of [writeIpmiSim(folder, inner, BMC_LOGIN.password), relay]) {
        const [program, ...args] = endsWithUs(lab.onSwitches(line));
        const child = spawn(program, args, { stdio: 'ignore' });
        child.unref();
        bmcs.#children.push(child);
      }
      const listens = async (): Promise<boolean> => {
        const sockets = await onSwitches(lab.onSwitches(['ss', '-Hlun']));
        return [address, inner].every((own) => sockets.includes(`${own}:623`));
      };
      assert.ok(await until(listens, 60_000, 100), `no controller listens at ${address}`);
    }
    bmcs.#timer = setInterval(() => hosts.forEach((host) => bmcs.#serve(host)), 100).unref();
    return bmcs;
  }

  addressOf({ address, number }: Host): string {
    return address.replace(/\d+$/, `${200 + number}`);
  }

  /** A device for each host. */
  get request(): FenceDeviceRequest {
    const nodeOptions = Object.fromEntries(this.#hosts.map((host) => [host.name, { ip: this.addressOf(host) }]));
    return { kind: 'agent', agent: 'fence_ipmilan', options: { ...BMC_LOGIN, lanplus: '1' }, nodeOptions };
  }

  async close(): Promise<void> {
    clearInterval(this.#timer);
    for (const child of this.#children) child.kill('SIGKILL');
    await until(() => this.#children.every(({ exitCode, signalCode }) => (exitCode ?? signalCode) !== null), 5000);
    rmSync(this.#folder, { recursive: true, force: true });
  }

  /** Carries out the next request, and publishes the real power state. */
  #serve(host: Host): void {
    const file = (name: string): string => join(this.#folder, host.name, name);
    const served = this.#served.get(host) ?? 0;
    const request = readFileSync(file('requests'), 'utf8').split('\n')[served] ?? '';
    if (request !== '') this.#served.set(host, served + 1);
    if (request === '1') host.powerOn();
    if (request === '0') {
      this.fenced.push(host.name);
      void host.cutPower();
    }
    writeFileSync(file('power.new'), host.isOn ? '1' : '0');
    renameSync(file('power.new'), file('power'));
  }
}
