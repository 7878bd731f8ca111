/** The fixes for resources that do not run, or would not fail over. Each proof has its own resources, so most can run at once. */
import assert from 'node:assert/strict';
import type { Proof } from '../proof.ts';
import {
  avoid,
  check,
  create,
  failsOver,
  hasFailed,
  location,
  meta,
  pairs,
  remove,
  run,
  runsOn,
  service,
  waitUntil,
  whileFailing,
  type PcsRig,
} from '../pcs-rig.ts';
import type { FaultId } from '../../../agent/core/health/finding-ids.ts';

type PcsProof = Proof<PcsRig>;

const ban = (id: string, ...nodes: string[]): string =>
  nodes.map((node) => `crm_resource --ban --resource ${id} --node ${node} >/dev/null 2>&1`).join('\n');
const setFailCount = (id: string, node: string): string =>
  `attrd_updater --node ${node} --name 'fail-count-${id}#start_0' --update INFINITY`;
const isManaged = (id: string): string =>
  `crm_mon -1 --output-as=xml | grep '<resource id="${id}"' | grep -q ' managed="true"'`;

/** The group and one of its members each have bans, which one "clear" does not remove. */
const BANNED: PcsProof = {
  faults: ['resource-banned', 'dependency-down'],
  async provoke(rig) {
    await create(rig, `<group id="shop">${service('shop-fs')}${service('shop-web')}</group>`);
    await run(rig, `${ban('shop', 'hp1')}\n${ban('shop-fs', 'hp1', 'hp2', 'hp3')}`);
    await waitUntil(rig, `! ${runsOn('shop-fs')}`);
  },
  verify: (rig) => check(rig, `${runsOn('shop-web')} && ! cibadmin --query --scope constraints | grep cli-ban-shop`),
  restore: (rig) => remove(rig, 'shop-fs', 'shop'),
};

/** Two of the nodes are ruled out for good, and the third has both a fail count and a ban. */
const FAIL_COUNT: PcsProof = {
  faults: ['fail-count'],
  async provoke(rig) {
    await whileFailing(rig, 'mail-start', 1, async () => {
      await create(rig, service('mail'), avoid('mail', 'hp1', 'hp3'));
      await waitUntil(rig, hasFailed('mail', 'hp2'));
    });
    await run(rig, ban('mail', 'hp2'));
  },
  verify: (rig) => check(rig, runsOn('mail', 'hp2')),
  restore: (rig) => remove(rig, 'mail'),
};

const STOP_FAILED: PcsProof = {
  faults: ['stop-failed'],
  async provoke(rig) {
    const blocks = '<operations><op id="nfs-stop" name="stop" interval="0" on-fail="block"/></operations>';
    await create(rig, service('nfs', blocks), location('nfs', 'hp2', 100));
    await waitUntil(rig, runsOn('nfs', 'hp2'));
    await whileFailing(rig, 'nfs-stop', 1, async () => {
      await run(rig, ban('nfs', 'hp2'));
      await waitUntil(rig, hasFailed('nfs', 'hp2'));
    });
  },
  proves: 'fix',
  byHand: async ({ cluster }) => void (await cluster.nodes[1].runOnConsole('rm /run/Service-nfs')),
  verify: (rig) => check(rig, runsOn('nfs', 'hp[13]')),
  restore: (rig) => remove(rig, 'nfs'),
};

/** "Not configured" is fatal, so Pacemaker tries no other node. */
const FATAL_ERROR: PcsProof = {
  faults: ['ha-failed'],
  provoke: (rig) =>
    whileFailing(rig, 'ldap-start', 6, async () => {
      await create(rig, service('ldap'), location('ldap', 'hp3', 100));
      await waitUntil(rig, hasFailed('ldap', 'hp3'));
    }),
  verify: (rig) => check(rig, `${runsOn('ldap')} && ! ${hasFailed('ldap', 'hp3')}`),
  restore: (rig) => remove(rig, 'ldap'),
};

const CLONE_INSTANCE: PcsProof = {
  faults: ['clone-instance-failed'],
  async provoke(rig) {
    const [, , hp3] = rig.cluster.nodes;
    await hp3.runOnConsole('echo 1 > /run/fail-cache-start');
    await create(rig, `<clone id="cache-clone">${service('cache')}</clone>`);
    await waitUntil(rig, hasFailed('cache', 'hp3'));
    await hp3.runOnConsole('rm /run/fail-cache-start');
  },
  verify: (rig) => check(rig, `${runsOn('cache-clone', 'hp3')} && ! ${hasFailed('cache', 'hp3')}`),
  restore: (rig) => remove(rig, 'cache-clone'),
};

const FAILOVER_BANNED: PcsProof = {
  faults: ['failover-banned'],
  async provoke(rig) {
    await create(
      rig,
      `<group id="wiki">${service('wiki-db')}${service('wiki-web')}</group>`,
      location('wiki', 'hp1', 100),
    );
    await run(rig, ban('wiki-web', 'hp2', 'hp3'));
  },
  verify: (rig) => check(rig, failsOver('wiki-web', 'hp1')),
  restore: (rig) => remove(rig, 'wiki-web', 'wiki'),
};

