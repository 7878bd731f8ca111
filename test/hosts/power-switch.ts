/** A fence device for the hosts of a lab. The fence agent `fence_lab` asks it over TCP, and it cuts the power of a host. */
import { once } from 'node:events';
import { createServer, type Server } from 'node:net';
import { createInterface } from 'node:readline';
import type { Host } from './lab/host.ts';

const PORT = 7070;

const fenceAgent = (address: string): string => `#!/bin/bash
while IFS='=' read -r key value; do case $key in action) action=$value ;; port | plug) node=$value ;; esac; done
case \${action:-metadata} in
  metadata) echo '<resource-agent name="fence_lab" shortdesc="Power switch"><longdesc>Power switch of test hosts</longdesc><parameters>
    <parameter name="action"><content type="string"/></parameter><parameter name="port"><content type="string"/></parameter></parameters>
    <actions><action name="off"/><action name="reboot"/><action name="monitor"/><action name="metadata"/></actions></resource-agent>' ;;
  off | reboot) exec 3<> /dev/tcp/${address}/${PORT} && echo "$action $node" >&3 && read -r answer <&3 && [ "$answer" = done ] ;;
esac
`;

export class PowerSwitch {
  /** The names of the fenced hosts, oldest first. */
  readonly fenced: string[] = [];
  /** While false, every request fails. */
  isEnabled = true;
  /** While true, every request succeeds and does nothing, as with the outlet of another machine. */
  isIneffective = false;
  /** These hosts have lost their power supply. Fencing them succeeds, and they stay off. */
  readonly withoutSupply = new Set<Host>();
  /** The requests for these hosts fail. */
  readonly failsFor = new Set<Host>();
  onFence: (host: Host) => void = () => undefined;
  readonly #hosts: readonly Host[];
  readonly #server: Server;
  #booting: Promise<unknown> = Promise.resolve();

  private constructor(hosts: readonly Host[]) {
    this.#hosts = hosts;
    this.#server = createServer((socket) => {
      createInterface(socket)
        // The host that asks may lose its own power meanwhile.
        .on('error', () => socket.destroy())
        .once('line', (line) => void this.#fence(line).then((isDone) => socket.end(isDone ? 'done\n' : 'failed\n')));
      socket.on('error', () => socket.destroy()).unref();
    }).unref();
  }

  /** Listens on this machine's address in the network of the hosts, and installs the fence agent on them. */
  static async install(hosts: readonly [Host, ...Host[]]): Promise<PowerSwitch> {
    const address = hosts[0].address.replace(/\d+$/, '254');
    const power = new PowerSwitch(hosts);
    await once(power.#server.listen(PORT, address), 'listening');
    const script = `cat > /usr/sbin/fence_lab <<'END'\n${fenceAgent(address)}END\nchmod 755 /usr/sbin/fence_lab`;
    await Promise.all(hosts.map((host) => host.run(script)));
    return power;
  }

  /** Resolves when all hosts that were fenced with `reboot` have booted. */
  async waitForBoots(): Promise<void> {
    await this.#booting;
  }

  async close(): Promise<void> {
    this.isEnabled = false;
    this.#server.close();
    await this.#booting;
  }

  async #fence(request: string): Promise<boolean> {
    const [action, name] = request.split(' ');
    const host = this.#hosts.find((candidate) => candidate.name === name);
    if (host === undefined || !this.isEnabled || this.failsFor.has(host)) return false;
    if (this.isIneffective) return true;
    this.fenced.push(host.name);
    this.onFence(host);
    await host.cutPower();
    // A host that is fenced again while it boots fails its first start.
    if (action === 'reboot' && !this.withoutSupply.has(host))
      this.#booting = Promise.allSettled([this.#booting, host.start()]);
    return true;
  }
}
