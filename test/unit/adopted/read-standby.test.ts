/** The standby that Pacemaker and Proxmox VE keep themselves. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { pacemakerStandby, proxmoxStandby } from '../../../agent/inspect/observation/read-standby.ts';

/** CIB_STANDBY printed this with cibadmin 2.1.5, after crm_attribute had set the attributes. */
const PRINTED = `<xpath-query>
  <node id="1" uname="a">
    <instance_attributes id="nodes-1">
      <nvpair id="nodes-1-standby" name="standby" value="on"/>
      <nvpair id="nodes-1-ringmaster-standby" name="ringmaster-standby" value="on"/>
    </instance_attributes>
  </node>
  <node id="4" uname="d">
    <instance_attributes id="nodes-4">
      <nvpair id="nodes-4-standby" name="standby" value="TRUE"/>
    </instance_attributes>
  </node>
  <transient_attributes id="3">
    <instance_attributes id="status-3">
      <nvpair id="status-3-standby" name="standby" value="on"/>
    </instance_attributes>
  </transient_attributes>
</xpath-query>
`;

test('Pacemaker has a standby of the app, of an administrator, and until a reboot', () => {
  const found = pacemakerStandby(PRINTED).map(({ isForeign, nodeId }) => `${nodeId} ${isForeign}`);
  assert.deepEqual(found, ['1 false', '4 true', '3 true']);
  assert.deepEqual(pacemakerStandby(''), []);
});

test('Proxmox VE has the requests for maintenance in the status of its manager', () => {
  const members = [1, 2].map((nodeId) => ({ nodeId, name: `pve${nodeId}` }));
  // flush_master_status in src/PVE/HA/Manager.pm writes this field.
  const status = '{"node_request":{"pve1":{},"pve2":{"maintenance":1}}}';
  assert.deepEqual(proxmoxStandby(status, members), [{ nodeId: 2, sinceMs: null, by: null }]);
  assert.deepEqual(proxmoxStandby('', members), []);
  assert.equal(proxmoxStandby('{"node_req', members), undefined);
});