const FAILOVER_FAIL_COUNT: PcsProof = {
  faults: ['failover-fail-count'],
  async provoke(rig) {
    await create(rig, service('dns'), location('dns', 'hp1', 100));
    await waitUntil(rig, `${runsOn('dns', 'hp1')} && crm_resource --wait --timeout 10s`);
    await run(rig, `${setFailCount('dns', 'hp2')}\n${setFailCount('dns', 'hp3')}`);
  },
  verify: (rig) => check(rig, failsOver('dns', 'hp1')),
  restore: (rig) => remove(rig, 'dns'),
};

/** The procedure for SAP HANA puts the clone into maintenance mode. The group and its member each have is-managed. */
const UNMANAGED: PcsProof = {
  faults: ['resource-unmanaged'],
  async provoke(rig) {
    const off = (): string => meta({ 'is-managed': 'false' });
    await create(rig, `<group id="batch">${off()}${service('batch-job', off())}</group>`);
    await run(rig, 'crm_resource --resource db-clone --meta --set-parameter maintenance --parameter-value true');
  },
  verify: (rig) => check(rig, `${isManaged('db')} && ${runsOn('batch-job')} && ${runsOn('db-clone', 'hp. Promoted')}`),
  restore: (rig) => remove(rig, 'batch'),
};

const NOT_PROMOTED: PcsProof = {
  faults: ['not-promoted'],
  async provoke(rig) {
    // The agent sets a score at each demotion, so the scores can only be deleted afterwards.
    await run(rig, 'crm_resource --resource db-clone --meta --set-parameter promoted-max --parameter-value 0');
    await waitUntil(rig, `! ${runsOn('db-clone', 'hp. Promoted')} && crm_resource --wait --timeout 10s`);
    await run(rig, 'for node in hp1 hp2 hp3; do attrd_updater --node $node --name master-db --delete; done');
    await waitUntil(rig, '! cibadmin --query --scope status | grep master-db');
    await run(rig, 'crm_resource --resource db-clone --meta --delete-parameter promoted-max');
  },
  verify: (rig) => check(rig, runsOn('db-clone', 'hp. Promoted')),
};

const NO_CAPACITY: PcsProof = {
  faults: ['ha-not-running'],
  async provoke(rig) {
    await run(rig, 'crm_attribute --name placement-strategy --update utilization');
    await create(rig, service('big', pairs('utilization', { cpu: 4 })));
  },
  proves: 'detection',
  async byHand(rig, { remedy }) {
    assert.match(await run(rig, remedy?.command ?? 'false'), /hp1 capacity:/);
    await run(rig, 'for node in hp1 hp2; do crm_attribute --node $node --utilization --name cpu --update 4; done');
  },
  verify: (rig) => check(rig, runsOn('big')),
  async restore(rig) {
    await remove(rig, 'big');
    await run(rig, 'crm_attribute --name placement-strategy --delete');
  },
};

const RULE: PcsProof = {
  faults: ['no-failover'],
  async provoke(rig) {
    const rule =
      '<rule id="no-ping" score="-INFINITY"><expression id="e" attribute="pingd" operation="not_defined"/></rule>';
    await run(rig, 'attrd_updater --node hp1 --name pingd --update 1');
    await create(
      rig,
      service('vpn'),
      `${location('vpn', 'hp1', 100)}<rsc_location id="ping" rsc="vpn">${rule}</rsc_location>`,
    );
  },
  proves: 'detection',
  async byHand(rig, { remedy }) {
    const [, name, command = 'false'] =
      /node attribute (\S+)\. Compare its values in "(.*?)"/.exec(remedy?.text ?? '') ?? [];
    assert.match(await run(rig, command), /Node: hp1:\n(.*\n)?.* pingd\s+: 1/);
    await run(rig, `attrd_updater --node hp2 --name ${name} --update 1`);
  },
  verify: (rig) => check(rig, failsOver('vpn', 'hp1')),
  restore: (rig) => remove(rig, 'vpn'),
};

const PINNED: PcsProof = {
  faults: ['resource-pinned'],
  provoke: async (rig) =>
    void (await create(rig, service('tape'), location('tape', 'hp1', 100) + avoid('tape', 'hp2', 'hp3'))),
  verify: (rig) => check(rig, failsOver('tape', 'hp1')),
  restore: (rig) => remove(rig, 'tape'),
};

/** The probes report a missing program, as those of apache or pgsql do. The XML of crm_mon does not show that. */
const NOT_INSTALLED: PcsProof = {
  faults: ['no-eligible-node'],
  provoke: (rig) =>
    whileFailing(rig, 'httpd-monitor', 5, async () => {
      await create(rig, service('httpd'));
      await waitUntil(rig, `[ "$(cibadmin --query | grep -c 'id="httpd_last_0".* rc-code="5"')" = 3 ]`);
    }),
  verify: (rig) => check(rig, runsOn('httpd')),
  restore: (rig) => remove(rig, 'httpd'),
};

