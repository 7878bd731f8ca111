/** A node with our agent is off on purpose during a change, is woken by etherwake, and fetches the change by itself. */
import assert from 'node:assert/strict';
import { protect } from '../../../agent/core/conf/encryption.ts';
import { BUNDLED, type EngineKind } from '../../../agent/core/conf/engines.ts';
import { presentAgent } from '../app-on-host.ts';
import type { HostLab } from '../lab/host-lab.ts';
import { OffSession, RUNNING, withToken } from './off-session.ts';

/** Prints the payload of the next Wake-on-LAN frame (EtherType 0x0842) in hexadecimal. */
const LISTEN = `timeout 60 perl -e 'socket(S, 17, 3, 0x4208) or die $!; open(F, ">/root/listening"); recv(S, $_, 200, 0); print unpack("H*", substr($_, 14))'`;

/** The three hosts of the lab must be a healthy cluster. */
export async function checkNodeThatIsOff(lab: HostLab, engine: EngineKind): Promise<void> {
  const [hp1, hp2, hp3] = lab.hosts;
  assert.ok(hp1 && hp2 && hp3);
  await hp2.run('apt-get install -qy etherwake || { apt-get update -q && apt-get install -qy etherwake; }');
  const on = await OffSession.open(lab, await presentAgent());
  try {
    await hp3.cutPower();
    await on.waitFor('an alarm', ({ health }) => health.level === 'degraded');
    await on.mark();
    await on.waitUntilCalm();
    await assert.rejects(
      on.plan((text) => protect(text, 'none')),
      /Start hp3 before this change/,
    );
    const { text, version } = await on.applyAndKeep(withToken(4500));

    await hp2.run('echo "02:00:00:00:00:03 hp3" > /etc/ethers');
    const frame = hp1.run(LISTEN);
    await hp1.run('timeout 30 sh -c "until [ -e /root/listening ]; do sleep 0.2; done"');
    const { operation } = await on.app.api.wakeNode(on.cluster.id, 3);
    assert.equal(await frame, 'ff'.repeat(6) + '020000000003'.repeat(16));
    await hp3.start();
    await on.succeeded(({ id }) => id === operation);
    await on.waitUntilWhole();
    assert.equal(await hp3.run('cat /etc/corosync/corosync.conf'), text);
    assert.match(await hp3.run('pvecm status'), /^Nodes: +3$/m);
    if (engine !== BUNDLED) assert.equal(await hp3.run(RUNNING), `4500 ${version} 3\n`);
  } finally {
    on.close();
  }
}
