/**
 * `npm run bench -- forecast`: the answer to "What if this node fails?" on Pacemaker, from the start of the node's script until the app has
 * read its output. It takes turns with one call of `crm_simulate --node-fail` on the same CIB.
 */
import assert from 'node:assert/strict';
import { mkdtempDisposableSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { failureScript, readFailureSimulation } from '../../agent/core/pacemaker/simulate-failure.ts';
import { runProgram } from '../../agent/os/run-program.ts';
import { median } from './ring-measures.ts';

const ROUNDS = 3;
const SIZES = [
  [2, 10],
  [3, 100],
  [16, 500],
  [32, 3000],
] as const;

const repeat = (length: number, format: (number: number) => string): string =>
  Array.from({ length }, (_, index) => format(index + 1)).join('\n');

/** Only the node that runs a resource has probed it. A real CIB has that line for every node, and is larger still. */
function formatCib(head: string, nodes: number, resources: number): string {
  const toHistory = (id: number): string =>
    `<lrm_resource id="r${id}" class="ocf" provider="pacemaker" type="Dummy"><lrm_rsc_op id="r${id}_last_0" operation="start"
      operation_key="r${id}_start_0" call-id="${id}" rc-code="0" op-status="0" interval="0"/></lrm_resource>`;
  const toState = (node: number): string =>
    `<node_state id="${node}" uname="n${node}" in_ccm="true" crmd="online" join="member" expected="member"><lrm id="${node}"><lrm_resources>
      ${repeat(resources, (id) => (id % nodes === node % nodes ? toHistory(id) : ''))}</lrm_resources></lrm></node_state>`;
  return `${head} have-quorum="1" dc-uuid="1"><configuration><crm_config><cluster_property_set id="options">
    <nvpair id="probes" name="enable-startup-probes" value="false"/><nvpair id="policy" name="no-quorum-policy" value="ignore"/></cluster_property_set></crm_config>
    <nodes>${repeat(nodes, (id) => `<node id="${id}" uname="n${id}"/>`)}</nodes>
    <resources><primitive id="power" class="stonith" type="fence_ipmilan"/>
    ${repeat(resources, (id) => `<primitive id="r${id}" class="ocf" provider="pacemaker" type="Dummy"/>`)}</resources><constraints/>
    <rsc_defaults><meta_attributes id="defaults"><nvpair id="sticky" name="resource-stickiness" value="1"/></meta_attributes></rsc_defaults>
    </configuration><status>${repeat(nodes, toState)}</status></cib>`;
}

export async function benchForecast(): Promise<void> {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'ringmaster-bench-'));
  const file = join(folder.path, 'cib.xml');
  const shell = (script: string): Promise<string> =>
    runProgram('sh', ['-c', `PATH=$PATH:/usr/sbin\n${script}`], { env: { CIB_file: file }, timeoutMs: 300_000 });
  const [head = ''] = (await shell('cibadmin --empty')).split('>');
  const script = failureScript({ isQuorate: true, lost: [{ name: 'n2', nodeId: 2 }] });
  for (const [nodes, resources] of SIZES) {
    writeFileSync(file, formatCib(head, nodes, resources));
    const rows = Object.entries({
      crm_simulate: () => shell('crm_simulate --xml-file "$CIB_file" --run --node-fail n2 >/dev/null'),
      ours: async () => assert.ok(readFailureSimulation(await shell(script))?.transition.actions.length),
    }).map(([name, ask]) => ({ name, ask, times: [] as number[] }));
    for (let round = 0; round < ROUNDS; round += 1)
      for (const { ask, times } of rows) {
        const startedMs = performance.now();
        await ask();
        times.push((performance.now() - startedMs) / 1000);
      }
    const figures = rows.map(({ name, times }) => `${name} ${median(times).toFixed(2)} s`);
    console.log(`${nodes} nodes, ${resources} resources: ${figures.join(', ')}`);
  }
}
