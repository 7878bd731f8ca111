/** The rollback of a join or a removal on Pacemaker, with played hosts: after a member has died, and with a newer corosync.conf. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setConfigVersion } from '../../../agent/core/conf/edits.ts';
import { chainActions, reloadStep } from '../../../electron/host/drivers/pacemaker/crm/steps.ts';
import { stopNodeStep } from '../../../electron/host/drivers/pacemaker/membership/own-removal.ts';
import { releaseStep } from '../../../electron/host/drivers/pacemaker/membership/standby-steps.ts';
import { stopPacemaker } from '../../../electron/host/drivers/pacemaker/pcs/remove.ts';
import { restoreConf } from '../../../electron/host/drivers/pacemaker/pcs/steps.ts';
import { TrialHost } from '../../../electron/host/drivers/adopted/trial/trial-host.ts';
import type { SshConnection } from '../../../electron/host/ssh/connection.ts';
import { confOf } from '../configuration/numbered-nodes.ts';

const CONTEXT = { log: () => undefined, passwords: {} };
const CIB =
  '<cib><configuration><crm_config><cluster_property_set><nvpair name="stonith-enabled" value="false"/></cluster_property_set></crm_config></configuration></cib>';

/** Answers by the last line of a script, which follows the shell functions. Without a file, the host is dead. */
class PlayedHost extends TrialHost {
  readonly calls: { readonly line: string; readonly timeoutMs: number; readonly conf: string }[] = [];
  conf: string | null;

  constructor(nodeId: number, conf: string | null) {
    super(`node${nodeId}`, nodeId, {} as SshConnection);
    this.conf = conf;
  }

  override async shell(script: string, timeoutMs: number, stdin = ''): Promise<string> {
    if (this.conf === null) throw new Error(`${this.name} is not responding.`);
    const line =
      script
        .replace(/\n\} 2>&1.*$/, '')
        .split('\n')
        .at(-1) ?? '';
    this.calls.push({ line, timeoutMs, conf: this.conf });
    if (line.startsWith('base64')) return Buffer.from(this.conf).toString('base64');
    if (line === 'running_stack') return 'corosync\npacemaker';
    if (line.endsWith('cibadmin --query')) return CIB;
    if (!line.startsWith('restore_corosync_conf')) return '';
    this.conf = stdin;
    return 'changed';
  }

  find(pattern: RegExp) {
    return this.calls.find(({ line }) => pattern.test(line));
  }
}

const RELOAD = /corosync-cfgtool -R/;

test('the rollback of a pcs join reloads the old node list on the survivor, and names the dead member', async () => {
  const survivor = new PlayedHost(2, confOf(3));
  await assert.rejects(restoreConf([new PlayedHost(1, null), survivor], confOf(2)), /no response from node1/);
  assert.equal(survivor.find(RELOAD)?.conf, confOf(2));
});

test('a rollback with crmsh skips the dead member, and does the rest', async () => {
  const dead = new PlayedHost(1, null);
  const survivor = new PlayedHost(2, confOf(2));
  const undo = chainActions({ id: 'undo', title: 'Undo', where: dead.name }, [dead, survivor], (survivors) => [
    reloadStep('on-dead', [dead]),
    reloadStep('on-survivors', survivors),
  ]);
  await assert.rejects(undo.run(CONTEXT), /done on node2, but there was no response from node1/);
  assert.ok(survivor.find(RELOAD));
});

test('a new node leaves standby although the member that ran the join has died', async () => {
  const joined = new PlayedHost(2, confOf(2));
  await releaseStep([new PlayedHost(1, null)], joined, 'pcs').run(CONTEXT);
  assert.ok(joined.find(/--name standby --delete.* && lift_ban node2/));
});

for (const [tool, planStop] of Object.entries({ pcs: stopPacemaker, 'the own removal': stopNodeStep })) {
  const START = /pcs cluster start|start_and_check/;
  const rollBack = async (leaving: PlayedHost, conf: string, startDelayMs = 0): Promise<void> => {
    const step = planStop(leaving, { staying: [{ host: new PlayedHost(1, conf) }], startDelayMs });
    await step.run(CONTEXT);
    await step.undo?.run(CONTEXT);
  };

  test(`${tool} starts a leaving node again only with the members' config_version`, async () => {
    const leaving = new PlayedHost(3, setConfigVersion(confOf(3), 4));
    await rollBack(leaving, setConfigVersion(confOf(3), 6));
    assert.equal(leaving.find(START)?.conf, setConfigVersion(confOf(3), 6));

    const unlisted = new PlayedHost(3, setConfigVersion(confOf(3), 4));
    await assert.rejects(rollBack(unlisted, setConfigVersion(confOf(2), 5)), /node3 stays stopped/);
    assert.equal(unlisted.find(START), undefined);
  });

  test(`${tool} allows for SBD_DELAY_START when it starts the node again`, async () => {
    const leaving = new PlayedHost(3, confOf(3));
    await rollBack(leaving, confOf(3), 900_000);
    const { line, timeoutMs } = leaving.find(START) ?? assert.fail('it was not started');
    assert.ok(timeoutMs > 900_000);
    if (planStop === stopNodeStep) assert.match(line, /start_and_check "\$unit" 1020 /);
  });
}
