/** The split-brain matrix on our agent, with a service that its HA manages. */
import assert from 'node:assert/strict';
import { until } from '../../../agent/os/wait.ts';
import { COROSYNC_PACKAGES, installOnHosts } from '../agent-target.ts';
import { presentAgent } from '../app-on-host.ts';
import { HostLab, RUN_LOG } from '../lab/host-lab.ts';
import { PowerSwitch } from '../power-switch.ts';
import { describeMatrix } from './split-brain/matrix.ts';
import { describePacemakerSides } from './split-brain/pacemaker-sides.ts';
import { BACKUPS, NAME, type SplitTarget } from './split-brain/target.ts';

const log = (event: string): string => `/bin/sh -c 'echo "$$(date +%%s%%3N) ${event} ticker %H" >> ${RUN_LOG}'`;
const INSTALL_SERVICE = `cat > /etc/systemd/system/ticker.service <<'END'
[Service]
ExecStartPre=${log('start')}
ExecStart=/bin/sleep infinity
ExecStopPost=${log('stop')}
END
systemctl daemon-reload`;

async function open(): Promise<SplitTarget> {
  const lab = await HostLab.up(3, COROSYNC_PACKAGES);
  const [hp1, hp2, hp3] = lab.hosts;
  assert.ok(hp1 && hp2 && hp3);
  const nodes = [hp1, hp2, hp3] as const;
  await installOnHosts(lab, nodes, true);
  const power = await PowerSwitch.install(nodes);
  await hp1.run(`pvecm create lab --engine corosync --link0 ${hp1.address}`);
  for (const host of [hp2, hp3]) {
    await lab.allowLogin(host, hp1);
    await host.run(`pvecm add ${hp1.address} --link0 ${host.address}`);
  }
  await Promise.all(nodes.map((host) => host.run(INSTALL_SERVICE)));
  await hp1.run('pvecm ha add service:ticker --fence fence_lab');
  const sides = describePacemakerSides(lab, nodes, power, ['ticker']);
  return {
    ...sides,
    bundleDirectory: await presentAgent(),
    prepare: async () => assert.ok(await until(async () => (await sides.findProblem()) === null, 120_000, 1000)),
    forceQuorum: 'pvecm expected 1',
    data: {
      write: (name, count) =>
        `timeout 60 sh -c '[ -e /etc/pve/.members ] && for n in $(seq ${count}); do echo $n > /etc/pve/${name}.txt || exit; done'`,
      list: `ls /etc/pve | grep -oP '${NAME}(?=\\.txt)'`,
      listBackups: `find ${BACKUPS} -name 'config.db*' -exec cat {} + | grep -aoP '${NAME}(?=\\.txt)'`,
    },
    async close() {
      await power.close();
      await lab.down();
    },
  };
}

describeMatrix('a split brain of our agent', ['hold', 'stop'], open);
