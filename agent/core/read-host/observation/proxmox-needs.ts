/** Reads what the HA guests of Proxmox VE need on a node, and which of their files and mapped devices this node has. Pure. */
import { readScript } from '../../../os/read-script.ts';
import { withValues } from '../../shell-word.ts';
import { readGuest } from '../../guests/conf/guest-conf.ts';
import { readProperties } from '../../guests/conf/properties.ts';
import { atNextStart, judgeLines, needsOf } from '../../guests/conf/proxmox-lines.ts';
import { readStorages } from '../../guests/conf/storage-conf.ts';
import { listMappings, readStartNeeds } from '../../guests/start-needs.ts';
import { ownStorages } from '../../guests/storages/own-storages.ts';
import { listFullReplicas } from '../../guests/storages/proxmox-volumes.ts';
import { storageOf } from '../../health/observation/guest-needs.ts';
import type { GuestMeans, Ties } from '../../health/observation/ha-rules.ts';
import { splitFiles } from './proxmox-rules.ts';

const DRIVES = 'rootfs|(efidisk|ide|sata|scsi|tpmstate|virtio|mp)[0-9]+|hookscript|cicustom';
const DEVICES = '(hostpci|usb|serial|parallel|dev|virtiofs)[0-9]+';
const SIZES = 'memory|balloon|sockets|cores|cpu|kvm|delete';
/** Only the key of these lines is printed, and the bridge of a network device. */
const PRIVATE = String.raw`net[0-9]+|args|affinity|hugepages|amd-sev|intel-tdx|lxc[.](mount[.]entry|include|hook[.][a-z-]+)`;

/**
 * Prints each file of a guest with its path on this node (filesystem_path in src/PVE/Storage/Plugin.pm). A storage that pvestatd has not
 * reported for a minute is left out, because its mount may hang.
 */
const LIST_PATHS = String.raw`BEGIN { path["local"] = "/var/lib/vz"; usual["iso"] = "template/iso"; usual["snippets"] = "snippets"; usual["images"] = "images" }
$1 == "now" { now = $2 }
/^pve[^:]*storage/ { split($0, part, "[/:]"); if (now - part[4] < 60) active[part[3]] = 1 }
/^storage.cfg:[a-z]/ { id = $2; kind[id] = $1; if ($1 ~ /:(nfs|cifs|cephfs|glusterfs):/) path[id] = "/mnt/pve/" id }
$1 == "storage.cfg:" && $2 == "path" { path[id] = $3 }
$1 == "storage.cfg:" && $2 == "pool" && kind[id] ~ /:zfspool:/ { pool[id] = $3 }
/^replication.cfg:[a-z]/ { replicates = 1 }
$1 == "storage.cfg:" && $2 == "content-dirs" { for (n = split($3, part, "[,=]"); n > 1; n -= 2) folder[id, part[n - 1]] = part[n] }
/^mapping.directory/ && ("," $3 ",") ~ (",node=" node ",") && match($0, "path=[^,]+") { print substr($0, RSTART + 5, RLENGTH - 5) "\t" substr($0, RSTART + 5, RLENGTH - 5) }
/^nodes[^:]*:(${DRIVES}):/ {
  sub(/^[^:]*:[^:]*: */, "")
  for (n = split($0, part, ","); n > 0; n--) { sub(/^(file|volume|user|network|meta|vendor)=/, "", part[n]); volumes[part[n]] = 1 }
}
END {
  for (volume in volumes) {
    if (volume ~ "^/") print volume "\t" volume
    id = substr(volume, 1, index(volume, ":") - 1)
    file = substr(volume, length(id) + 2)
    if (replicates && id in active && id in pool && file !~ "/") print volume "\tzfs:" pool[id] "/" file
    if (!(id in active) || !(id in path) || file !~ "^(iso|snippets|[0-9]+)/") continue
    type = file ~ "^[0-9]" ? "images" : substr(file, 1, index(file, "/") - 1)
    sub(type == "images" ? "^[0-9]+/base-[^/]*/" : "^[a-z]+/", "", file)
    if (type == "images" && kind[id] ~ /:btrfs:/) sub(/[.]raw$/, "", file)
    print volume "\t" path[id] "/" (((id, type) in folder) ? folder[id, type] : usual[type]) "/" file
  }
}`;

/** A replica on ZFS is a dataset, which exists only after the first run of its job. */
const TEST_PATHS = readScript('test-paths.sh', import.meta.url);

/** Prints only the lines about disks, devices and sizes, so no password or note leaves the node. */
export const HA_TIES_SHELL = withValues(readScript('ha-ties.sh', import.meta.url), {
  drive_keys: DRIVES,
  device_keys: DEVICES,
  size_keys: SIZES,
  private_keys: PRIVATE,
  list_paths: LIST_PATHS,
  test_paths: TEST_PATHS,
});

/** The answer of an older release lacks this line, and has only the disks and devices. */
const hasAllNeeds = (text: string): boolean => /^node \S+$/m.test(text);

