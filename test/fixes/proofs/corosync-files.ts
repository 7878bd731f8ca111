/** Proofs for corosync.conf, the authkey, and the names that the nodelist uses as addresses. */
import assert from 'node:assert/strict';
import { recogniseDialect, rrpToKnet, setValue } from '../../../agent/core/conf/index.ts';
import { writeFile } from '../../broken-states/fault.ts';
import {
  CONF,
  editConf,
  expectHealthy,
  keepsRunning,
  runOn,
  startTrial,
  stopStack,
  viewOf,
  withNextVersion,
  type CorosyncProof,
  type CorosyncRig,
} from '../corosync-rig.ts';
import type { FaultId } from '../../../agent/core/health/finding-ids.ts';

const KEY = '/etc/corosync/authkey';

async function expectSame({ nodes }: CorosyncRig, script: string): Promise<void> {
  const outputs = await runOn(nodes, script);
  assert.equal(new Set(outputs).size, 1, outputs.join('\n'));
}

/** Every node could start with its file, and would meet the others. */
async function expectOneValidFile(rig: CorosyncRig): Promise<void> {
  await expectSame(rig, `corosync -t > /dev/null 2>&1 && cat ${CONF}`);
  await expectHealthy(rig);
}

const setOnDisk = (name: string, value: number): string =>
  `sed -i '/^\\s*${name}:/d; s/^totem {/&\\n  ${name}: ${value}/' ${CONF}`;

async function expectLoaded(rig: CorosyncRig, name: string, value: number): Promise<void> {
  const isLoaded = `corosync-cmapctl -g runtime.config.totem.${name} | grep -w ${value}`;
  await runOn(rig.nodes, `${isLoaded} && grep '${name}: ${value}' ${CONF}`);
  await expectOneValidFile(rig);
}

async function applyAndKeep(rig: CorosyncRig, edit: (text: string) => string): Promise<void> {
  await startTrial(rig, edit);
  await rig.app.api.confirmConf(viewOf(rig).id);
}

export const TYPO: CorosyncProof = {
  faults: ['invalid-conf'],
  provoke: async ({ first }) => void (await first.runOnConsole(`echo '}' >> ${CONF}`)),
  verify: expectOneValidFile,
};

export const OTHER_CIPHER: CorosyncProof = {
  faults: ['restart-risk', 'drift'],
  async provoke({ last }) {
    const text = setValue(await last.runOnConsole(`cat ${CONF}`), 'totem', 'crypto_cipher', 'aes128');
    await last.runOnConsole(writeFile(CONF, text));
  },
  async verify(rig) {
    await runOn(rig.nodes, `! grep aes128 ${CONF} && ! corosync-cmapctl totem.crypto_cipher | grep aes128`);
    await expectOneValidFile(rig);
  },
};

const completeEdit = (fault: FaultId): CorosyncProof => ({
  faults: [fault, 'stale'],
  provoke: async ({ last }) => void (await last.runOnConsole(setOnDisk('max_messages', 19))),
  proves: 'fix',
  async byHand(rig) {
    const { repair, type } = rig;
    assert.match((await repair.plan(['unloaded-edit'])).confirmations[0]?.text ?? '', /^Discard the edit/);
    // On Proxmox VE a local edit is only a warning, without an alarm to click on.
    const run = type === 'proxmox' ? 'repair' : 'repairInPage';
    await keepsRunning(rig, () => repair[run](['unloaded-edit'], { fileEdit: 'complete' }));
  },
  verify: (rig) => expectLoaded(rig, 'max_messages', 19),
});

export const EDIT_OUTSIDE_PVE = completeEdit('tree-drift');

export const REDUNDANT_RINGS: CorosyncProof = {
  faults: ['old-dialect'],
  provoke: (rig) => editConf(rig, (text) => setValue(text, 'totem', 'rrp_mode', 'passive')),
  // The button "Convert to links" calls this function.
  proves: 'detection',
  byHand: (rig) =>
    applyAndKeep(rig, (text) => {
      const converted = rrpToKnet(text, recogniseDialect(text).dialect);
      return converted.ok ? converted.value.text : assert.fail(converted.error);
    }),
  async verify(rig) {
    await runOn(rig.nodes, `! grep rrp_mode ${CONF} && corosync-cfgtool -s | grep 'LINK ID 1'`);
    await expectOneValidFile(rig);
  },
};

