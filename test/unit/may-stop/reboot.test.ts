/** may-stop tells a reboot from a power-off, for each shutdown policy of Proxmox VE (shutdown_request in src/PVE/HA/LRM.pm). */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { stopFacts } from '../../../agent/core/may-stop/collect.ts';
import type { StopEnding } from '../../../agent/core/may-stop/facts.ts';
import { mayStop } from '../../../agent/core/may-stop/may-stop.ts';
import { predictReboot } from '../../../electron/host/drivers/proxmox/may-stop.ts';
import { describeStopAnswer } from '../../stop-sentences.ts';
import { see } from '../health/proxmox-scenes.ts';

const WEB = {
  vmid: 100,
  name: 'web',
  kind: 'vm',
  memory: 1,
  node: 'db1',
  state: 'running',
  isTemplate: false,
  haState: 'started',
} as const;

function ask(policy: string | undefined, ending: StopEnding, isInMaintenance = false): string {
  const recovery = { name: 'vm:100', fate: 'moves', to: ['db2'] } as const;
  const limits = { 100: { unmovable: null, barred: [], recovery } };
  const details = { pacemaker: null, free: {}, ownStorages: {}, limits, ...predictReboot(policy, isInMaintenance) };
  return describeStopAnswer(
    mayStop({ ...stopFacts({ cluster: see(() => ({})).facts, guests: [WEB], details }, 1, 'off'), ending }),
  );
}

const FROZEN = /At a reboot, web \(100\) stops until db1 is back/;
const RECOVERED = /HA restarts web \(100\) on another node after a power-off\./;

test('with the default policy, only a power-off is a plain yes', () => {
  for (const policy of [undefined, 'conditional', 'of-a-later-release']) {
    const [either = '', reboot = '', powerOff = ''] = (['either', 'reboot', 'power-off'] as const).map((ending) =>
      ask(policy, ending),
    );
    for (const answer of [either, reboot]) assert.match(answer, /^Yes, but 1 guest stops for a reboot\./);
    assert.match(powerOff, /^Yes\./);
    for (const answer of [either, reboot, powerOff]) assert.match(answer, FROZEN);
    for (const answer of [either, powerOff]) assert.match(answer, RECOVERED);
    assert.doesNotMatch(reboot, /HA restarts/);
  }
});

test('the other policies and maintenance mode treat both alike', () => {
  assert.match(
    ask('failover', 'reboot'),
    /^Yes\.[^]*on another node\.\n.*less than about two minutes, HA starts web \(100\) on db1 again/,
  );
  for (const answer of [ask('migrate', 'either'), ask('freeze', 'either'), ask(undefined, 'either', true)])
    assert.doesNotMatch(answer, /reboot/);
});