export function readHaTies(text: string): Record<string, Ties> {
  const files = splitFiles(text);
  const storages = readStorages(files.get('storage.cfg') ?? '');
  const isComplete = hasAllNeeds(text);
  const usedMib = new Map([...text.matchAll(/^uses (\d+) (\d+)$/gm)].map(([, vmid, mib]) => [vmid, Number(mib)]));
  const tied = [...files].flatMap(([path, lines]) => {
    const [, node = '', folder, vmid] = /^nodes\/([^/]+)\/(qemu-server|lxc)\/(\d+)\.conf$/.exec(path) ?? [];
    if (vmid === undefined) return [];
    const kind = folder === 'lxc' ? 'container' : 'vm';
    const conf = atNextStart(lines);
    // The needs have the nodes of a shared storage.
    const localStorages = ownStorages(conf, kind, storages).filter(
      (id) => !isComplete || !storages.some((storage) => storage.id === id && storage.isShared),
    );
    const replicas = localStorages.length === 0 ? [] : listFullReplicas(files, { kind, node, vmid: Number(vmid) });
    const needs = readStartNeeds(conf, kind, storages);
    const datasets = (replicas.length === 0 ? [] : needsOf(conf, kind).volumes).flatMap(({ slot, volume }) =>
      localStorages.includes(storageOf(volume)) && !volume.includes('/') ? { slot, name: volume } : [],
    );
    // The limit of a container says little, because most never reach it.
    const memory = kind === 'vm' ? needs.memory : { most: 0, least: (usedMib.get(vmid) ?? 0) * 2 ** 20 };
    const ties = {
      localStorages,
      replicas,
      hasDevices: judgeLines(conf, kind).devices.some(({ isMapped }) => !isMapped),
      ...(isComplete && { needs: { ...needs, memory, files: [...needs.files, ...datasets] } }),
    };
    return [[`${kind === 'vm' ? 'vm' : 'ct'}:${vmid}`, ties] as const];
  });
  return Object.fromEntries(tied);
}

type Entry = ReadonlyMap<string, string>;

/** assert_valid in src/PVE/Mapping/PCI.pm. An address without a function stands for the whole device. */
function hasPciDevice(text: string, map: Entry, isShared: boolean): boolean {
  const addresses = (map.get('path') ?? '').split(';').map((path) => path.replace(/(?<=:\w+)$/, '.0'));
  const group = map.get('iommugroup');
  return (
    text.includes(`/sys/bus/pci/devices/${addresses[0]}/uevent:PCI_ID=${map.get('id')?.toUpperCase()}`) &&
    (group === undefined || text.includes(`/iommu_groups/${group}/devices/${addresses[0]}`)) &&
    addresses.every(
      (address) => text.includes(`/${address}/uevent:`) && (isShared || !text.includes(`\nreserved ${address} `)),
    )
  );
}

/** assert_valid in src/PVE/Mapping/USB.pm. The kernel prints the IDs without leading zeros. */
function hasUsbDevice(text: string, map: Entry): boolean {
  const product = (map.get('id') ?? '').split(':').map((id) => Number.parseInt(id, 16).toString(16));
  const port = map.get('path');
  return text.includes(`${port === undefined ? '' : `/${port}`}/uevent:PRODUCT=${product.join('/')}/`);
}

/** Many guests can share a directory or a mediated device. */
const PLENTY = 1000;

/** `sections`: the file of the mapping's kind, with the entries of this node only. */
function countDevices(text: string, sections: string, mapping: string, files: GuestMeans['files']): number | null {
  const [kind, id] = mapping.split(':');
  const section = sections.split(/^(?=\S)/m).find((one) => one.split('\n')[0]?.trim() === id) ?? '';
  const maps = [...section.matchAll(/^\s+map\s+(.*)/gm)].map(([, map = '']) => readProperties(map, ''));
  if (kind === 'usb') return maps.filter((map) => hasUsbDevice(text, map)).length;
  if (kind === 'directory') {
    const exists = maps[0] === undefined ? false : files[maps[0].get('path') ?? ''];
    return exists === undefined ? null : Number(exists) * PLENTY;
  }
  const isMediated = /^\s+mdev\s+1/m.test(section);
  return maps.filter((map) => hasPciDevice(text, map, isMediated)).length * (isMediated ? PLENTY : 1);
}

export function readGuestMeans(text: string): GuestMeans {
  const files = Object.fromEntries(
    [...text.matchAll(/^(found|missing) (.+)$/gm)].map(([, word, name = '']) => [name, word === 'found']),
  );
  const sections = splitFiles(text.match(/^mapping\/.*/gm)?.join('\n') ?? '');
  const lines = hasAllNeeds(text) ? (text.match(/(?<=\.conf:)(hostpci|usb|virtiofs)\d+:.*/g) ?? []) : [];
  const mappings = [...new Set(lines.flatMap((line) => listMappings(readGuest(line))))].flatMap((mapping) => {
    const count = countDevices(text, sections.get(`mapping/${mapping.split(':')[0]}.cfg`) ?? '', mapping, files);
    return count === null ? [] : [[mapping, count] as const];
  });
  const notExecutable = text.match(/(?<=^plain ).+$/gm);
  return { files, mappings: Object.fromEntries(mappings), ...(notExecutable && { notExecutable: [...notExecutable] }) };
}
