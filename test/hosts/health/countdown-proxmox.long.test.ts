/** On Proxmox VE, the countdown of a node that has lost /etc/pve ends when its watchdog resets it. */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { until } from '../../../agent/os/wait.ts';
import { ProceduresOnPve } from '../adopted/proxmox/procedures-on-pve.ts';
import { whyNoHosts } from '../lab/host-lab.ts';
import { NODES } from '../proxmox/pve-hosts.ts';

const FAULTS = {
  hp2: 'systemctl stop pve-cluster',
  // A pmxcfs that stops unmounts before it exits. The open directory keeps it in that state.
  hp3: 'systemd-run --quiet --working-directory=/etc/pve sleep 300 && sleep 1 && umount --lazy /etc/pve && pidof pmxcfs',
};

/** The last keepalive is up to 10 s older than the fault, and the reset follows 10 s after the watchdog has expired. */
const EARLY_S = 20;
/** The app looks at /etc/pve every 6 s. */
const LATE_S = 10;

describe('the countdown to a reset on Proxmox VE', { skip: whyNoHosts() }, () => {
  let on: ProceduresOnPve;

  before(async () => {
    on = await ProceduresOnPve.up({ hasShortHaRounds: true });
    const { hosts } = on;
    await hosts.waitUntilWritable();
    await hosts.cluster.addGuests([2, 3].map((n) => ({ vmid: 100 + n, node: hosts.get(`hp${n}`), isHa: true })));
    await on.addHosts(NODES);
  });
  after(() => on?.remove());

  test('starts at the loss of /etc/pve, and not at an earlier change of the processes', async (t) => {
    await sleep(40_000);
    await Promise.all(Object.entries(FAULTS).map(([name, command]) => on.run(name, command)));
    const errors = await Promise.all(
      Object.keys(FAULTS).map(async (name) => {
        const announced = () => on.cluster.members.find((member) => member.name === name)?.resetsAtMs;
        assert.ok(await until(() => announced() !== undefined, 30_000, 200), `${name}: ${on.cluster.health.headline}`);
        const announcedMs = announced() ?? 0;
        assert.ok(await until(() => on.hosts.cluster.resets.some(({ node }) => node === name), 100_000, 200));
        const earlyS = Math.round((Date.now() - announcedMs) / 1000);
        t.diagnostic(`${name} was reset ${earlyS} s after the announced time`);
        return earlyS > EARLY_S || earlyS < -LATE_S ? `${name}: ${earlyS} s` : [];
      }),
    );
    assert.deepEqual(errors.flat(), []);
  });
});
