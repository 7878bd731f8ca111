/**
 * Debian's NUT with its dummy-ups driver, set up with the recipe of the manual. One host is the UPS computer, and the nodes are
 * its secondaries. The recipe's files and commands are read from the manual, and only its example names and its timer are replaced.
 */
import assert from 'node:assert/strict';
import { appendFileSync, copyFileSync, existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { until } from '../../../agent/os/wait.ts';
import { buildCommand } from '../../../build/command-bundle.ts';
import { project } from '../../../build/project.ts';
import type { HostLab } from '../lab/host-lab.ts';
import type { Host } from '../lab/host.ts';
import { SHARED_DIRECTORY } from '../lab/rack.ts';

const PACKAGES = `${SHARED_DIRECTORY.onHosts}/nut`;
const LOGIN = 'only-for-tests';
const SCHEDULE = '/etc/nut/upssched.conf';
/** For a whole shutdown or start on a busy machine. */
const CYCLE_MS = 480_000;

const DOWNLOAD = `set -e
mkdir -p ${PACKAGES}/partial
apt-get -qq -o Acquire::Languages=none update
apt-get -qqy --no-install-recommends --download-only -o Dir::Cache::archives=${PACKAGES} install nut-client nut-server`;

/** The packages start nothing that lasts until nut.conf names a mode. */
const install = (without: string): string =>
  `ls ${PACKAGES}/*.deb | grep -v '${without}' | DEBIAN_FRONTEND=noninteractive xargs dpkg --force-unsafe-io --install`;

/** What the user has before the recipe. The host has no other networks than those of its lab. */
const SET_UP_PRIMARY = String.raw`set -e
cd /etc/nut
echo MODE=netserver > nut.conf
printf 'ups.status: OL\n' > myups.dev
printf 'pollinterval = 1\n[myups]\ndriver = dummy-ups\nport = /etc/nut/myups.dev\n' > ups.conf
echo 'LISTEN 0.0.0.0' > upsd.conf
printf '[%s]\npassword = ${LOGIN}\nupsmon %s\n' primary primary secondary secondary > upsd.users
printf '[mains]\npassword = ${LOGIN}\nactions = SET\n' >> upsd.users
echo 'MONITOR myups@localhost 1 primary ${LOGIN} primary' >> upsmon.conf
sed -i 's/^POLLFREQ\(ALERT\)\? .*/POLLFREQ\1 1/' upsmon.conf
systemctl restart nut-driver-enumerator nut-server
timeout 60 sh -c 'until upsc myups ups.status | grep -x OL; do sleep 1; done'`;

const setUpSecondary = ({ address }: Host): string => `set -e
echo MODE=netclient > /etc/nut/nut.conf
echo 'MONITOR myups@${address} 1 secondary ${LOGIN} secondary' >> /etc/nut/upsmon.conf`;

/** The code blocks under a heading of the manual. */
function readBlocks(heading: string): string[] {
  const manual = readFileSync(join(project, 'agent/manual/scripts.md'), 'utf8');
  const section = manual.split(/^##+ /m).find((text) => text.startsWith(`${heading}\n`)) ?? assert.fail(heading);
  return Array.from(section.matchAll(/^```\w*\n([^]*?)^```$/gm), ([, block = '']) => block);
}

/** A block that names a file is added to it, in place of the lines with the same settings. Any other block has commands. */
async function followRecipe(host: Host, blocks: readonly string[]): Promise<void> {
  for (const block of blocks) {
    const file = /^# (\/\S+)$/m.exec(block)?.[1];
    if (file === undefined) {
      await host.runOnConsole(`set -e\n${block}`);
      continue;
    }
    const path = host.path(file);
    const settings = new Set(block.match(/^[A-Z]+(?= )/gm));
    const lines = existsSync(path) ? readFileSync(path, 'utf8').split(/(?<=\n)/) : [];
    writeFileSync(path, [...lines.filter((line) => !settings.has(line.split(' ')[0] ?? '')), block].join(''));
  }
}

/** Root gets the command of this checkout, the lab's key and the host keys. The user nut gets none of them. */
async function installCommand(lab: HostLab, host: Host): Promise<void> {
  const folder = '/opt/ringmaster';
  mkdirSync(host.path(folder));
  copyFileSync(process.execPath, host.path(`${folder}/node`));
  await buildCommand(host.path(`${folder}/command.cjs`));
  const launcher = `#!/bin/sh\nexec ${folder}/node ${folder}/command.cjs "$@"\n`;
  writeFileSync(host.path('/usr/bin/ringmaster'), launcher, { mode: 0o755 });
  copyFileSync(lab.identityFile, host.path('/root/.ssh/id_ed25519'));
  appendFileSync(host.path('/root/.ssh/known_hosts'), readFileSync(lab.knownHostsFile));
}

export class Ups {
  readonly computer: Host;
  readonly #nodes: readonly Host[];
  /** The names of the hosts that have gone off since the last `powerOn`, oldest first. */
  #wentOff: string[] = [];
  #journal = '';

  private constructor(computer: Host, nodes: readonly Host[]) {
    this.computer = computer;
    this.#nodes = nodes;
    for (const host of [computer, ...nodes]) host.onPowerOff(() => this.#wentOff.push(host.name));
  }

  /** All hosts must be on, and the UPS computer must have no package that a node lacks. */
  static async install(lab: HostLab, computer: Host, nodes: readonly Host[], cluster: string): Promise<Ups> {
    await Promise.all([computer.runOnConsole(DOWNLOAD), installCommand(lab, computer)]);
    const targets = nodes.slice(0, 2).map(({ name }) => name);
    const withNames = (block: string): string =>
      block.replaceAll('pve1 pve2', targets.join(' ')).replaceAll('mycluster', cluster);
    await Promise.all([
      computer.runOnConsole(`${install('^$')} && ${SET_UP_PRIMARY}`),
      ...nodes.map((node) => node.runOnConsole(`${install('nut-server\\|udev')} && ${setUpSecondary(computer)}`)),
    ]);
    await followRecipe(computer, readBlocks('On the UPS computer').map(withNames));
    await Promise.all(nodes.map((node) => followRecipe(node, readBlocks('On each node'))));
    const ups = new Ups(computer, nodes);
    await ups.#waitForClients();
    return ups;
  }

  /** Goes on battery, and resolves when upsmon knows it. The recipe's timer runs for `timerS`. */
  async loseMains(timerS: number, status: 'OB' | 'OB LB' = 'OB'): Promise<void> {
    await this.#waitForClients();
    await this.computer.runOnConsole(`sed -i -E 's/^(AT ONBATT .*) [0-9]+$/\\1 ${timerS}/' ${SCHEDULE}`);
    await this.#report(status, 'on battery');
  }

  restoreMains(): Promise<void> {
    return this.#report('OL', 'on line power');
  }

  /** Whether the UPS computer has begun to shut the cluster down since its boot. */
  async hasBegun(): Promise<boolean> {
    return (await this.#readUnit('ups-shutdown', 'ExecMainStartTimestampMonotonic')) !== '0';
  }

  async waitUntil(what: string, isDone: () => boolean | Promise<boolean>): Promise<void> {
    if (!(await until(isDone, CYCLE_MS, 1000))) assert.fail(`Timeout: ${what}\n${await this.readJournal()}`);
  }

  /** Resolves when NUT would switch the UPS off. Each node must have powered itself off before that. */
  async waitUntilOff(): Promise<void> {
    await this.waitUntil('the UPS computer powers off', () => this.readJournal().then(() => !this.computer.isOn));
    console.log(this.#journal);
    assert.deepEqual(
      this.#nodes.flatMap(({ isOn, name }) => (isOn ? name : [])),
      [],
      'nodes lose their power while they run',
    );
    assert.equal(this.#wentOff.at(-1), this.computer.name);
    const flag = /^POWERDOWNFLAG "?([^"\s]+)/m.exec(readFileSync(this.computer.path('/etc/nut/upsmon.conf'), 'utf8'));
    assert.ok(existsSync(this.computer.path(flag?.[1] ?? assert.fail('no POWERDOWNFLAG'))), 'the UPS stays on');
  }

  /** The power returns. Resolves when the UPS computer is up. */
  async powerOn(): Promise<void> {
    this.#wentOff = [];
    for (const node of this.#nodes) node.powerOn();
    await this.computer.start();
  }

  /** Resolves to the exit code of `ringmaster start`, which the UPS computer runs at its boot. */
  async waitForStart(): Promise<number> {
    const hasEnded = async (): Promise<boolean> =>
      Number(await this.#readUnit('ups-start', 'ExecMainExitTimestampMonotonic')) > 0;
    await this.waitUntil('ringmaster start ends', hasEnded);
    console.log(await this.readJournal());
    return Number(await this.#readUnit('ups-start', 'ExecMainStatus'));
  }

  /** Of the present boot of the UPS computer. While that is off, it is the one that was read last. */
  async readJournal(): Promise<string> {
    const read = 'journalctl --boot --no-hostname --unit nut-monitor --unit ups-shutdown --unit ups-start';
    const { code, stdout } = await this.computer.attemptOnConsole(read);
    if (code === 0) this.#journal = stdout;
    return this.#journal;
  }

  async #readUnit(unit: string, property: string): Promise<string> {
    return (await this.computer.runOnConsole(`systemctl show --value --property ${property} ${unit}`)).trim();
  }

  async #waitForClients(): Promise<void> {
    const expected = [this.computer, ...this.#nodes].filter(({ isOn }) => isOn).length;
    const list = (): Promise<{ stdout: string }> => this.computer.attemptOnConsole('upsc -c myups | sort -u | wc -l');
    await this.waitUntil('each upsmon logs in', async () => Number((await list()).stdout) >= expected);
  }

  async #report(status: string, message: string): Promise<void> {
    const count = async (): Promise<number> => (await this.readJournal()).split(`localhost ${message}`).length;
    const before = await count();
    await this.computer.runOnConsole(`upsrw -s 'ups.status=${status}' -u mains -p ${LOGIN} myups`);
    await this.waitUntil(`upsmon reports "${message}"`, async () => (await count()) > before);
  }
}
