/** Finds the name and the addresses that a restored or cloned guest shares with other guests. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readGuest } from '../../../agent/core/guests/conf/guest-conf.ts';
import { findSharedIdentity } from '../../../agent/core/guests/conf/shared-identity.ts';

const vm = (vmid: number, text: string) => ({ kind: 'vm', vmid, conf: readGuest(text) }) as const;
const container = (vmid: number, text: string) => ({ ...vm(vmid, text), kind: 'container' }) as const;
const VM = 'name: web\nnet0: virtio=BC:24:11:00:00:01,bridge=vmbr0\nipconfig0: ip=192.0.2.5/24,gw=192.0.2.1\n';
const CT = 'hostname: db\nnet1: name=eth0,ip6=fd00:00:00:00:00:00:00:05/64,bridge=vmbr0,hwaddr=BC:24:11:00:00:02\n';
const ALL = [vm(100, VM), container(101, CT)];
const find = (guest: Parameters<typeof findSharedIdentity>[0], all = ALL): string[] =>
  findSharedIdentity(guest, all).map((clause) => clause.replace(/: change.*/, ''));

test('a copy names each address and the name that it shares, with the other guest', () => {
  assert.deepEqual(find(vm(102, VM.toLowerCase())), [
    'net0 has the same MAC address as guest 100 (BC:24:11:00:00:01)',
    'ipconfig0 has the same IP address as guest 100 (192.0.2.5)',
    'the guest has the same name as guest 100 (web)',
  ]);
  assert.deepEqual(find(container(102, CT.replace('db', 'db2').replace(/fd00[^/]*/, 'FD00::5'))), [
    'net1 has the same MAC address as guest 101 (BC:24:11:00:00:02)',
    'net1 has the same IP address as guest 101 (fd00:0:0:0:0:0:0:5)',
  ]);
  assert.deepEqual(find(container(102, 'net0: name=eth0,bridge=vmbr0,ip=192.0.2.5/25\n')), [
    'net0 has the same IP address as guest 100 (192.0.2.5)',
  ]);
});

test('the guest itself, a template, DHCP and another network are no conflict', () => {
  const renamed = VM.replace('web', 'copy');
  assert.deepEqual(find(vm(100, VM)), []);
  assert.deepEqual(find(vm(102, VM), [vm(100, `${VM}template: 1\n`)]), []);
  for (const network of ['vmbr1', 'vmbr0,tag=7'])
    assert.deepEqual(find(vm(102, renamed.replace('vmbr0', network))), []);
  const dhcp = 'net0: name=eth0,bridge=vmbr0,ip=dhcp\n';
  assert.deepEqual(find(container(102, dhcp), [container(101, dhcp)]), []);
});
