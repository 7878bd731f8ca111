/** Forecasts removals with Pacemaker's real tools, which read a file in place of a cluster. */
import assert from 'node:assert/strict';
import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, describe, test } from 'node:test';
import { CRM_MON } from '../../../agent/core/pacemaker/scheduler.ts';
import { runProgram } from '../../../agent/os/run-program.ts';
import {
  forecastResources,
  removalScript,
  unknownForecast,
} from '../../../electron/host/drivers/pacemaker/membership/resource-forecast.ts';
import { sceneOf } from '../../unit/health/pacemaker-answers.ts';

const skip = !existsSync('/usr/sbin/crm_simulate')
  ? 'needs pacemaker-cli-utils'
  : process.getuid?.() !== 0 && 'needs root, for a private mount';

const IDS = [1, 2, 3];
const CONFIGURATION = `<configuration><crm_config/>
<nodes>${IDS.map((id) => `<node id="${id}" uname="hp${id}"/>`).join('')}</nodes>
<resources><primitive id="power" class="stonith" type="fence_dummy"/>
<group id="service"><primitive id="ip" class="ocf" provider="pacemaker" type="Dummy"/><primitive id="web" class="ocf" provider="pacemaker" type="Dummy"/></group>
<clone id="everywhere"><primitive id="ping" class="ocf" provider="pacemaker" type="Dummy"/></clone></resources>
<constraints><rsc_location id="first" rsc="service" node="hp3" score="100"/><rsc_location id="second" rsc="service" node="hp2" score="50"/>
<rsc_location id="fence" rsc="power" node="hp3" score="100"/></constraints></configuration>`;
const STATUS = IDS.map(
  (id) => `<node_state id="${id}" uname="hp${id}" in_ccm="true" crmd="online" join="member" expected="member"/>`,
).join('');

describe('the forecast of a removal', { skip }, () => {
  const folder = mkdtempSync(join(tmpdir(), 'ringmaster-forecast-'));
  const file = join(folder, 'cib.xml');
  const shell = (script: string): Promise<string> =>
    runProgram('sh', ['-c', `PATH=$PATH:/usr/sbin\n${script}`], { env: { CIB_file: file } });
  after(() => rmSync(folder, { recursive: true }));

  /** `prelude` changes the running cluster, or the tools. */
  async function forecast(state: 'member' | 'absent', prelude = '', answers: Record<string, string> = {}) {
    const [head = ''] = (await shell('cibadmin --empty')).split('>');
    writeFileSync(file, `${head} have-quorum="1" dc-uuid="1">${CONFIGURATION}<status>${STATUS}</status></cib>`);
    await shell(`crm_simulate -x ${file} -S -O ${file}.next && mv ${file}.next ${file}`);
    const scene = sceneOf(await shell(CRM_MON), answers);
    return forecastResources(
      await shell(`${prelude}\n${removalScript([3])}`),
      [{ nodeId: 3, name: 'hp3', state }],
      scene,
    );
  }

  const KILL_NODE = `cibadmin --modify --scope status --xml-text '<node_state id="3" in_ccm="false" crmd="offline" join="down"/>'`;

  test('names the resources that move, but no fence device and no clone', async () => {
    const { checks, confirmations, moves } = await forecast('member');
    assert.match(moves.join('|'), /^Pacemaker moves ip and web from hp3 to hp2\.[^|]*$/);
    assert.deepEqual([confirmations, checks.map(({ state }) => state)], [[], ['pass']]);
  });

  test('promises no move to a node that lacks the agent, or has not said whether it has it', async () => {
    const missing = { 'resource-support': 'script ocf:pacemaker:Dummy /Dummy missing\nunits\n' };
    const { checks, confirmations, moves } = await forecast('member', '', missing);
    assert.match(
      checks[0]?.detail ?? '',
      /^No remaining node can run ip and web\. db2 does not have the resource agent/,
    );
    assert.deepEqual([moves, confirmations.map(({ id }) => id)], [[], ['stop-ip-web']]);
    const unread = await forecast('member', '', { 'resource-support': '' });
    assert.match(unread.checks[0]?.detail ?? '', /^ip and web may not start on another node\. It is unknown/);
  });

  test('asks whether an unfenced node is off, also with the options of Pacemaker 2.0', async () => {
    // Neither tool of Pacemaker 2.0.1 has --output-as (tools/crm_mon.c and tools/crm_simulate.c).
    for (const tool of ['crm_mon', 'crm_simulate']) {
      const script = `#!/bin/sh\ncase "$*" in *--output-as*) echo Usage; exit 64 ;; esac\nexec /usr/sbin/${tool} "$@"\n`;
      writeFileSync(join(folder, tool), script, { mode: 0o755 });
    }
    for (const prelude of [KILL_NODE, `${KILL_NODE}\nPATH=${folder}:$PATH`]) {
      const { confirmations } = await forecast('absent', prelude);
      assert.match(confirmations.map(({ text }) => text).join(), /^hp3 is powered off\. It has not been fenced/);
    }
  });

  test('asks that of every offline node when the simulation fails', () => {
    const leaving = [
      { nodeId: 2, name: 'hp2', state: 'member' },
      { nodeId: 3, name: 'hp3', state: 'absent' },
    ] as const;
    assert.deepEqual(
      unknownForecast('no answer', leaving).confirmations.map(({ id }) => id),
      ['is-off-hp3'],
    );
  });
});
