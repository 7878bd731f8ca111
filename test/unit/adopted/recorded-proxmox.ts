/**
 * Answers of Proxmox VE about HA and guests. Those of HA were recorded from its real manager and API: see
 * fixtures/adopt/proxmox-ha.pl.
 */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { readState, type ProxmoxState } from '../../../electron/host/drivers/proxmox/state.ts';

export type Play =
  | 'against-priority'
  | 'against-strict'
  | 'group'
  | 'maintenance-strict'
  | 'maintenance'
  | 'migrate-fails'
  | 'migrate'
  | 'pause'
  | 'power-off'
  | 'start-fails'
  | 'start'
  | 'stop';

interface Frame {
  readonly current: readonly { readonly sid?: string; readonly crm_state?: string }[];
  readonly guests: Readonly<Record<string, { readonly node: string; readonly status: string }>>;
  readonly node_request: unknown;
}

const PLAYS = JSON.parse(
  readFileSync(join(import.meta.dirname, '../../fixtures/adopt/proxmox-ha.json'), 'utf8'),
) as Record<Play, { readonly rules: unknown; readonly frames: readonly Frame[] }>;

/**
 * An entry of GET /cluster/resources. The fields are those of extract_vm_stats in PVE/API2Tools.pm and of `resources` in
 * PVE/API2/Cluster.pm (pve-manager 9.2.11); the amounts are examples.
 */
export function listedGuest(sid: string, node: string, status: string, more: object = {}): object {
  const type = sid.startsWith('vm') ? 'qemu' : 'lxc';
  const vmid = Number(sid.slice(3));
  const always = { id: `${type}/${vmid}`, vmid, node, type, status };
  if (status === 'unknown') return { ...always, ...more };
  const used = status === 'stopped' ? { uptime: 0, cpu: 0, mem: 0 } : { uptime: 86_400, cpu: 0.07, mem: 2 ** 31 };
  const traffic = { netin: 0, netout: 0, diskread: 0, diskwrite: 0 };
  const sizes = { maxcpu: 4, maxmem: 2 ** 32, maxdisk: 2 ** 35, disk: 0 };
  return { ...always, name: `guest${vmid}`, template: 0, ...used, ...sizes, ...traffic, ...more };
}

/** By the last word of the path that pvesh gets. `manager` is the file ha/manager_status. A negative index counts from the end. */
export function answersAt(play: Play, index: number): Record<'current' | 'manager' | 'resources' | 'rules', string> {
  const { current, guests, node_request } =
    PLAYS[play].frames.at(index) ?? assert.fail(`${play} has no frame ${index}`);
  const listed = Object.entries(guests).map(([sid, { node, status }]) =>
    listedGuest(sid, node, status, { hastate: current.find((one) => one.sid === sid)?.crm_state }),
  );
  return {
    current: JSON.stringify(current),
    manager: JSON.stringify({ node_request }),
    resources: JSON.stringify(listed),
    rules: JSON.stringify(PLAYS[play].rules),
  };
}

interface Changes {
  readonly silent?: readonly string[];
  readonly groups?: string;
  readonly rules?: string;
}

export function stateAt(play: Play, index: number, { groups = '', rules, silent = [] }: Changes = {}): ProxmoxState {
  const said = answersAt(play, index);
  const parts = ['0\n', said.resources, said.current, said.manager, groups, rules ?? said.rules];
  return readState(parts.join('\f'), new Set(silent));
}

export const statesOf = (play: Play): ProxmoxState[] => PLAYS[play].frames.map((_, index) => stateAt(play, index));
