/** Tests which line of lxc's log is shown for a failed start. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { causeInLog } from '../../../agent/guests/container/container-runner.ts';

/** Lines of lxc 5.0.2 on a host whose cgroups are read-only. */
const LOG = `lxc-start 201 20261226152903.943 ERROR    utils - ../src/lxc/utils.c:safe_mount:1220 - No such file or directory - Failed to mount "/sys/fs/fuse/connections" onto "/usr/lib/x86_64-linux-gnu/lxc/rootfs/sys/fs/fuse/connections"
lxc-start 201 20261226152903.944 ERROR    cgfsng - ../src/lxc/cgroups/cgfsng.c:cgfsng_setup_limits_legacy:3165 - No such file or directory - Failed to set "devices.deny" to "a"
lxc-start 201 20261226152903.944 ERROR    start - ../src/lxc/start.c:lxc_spawn:1893 - Failed to setup legacy device cgroup controller limits
lxc-start 201 20261226152903.944 ERROR    lxc_start - ../src/lxc/tools/lxc_start.c:main:306 - The container failed to start
lxc-start 201 20261226152903.947 ERROR    start - ../src/lxc/start.c:__lxc_start:2107 - Failed to spawn container "201"
`;

test('the cause is shown, and not a harmless error before it', () => {
  assert.equal(causeInLog(LOG), 'lxc-start: Failed to setup legacy device cgroup controller limits');
  assert.equal(causeInLog(''), null);
});
