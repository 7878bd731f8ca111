/** Runs the job's functions for Pacemaker with Pacemaker's own tools on a CIB file, which has a guest node, a remote node and a bundle. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { SHUTDOWN_SHELL } from '../../../electron/host/node-scripts/scripts.ts';

const primitive = (id: string, body = '', type = 'Dummy'): string =>
  `<primitive id="${id}" class="ocf" provider="pacemaker" type="${type}">${body}</primitive>`;
const meta = (id: string, name: string, value: string): string =>
  `<meta_attributes id="${id}-meta"><nvpair id="${id}-${name}" name="${name}" value="${value}"/></meta_attributes>`;
const prefer = (id: string, node: string): string =>
  `<rsc_location id="${id}-on" rsc="${id}" node="${node}" score="100"/>`;

const REMOTES = ['guest1', 'far', 'box-0'];

const CIB = `<cib validate-with="pacemaker-3.7" epoch="1" num_updates="0" admin_epoch="0" have-quorum="1" dc-uuid="1"><configuration>
<crm_config/><nodes><node id="1" uname="hp1"/><node id="2" uname="hp2"/>
${REMOTES.map((name) => `<node id="${name}" uname="${name}" type="remote"/>`).join('')}</nodes><resources>
<primitive id="power" class="stonith" type="fence_dummy"/>
${primitive('machine', meta('machine', 'remote-node', 'guest1'))}${primitive('far', '', 'remote')}
${primitive('inner')}${primitive('outer')}
${primitive('app', '<operations><op id="app-stop" name="stop" interval="0" on-fail="fence"/></operations>')}
${primitive('mail', `<operations><op id="mail-stop" name="stop" interval="0">${meta('mail', 'on-fail', 'fence')}</op></operations>`)}
${primitive('web')}
<bundle id="box"><podman image="none" replicas="1"/><network control-port="3122"/>${primitive('boxed')}</bundle>
</resources><constraints>
${['machine', 'far', 'app', 'mail', 'web', 'box'].map((id) => prefer(id, 'hp1')).join('')}${prefer('inner', 'guest1')}${prefer('outer', 'far')}
</constraints><op_defaults>${meta('own', 'on-fail', 'fence')}</op_defaults></configuration><status>
${REMOTES.map((name) => `<node_state id="${name}" uname="${name}" remote_node="true" in_ccm="true"/>`).join('')}
</status></cib>`;

/** The scheduler stands in for the cluster: `settle` applies its plan to the file. */
const SETUP = `kind=pacemaker prefix=ringmaster-shutdown-a1 self=1 nodes='1 2'
crm_node() { echo hp1; }
limited() { shift; "$@"; }
settle() { for _ in 1 2 3; do crm_simulate --quiet --xml-file "$CIB_file" --simulate --save-output "$CIB_file" "$@" > /dev/null 2>&1; set --; done; }`;

const hasTools = spawnSync('sh', ['-c', 'PATH=$PATH:/usr/sbin command -v crm_simulate']).status === 0;

describe('the resources of a cluster shutdown', { skip: !hasTools && 'needs pacemaker-cli-utils' }, () => {
  let directory: string;

  function run(script: string): string {
    const env = { PATH: '/usr/bin:/bin', CIB_file: join(directory, 'cib.xml') };
    const input = `${SHUTDOWN_SHELL}\n${SETUP}\n${script}`;
    const { status, stderr, stdout } = spawnSync('sh', ['-c', input, 'sh', directory], { encoding: 'utf8', env });
    assert.equal(status, 0, stdout + stderr);
    return stdout.trim();
  }

  before(() => {
    directory = mkdtempSync(join(tmpdir(), 'ringmaster-resources-'));
    writeFileSync(join(directory, 'cib.xml'), CIB);
    writeFileSync(join(directory, 'settings'), '');
    run('settle --node-up hp1 --node-up hp2');
  });
  after(() => rmSync(directory, { recursive: true }));

  test('the record has the resources of guest and remote nodes, and its constraints are valid', () => {
    const recorded = run('record_resources && cat "$dir/resources"').split('\n');
    for (const line of ['guest1 hp1 single', 'inner guest1 single', 'outer far single', 'boxed box-0 cloned'])
      assert.ok(recorded.includes(line), recorded.join());
    assert.match(run('cibadmin --query --scope constraints'), /place-inner" rsc="inner" node="guest1"/);
  });

  test('before the election of a DC, only the nodes outside the partition await a fencing', () => {
    const nodes = ['hp1', 'hp10', 'hp2'].map((name) => `<node name="${name}" unclean="true" type="member"/>`);
    const status = ['<cluster_options stonith-enabled="true"/>', ...nodes].join('\n');
    assert.equal(run(`read_status() { echo '${status}'; }\nlist_unfenced`), 'hp10 hp2');
  });

  test('an instance on another node counts as started, and a failed resource does not', () => {
    run('cp "$CIB_file" "$dir/saved.xml"');
    run(`cibadmin --modify --scope constraints --xml-text '<rsc_location id="box-on" score="-INFINITY"/>' && settle`);
    assert.match(run('read_resources | list_active'), /^box-podman-0 (hp2|far) /m);
    assert.equal(run('list_missing_resources'), '');
    run('crm_simulate -Q -x "$CIB_file" --op-inject inner_monitor_10000@guest1=7 --save-output "$CIB_file"');
    // Pacemaker recovers a guest node by restarting its machine.
    assert.equal(run('list_missing_resources'), 'inner\nmachine');
    run('cp "$dir/saved.xml" "$CIB_file"');
  });

  test('no failed stop fences a node, and each operation gets its on-fail back', () => {
    const former = run('cibadmin --query --scope resources');
    const plansFencing = (id: string): boolean =>
      /Fence /.test(run(`crm_simulate -x "$CIB_file" --run --op-inject ${id}_stop_0@hp1=1 2>&1`));
    const ids = ['app', 'mail', 'web'];
    assert.deepEqual(ids.filter(plansFencing), ids);
    run('stop_resources');
    assert.deepEqual(ids.filter(plansFencing), []);
    run('set_on_fail');
    assert.equal(run('cibadmin --query --scope resources'), former);
  });
});
