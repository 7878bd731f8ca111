/**
 * Connects guests to the bridges of this node. A guest in a VLAN gets a bridge of its own, as Proxmox VE makes it (vmbr0v5), unless the
 * bridge itself keeps VLANs apart.
 */
import { existsSync, readdirSync, readlinkSync } from 'node:fs';
import { networkInterfaces } from 'node:os';
import { basename } from 'node:path';
import { readFileOrNull } from '../os/durable-file.ts';
import { runProgram } from '../os/run-program.ts';

export interface GuestLink {
  /** net0 */
  readonly slot: string;
  readonly bridge: string | null;
  readonly vlan: number | null;
}

const DEVICES = '/sys/class/net';
/** IFNAMSIZ, less its NUL. The name of a USB card, enx and its MAC address, has all of them. */
const LONGEST_NAME = 15;
const isBridge = (name: string): boolean => existsSync(`${DEVICES}/${name}/bridge`);
export const keepsVlansApart = (bridge: string): boolean =>
  readFileOrNull(`${DEVICES}/${bridge}/bridge/vlan_filtering`)?.toString().trim() === '1';
const ip = (...args: string[]): Promise<string> => runProgram('ip', args);

/** Null when this node has all the bridges, and can connect them to the VLANs. */
export function whyNoBridge(links: readonly GuestLink[]): string | null {
  const link = links.find(({ bridge }) => bridge !== null && !isBridge(bridge));
  if (link === undefined) return links.map(whyVlanIsInUse).find((why) => why !== null) ?? null;
  const others = readdirSync(DEVICES).filter(isBridge);
  return `${link.slot}: bridge '${link.bridge}' does not exist: this node has ${others.length === 0 ? 'none' : others.join(', ')}. To create it, run "pvecm bridge ${link.bridge}"`;
}

/** The bridge of each slot that has one. Rejects with a sentence when this node lacks it. */
export async function bridgesFor(links: readonly GuestLink[]): Promise<ReadonlyMap<string, string>> {
  const missing = whyNoBridge(links);
  if (missing !== null) throw new Error(missing);
  const found = new Map<string, string>();
  for (const { bridge, slot, vlan } of links) {
    if (bridge === null) continue;
    found.set(slot, vlan === null || keepsVlansApart(bridge) ? bridge : await vlanBridge(bridge, vlan));
  }
  return found;
}

/** The cards and bonds of the machine in this bridge. The cards of guests have no `device` file. */
const uplinksOf = (bridge: string): string[] =>
  readdirSync(`${DEVICES}/${bridge}/brif`).filter((port) =>
    ['device', 'bonding'].some((file) => existsSync(`${DEVICES}/${port}/${file}`)),
  );

/** An administrator may have made the bridge of a VLAN on another card. It stays as it is, because a second uplink would make a loop. */
const hasUplink = (bridge: string): boolean =>
  isBridge(bridge) &&
  (uplinksOf(bridge).length > 0 ||
    readdirSync(`${DEVICES}/${bridge}/brif`).some((port) => existsSync(`/proc/net/vlan/${port}`)));

/** Finds the device of a VLAN, which may have any name. The lines are "bond0.30 | 30 | bond0" (net/8021q/vlanproc.c). */
const vlanDevice = (parent: string, vlan: number): string | undefined =>
  (readFileOrNull('/proc/net/vlan/config')?.toString() ?? '')
    .split('\n')
    .map((line) => line.split('|').map((field) => field.trim()))
    .find(([, id, below]) => id === String(vlan) && below === parent)?.[0];

function masterOf(device: string): string | null {
  const link = `${DEVICES}/${device}/master`;
  return existsSync(link) ? basename(readlinkSync(link)) : null;
}

const hasAddress = (device: string): boolean =>
  networkInterfaces()[device]?.some(({ address }) => !address.startsWith('fe80:')) === true;

/** The bridge of a VLAN gets all its frames from the uplink. Whatever had them before is cut off, and that may be a link of the ring. */
function whyVlanIsInUse({ bridge, slot, vlan }: GuestLink): string | null {
  if (bridge === null || vlan === null || keepsVlansApart(bridge) || hasUplink(`${bridge}v${vlan}`)) return null;
  const uplinks = uplinksOf(bridge);
  const devices = uplinks.flatMap((uplink) => vlanDevice(uplink, vlan) ?? []);
  const onBridge = devices.length < uplinks.length ? vlanDevice(bridge, vlan) : undefined;
  for (const device of [...devices, ...(onBridge === undefined ? [] : [onBridge])]) {
    const master = masterOf(device);
    const taken = `${slot}: tag=${vlan} on ${bridge} would cut off`;
    if (master !== null)
      return `${taken} ${master}, which already carries that VLAN on this node. Use bridge=${master} without a tag`;
    if (hasAddress(device))
      return `${taken} this node's address on ${device}. Create a bridge on that interface with "pvecm bridge NAME --card ${device}", and use the new bridge without a tag`;
  }
  return null;
}

/** Each step is left out when it is done, so that a start completes what a failed one has begun. */
async function vlanBridge(bridge: string, vlan: number): Promise<string> {
  const name = `${bridge}v${vlan}`;
  // Two guests may start at the same moment.
  const add = async (isThere: () => boolean, ...args: string[]): Promise<void> => {
    if (isThere()) return;
    await ip('link', 'add', ...args).catch((error: unknown) => {
      if (!isThere()) throw error;
    });
  };
  await add(() => isBridge(name), 'name', name, 'type', 'bridge');
  for (const uplink of hasUplink(name) ? [] : uplinksOf(bridge)) {
    const usual = `${uplink}.${vlan}`;
    const index = readFileOrNull(`${DEVICES}/${uplink}/ifindex`)?.toString().trim();
    const tagged = vlanDevice(uplink, vlan) ?? (usual.length > LONGEST_NAME ? `if${index}.${vlan}` : usual);
    const isThere = (): boolean => existsSync(`${DEVICES}/${tagged}`);
    await add(isThere, 'link', uplink, 'name', tagged, 'type', 'vlan', 'id', String(vlan));
    await ip('link', 'set', tagged, 'master', name, 'up');
  }
  await ip('link', 'set', name, 'up');
  return name;
}

/** Puts a network card of a running guest into its VLAN. `device`: the node's end of the connection. */
export async function putIntoVlan(device: string, { bridge, vlan }: GuestLink): Promise<void> {
  if (bridge === null || vlan === null || !keepsVlansApart(bridge)) return;
  await runProgram('bridge', ['vlan', 'del', 'dev', device, 'vid', '1']).catch(() => '');
  await runProgram('bridge', ['vlan', 'add', 'dev', device, 'vid', String(vlan), 'pvid', 'untagged']);
}
