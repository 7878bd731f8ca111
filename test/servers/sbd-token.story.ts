/**
 * Three nodes with diskless sbd and its default watchdog timeout of 5 s lose one node, with ever longer token timeouts. No survivor
 * may be reset, although token + consensus is far longer than the watchdog timeout.
 */
import { newConf, setConfigVersion, setValue } from '../../agent/core/conf/index.ts';
import { assertResets, haHas, onEach, runsOn, scene } from './cluster.ts';
import { m1, m2, m3, servers, type Server } from './servers.ts';

const NODES = [m1, m2, m3];
const WATCHDOG_S = 5;
const CONF = newConf({
  clusterName: 'story',
  transport: 'knet',
  secauth: 'off',
  nodes: NODES.map(({ address, name, number }) => ({
    name,
    nodeId: Number(number),
    votes: 1,
    addresses: [{ link: 0, address }],
  })),
});
const EVENTS = {
  detected: /A processor failed/,
  'new membership': /A new membership .* left/,
  fenced: /Peer \S+ was terminated/,
  restarted: /Result of start operation for work/,
};

async function findDc(): Promise<Server> {
  const [, name] = await m1.shows('crmadmin --dc_lookup', /: (m\d)/);
  return NODES.find((node) => node.name === name) ?? m1;
}

async function printTimes(survivors: readonly Server[], cutMs: number): Promise<void> {
  const since = `journalctl -o short-unix --since @${Math.floor(cutMs / 1000)}`;
  const lines = (await Promise.all(survivors.map((node) => node.run(since)))).join('').split('\n').sort();
  const times = Object.entries(EVENTS).map(([event, pattern]) => {
    const seconds = Number.parseFloat(lines.find((line) => pattern.test(line)) ?? '') - cutMs / 1000;
    return `${event} ${seconds.toFixed(1)} s`;
  });
  console.log(`After the power cut: ${times.join(', ')}.`);
}

scene('Pacemaker runs a resource, and fences through the watchdog', async () => {
  await servers('up', '3');
  await onEach(NODES, async (node) => {
    await node.write('/etc/corosync/corosync.conf', CONF);
    await node.write('/etc/modules-load.d/softdog.conf', 'softdog\n');
    await node.run(`sed -i 's/^SBD_WATCHDOG_TIMEOUT=.*/SBD_WATCHDOG_TIMEOUT=${WATCHDOG_S}/' /etc/default/sbd
      modprobe softdog; systemctl -q enable sbd corosync pacemaker; sync; systemctl start pacemaker`);
  });
  await haHas(m1, NODES);
  await m1.run(`crm_attribute --name stonith-watchdog-timeout --update ${2 * WATCHDOG_S}
    cibadmin --create --scope resources --xml-text '<primitive id="work" class="ocf" provider="pacemaker" type="Dummy"/>'`);
  await runsOn(m1, 'work', NODES);
  assertResets(NODES, [0, 0, 0]);
});

const CUTS = [
  [3000, 'the DC'],
  [10_000, 'another node'],
  [30_000, 'the DC'],
] as const;

for (const [index, [token, role]] of CUTS.entries())
  scene(`with token ${token}, the loss of ${role} resets no survivor`, async () => {
    const conf = setConfigVersion(setValue(CONF, 'totem', 'token', String(token)), index + 2);
    await onEach(NODES, async (node) => {
      await node.write('/etc/corosync/corosync.conf', conf);
      await node.run('sync');
    });
    await m1.run('corosync-cfgtool -R; corosync-cfgtool -R');
    const dc = await findDc();
    const victim = role === 'the DC' ? dc : (NODES.find((node) => node !== dc) ?? m1);
    const [first = m1, second = m2] = NODES.filter((node) => node !== victim);
    await first.run(`cibadmin --replace --scope constraints --xml-text \\
      '<constraints><rsc_location id="home" rsc="work" node="${victim.name}" score="100"/></constraints>'`);
    await runsOn(first, 'work', [victim]);
    const cutMs = Date.now();
    await servers('power-off', victim.number);
    await runsOn(first, 'work', [first, second]);
    await printTimes([first, second], cutMs);
    assertResets(NODES, [0, 0, 0]);
    await servers('power-on', victim.number);
    await haHas(first, NODES);
  });