export const NO_QUORUM_SECTION: CorosyncProof = {
  faults: ['no-quorum-provider'],
  async provoke({ first, nodes, type }) {
    const text = withNextVersion((await first.runOnConsole(`cat ${CONF}`)).replace(/^quorum \{[^]*?^\}\n/m, ''));
    await runOn(nodes, writeFile('/root/edited', text));
    if (type === 'proxmox') await first.runOnConsole('cp /root/edited /etc/pve/corosync.conf');
    else await runOn(nodes, 'systemctl stop pacemaker');
    await runOn(nodes, `systemctl stop corosync && cp /root/edited ${CONF}`);
    await runOn(nodes, 'systemctl start corosync');
  },
  proves: 'fix',
  async byHand({ repair, type }) {
    const stopped = type === 'proxmox' ? [] : (['service-stopped'] as const);
    const hasQuickFix = ({ conf }: { readonly conf: { readonly source: string } }): boolean =>
      conf.source.includes('corosync_votequorum');
    await repair.run(await repair.plan(['finding', 'invalid-file', ...stopped], {}, hasQuickFix));
  },
  verify: expectOneValidFile,
};

async function expectOneValidKey(rig: CorosyncRig): Promise<void> {
  await expectSame(rig, `[ "$(stat -c %s ${KEY})" -ge 128 ] && sha256sum ${KEY}`);
  await expectHealthy(rig);
}

export const OTHER_KEY: CorosyncProof = {
  faults: ['keys-differ'],
  provoke: async ({ last }) => void (await last.runOnConsole('corosync-keygen')),
  verify: expectOneValidKey,
};

export const SHORT_KEY: CorosyncProof = {
  faults: ['key-invalid'],
  provoke: async ({ nodes }) => void (await runOn(nodes, `truncate -s 20 ${KEY}`)),
  verify: expectOneValidKey,
};

/** Link 0 keeps its addresses, so a reload is enough. */
async function useRingNames(rig: CorosyncRig): Promise<void> {
  const { first, nodes } = rig;
  if ((await first.runOnConsole(`cat ${CONF}`)).includes('ring-')) return;
  await runOn(nodes, nodes.map(({ address, name }) => `echo ${address} ring-${name} >> /etc/hosts`).join('\n'));
  await editConf(rig, (text) => text.replace(/(?<=ring0_addr: )[\d.]+\.(\d+)$/gm, 'ring-hp$1'));
}

async function expectRingNames(rig: CorosyncRig): Promise<void> {
  const lookups = rig.nodes.map(({ address, name }) => `getent ahosts ring-${name} | head -n 1 | grep -w ${address}`);
  await runOn(rig.nodes, `${lookups.join(' && ')} && corosync -t`);
  await expectHealthy(rig);
}

export const UNKNOWN_RING_NAME: CorosyncProof = {
  faults: ['ring-name-unresolvable', 'stopped'],
  async provoke(rig) {
    await useRingNames(rig);
    const forget = `sed -i '/ ring-${rig.first.name}$/d' /etc/hosts`;
    await rig.last.runOnConsole(`${stopStack(rig)} && ${forget} && ! systemctl start corosync`);
  },
  proves: 'fix',
  async byHand(rig) {
    const { first, last, repair } = rig;
    await keepsRunning(rig, () => repair.repairInPage(['name-resolution']));
    assert.equal(await last.runOnConsole('tail -n 1 /etc/hosts'), `${first.address} ring-${first.name}\n`);
  },
  verify: expectRingNames,
};

/** One proof has both faults, because they share the change of the nodelist. */
export const WRONG_RING_NAMES: CorosyncProof = {
  faults: ['ring-name-loopback', 'name-differs'],
  async provoke(rig) {
    const { first, last } = rig;
    await useRingNames(rig);
    await last.runOnConsole(`sed -i '/ ring-${last.name}$/s/^[^ ]*/127.0.1.1/' /etc/hosts`);
    await last.runOnConsole(`sed -i '/ ring-${first.name}$/s/^[^ ]*/10.10.20.77/' /etc/hosts`);
  },
  verify: expectRingNames,
};