const PAST_FAILURES: PcsProof = {
  faults: ['past-failures'],
  provoke: (rig) =>
    whileFailing(rig, 'ntp-start', 1, async () => {
      await rig.cluster.nodes[1].runOnConsole('rm /run/fail-ntp-start');
      await create(rig, service('ntp'), location('ntp', 'hp1', 100) + location('ntp', 'hp2', 50));
      await waitUntil(rig, runsOn('ntp', 'hp2'));
    }),
  verify: (rig) => check(rig, runsOn('ntp', 'hp1')),
  restore: (rig) => remove(rig, 'ntp'),
};

export const ORDER_LOOP: PcsProof = {
  faults: ['order-loop'],
  async provoke(rig) {
    const orders = '<rsc_order id="hen-egg" first="hen" then="egg"/><rsc_order id="egg-hen" first="egg" then="hen"/>';
    await create(rig, service('hen') + service('egg'), orders);
  },
  verify: (rig) => check(rig, `${runsOn('hen')} && ${runsOn('egg')}`),
  async restore(rig) {
    await run(rig, 'cibadmin --delete-all --force --xpath //rsc_order');
    await remove(rig, 'hen', 'egg');
  },
};

/** hp2 has a red health attribute, and a start with on-fail=standby has failed on hp3. */
export const EXCLUDED: PcsProof = {
  faults: ['node-excluded'],
  async provoke(rig) {
    await run(rig, 'crm_attribute --name node-health-strategy --update migrate-on-red');
    await run(rig, `attrd_updater --node hp2 --name '#health-disk' --update red`);
    const standby = '<operations><op id="ftp-start" name="start" interval="0" on-fail="standby"/></operations>';
    await rig.cluster.nodes[2].runOnConsole('echo 1 > /run/fail-ftp-start');
    await create(rig, service('ftp', standby), location('ftp', 'hp3', 100));
    await waitUntil(rig, runsOn('ftp', 'hp1'));
    await rig.cluster.nodes[2].runOnConsole('rm /run/fail-ftp-start');
  },
  verify: (rig) => check(rig, `${runsOn('ftp', 'hp3')} && ${runsOn('db-clone', 'hp2')}`),
  restore: (rig) => remove(rig, 'ftp'),
};

/** One node is in standby for good, and one until its next start. */
const STANDBY: PcsProof = {
  faults: ['no-eligible-node', 'no-spare-node'],
  async provoke(rig) {
    await run(rig, 'crm_standby --node hp2 --update on; crm_standby --node hp3 --update on --lifetime reboot');
    await create(rig, service('print'), avoid('print', 'hp1'));
  },
  verify: (rig) => check(rig, `${runsOn('print')} && crm_mon -1 | grep -q 'Online: . hp1 hp2 hp3 '`),
  restore: (rig) => remove(rig, 'print'),
};

const setProperty = (fault: FaultId, name: string): PcsProof => ({
  faults: [fault],
  provoke: async (rig) => void (await run(rig, `crm_attribute --name ${name} --update true`)),
  verify: (rig) => check(rig, `crm_mon -1 --output-as=xml | grep -q ' ${name}="false"' && ${runsOn('app')}`),
});

const NODE_MAINTENANCE: PcsProof = {
  faults: ['ha-paused'],
  provoke: async (rig) => void (await run(rig, 'crm_attribute --node hp3 --name maintenance --update on')),
  verify: (rig) => check(rig, `crm_mon -1 | grep -q 'Online: . hp1 hp2 hp3 '`),
};

const RUNNING_TWICE: PcsProof = {
  faults: ['running-twice'],
  async provoke(rig) {
    await Promise.all(rig.cluster.nodes.slice(1).map((host) => host.runOnConsole('touch /run/Service-san')));
    await create(rig, service('san', meta({ 'multiple-active': 'block' })));
  },
  async verify(rig) {
    const copies = await Promise.all(rig.cluster.nodes.map((host) => host.attemptOnConsole('ls /run/Service-san')));
    assert.equal(copies.filter(({ code }) => code === 0).length, 1);
    await check(rig, isManaged('san'));
  },
  restore: (rig) => remove(rig, 'san'),
};

export const PROOFS: readonly (readonly PcsProof[])[] = [
  [BANNED, FAIL_COUNT, STOP_FAILED, FATAL_ERROR, CLONE_INSTANCE, FAILOVER_BANNED, FAILOVER_FAIL_COUNT, UNMANAGED],
  [NOT_PROMOTED, NO_CAPACITY, RULE, PINNED, RUNNING_TWICE, NOT_INSTALLED, PAST_FAILURES],
  [STANDBY],
  [setProperty('ha-paused', 'maintenance-mode')],
  [setProperty('all-resources-stopped', 'stop-all-resources'), NODE_MAINTENANCE],
];
