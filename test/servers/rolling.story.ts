/** Three nodes under HA get a real update from a repository on m4, and really reboot, while a machine writes. */
import assert from 'node:assert/strict';
import { publishScript, type OwnPackage } from '../unit/updates/own-repository.ts';
import { assertResets, onEach, runsOn, scene } from './cluster.ts';
import { longestPause, NODES, runMachineUnderHa, writes } from './machine-under-ha.ts';
import { m1, m2, m3, m4 } from './servers.ts';

/** The turn of the machine's node takes nine minutes, because each start of QEMU costs these servers 40 s. */
const TURN_MS = 720_000;

const tool = (version: string): OwnPackage => ({
  name: 'tool',
  version,
  files: { '/etc/tool.conf': `shipped with ${version}\n` },
  postinst: 'echo tool > /run/reboot-required.pkgs; touch /run/reboot-required',
});

let boots: string[] = [];

scene('three nodes put a machine on NFS under HA', runMachineUnderHa);

scene('the repository offers an update of a package whose file the nodes have changed', async () => {
  await m4.run(`${publishScript('/srv/nfs/packages', [tool('1')])}
    ${publishScript('/srv/nfs/packages', [tool('2')])}
    systemd-run -q python3 -m http.server --bind ${m4.address} --directory /srv/nfs/packages 8000`);
  await onEach(NODES, (node) =>
    node.run(`rm -f /etc/apt/sources.list.d/* /etc/apt/apt.conf.d/*prox*
      echo 'deb [trusted=yes] http://${m4.address}:8000 ./' > /etc/apt/sources.list
      pvesm status; dpkg -i /mnt/pve/nas/packages/tool_1_all.deb; echo changed > /etc/tool.conf`),
  );
  boots = await Promise.all(NODES.map((node) => node.bootId()));
});

scene('one command updates and reboots all nodes, and no session follows it', async () => {
  assert.match(await m1.run('pvecm rolling update --detach'), /3\. m1\n +VM 100 .*migrates live to m\d/);
  for (const [asked, node] of [
    [m1, m2],
    [m1, m3],
    [m2, m1],
  ] as const) {
    const ended = new RegExp(`"name":"${node.name}","state":"done"|"pause":\\{`);
    const { input } = await asked.shows('cat /etc/pve/ringmaster/rolling.json', ended, TURN_MS);
    assert.match(input, /"pause":null/);
  }
  await m3.shows('pvecm rolling status', /^Maintenance is done\.$/m);
});

scene('each node has the update and its own file, and the machine is at home and was never restarted', async () => {
  for (const [index, node] of NODES.entries()) {
    const state = "dpkg-query -W -f='${Version} ' tool; cat /etc/tool.conf; test ! -e /run/reboot-required";
    assert.equal(await node.run(state), '2 changed\n');
    assert.notEqual(await node.bootId(), boots[index]);
  }
  await runsOn(m2, 'vm-100', [m1]);
  await writes(1);
  assertResets(NODES, [0, 0, 0]);
  console.log(`The longest time between two writes of the machine was ${(await longestPause()).toFixed(1)} s.`);
  const told = await m2.run('pvecm explain');
  for (const { name } of NODES) assert.match(told, new RegExp(`Ringmaster rebooted ${name} for maintenance`));
});
