/** The plan for a Proxmox VE host that joins with its guests. The files are written for these tests. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { planImport } from '../../../electron/host/drivers/proxmox/join-import-plan.ts';
import { listVolumes, readVolumeList } from '../../../electron/host/drivers/proxmox/join-volumes.ts';
import { listGuestPaths, type GuestFile } from '../../../electron/host/drivers/proxmox/pve-contents.ts';

type Files = Readonly<Record<string, string>>;

const DEFAULTS = `dir: local\n\tpath /var/lib/vz\n\tcontent iso,vztmpl,backup\n\nlvmthin: local-lvm\n\tthinpool data\n\tvgname pve\n\tcontent rootdir,images\n`;
const NAS = '\nnfs: nas\n\tserver 192.0.2.1\n\texport /vms\n\tcontent images\n';
const OWN = 'nodes/pve4/qemu-server/200.conf';
const OTHER = 'nodes/pve1/qemu-server/100.conf';

function sideOf(files: Files) {
  const texts = new Map(Object.entries({ 'storage.cfg': DEFAULTS, ...files }));
  const paths = [...texts.keys()];
  const guests = listGuestPaths({ paths }).map((guest) => ({
    ...guest,
    text: texts.get(guest.path) ?? '',
    digest: '',
  }));
  return { texts, paths, guests };
}

function plan(
  hostFiles: Files,
  clusterFiles: Files = {},
  { running = [] as number[], absent = '', unused = [] as string[] } = {},
) {
  const host = sideOf({ [OWN]: 'scsi0: local-lvm:vm-200-disk-0,size=1G\n', ...hostFiles });
  const cluster = sideOf({ [OTHER]: 'name: other\n', ...clusterFiles });
  const volumes = host.guests.flatMap(listVolumes).filter(({ storage, volume }) => ![storage, volume].includes(absent));
  const isClashing = ({ vmid }: GuestFile): boolean => cluster.guests.some((guest) => guest.vmid === vmid);
  const planned = planImport({
    node: 'pve4',
    guests: host.guests.filter((guest) => !isClashing(guest)),
    otherGuests: host.guests.filter(isClashing),
    host: host.texts,
    cluster: cluster.texts,
    hostPaths: host.paths,
    clusterPaths: cluster.paths,
    clusterGuests: cluster.guests,
    running,
    found: {
      storages: volumes.flatMap(({ storage }) => storage ?? []),
      volumes: [...volumes.map(({ volume }) => volume), ...unused],
    },
  });
  const details = (wanted: string): string =>
    planned.checks.flatMap(({ detail, state }) => (state === wanted ? detail : [])).join(' ');
  return { ...planned, refusal: details('fail'), warning: details('warn') };
}

test('the storages of a default installation are the same on both sides', () => {
  const { losses, refusal, texts, volumes } = plan({});
  assert.deepEqual([refusal, losses, texts.size, volumes.length], ['', [], 0, 1]);
});

test('a new storage is restricted to the node and brings its secrets, and a restricted one gets the node', () => {
  const pbs = '\npbs: vault\n\tserver 192.0.2.2\n\tdatastore main\n\tcontent backup\n';
  const restricted = `# Rack 4\n${DEFAULTS}\tnodes pve1\n`;
  const secrets = { 'priv/storage/vault.pw': '', 'priv/storage/vault.enc': '', 'priv/storage/vault2.pw': '' };
  const { companions, texts } = plan({ 'storage.cfg': DEFAULTS + pbs, ...secrets }, { 'storage.cfg': restricted });
  assert.equal(texts.get('storage.cfg'), `# Rack 4\n${DEFAULTS}\tnodes pve1,pve4\n${pbs}\tnodes pve4\n`);
  assert.deepEqual(companions, ['priv/storage/vault.pw', 'priv/storage/vault.enc']);
  assert.match(plan({ 'storage.cfg': DEFAULTS + pbs, ...secrets }, secrets).refusal, /its own .*vault\.pw/);
});

test('one ID with two meanings, and two IDs with one meaning, are refused', () => {
  const otherGroup = { 'storage.cfg': DEFAULTS.replace('vgname pve', 'vgname ssd') };
  assert.match(plan({}, otherGroup).refusal, /local-lvm means .*vgname pve.* but .*vgname ssd.* change its ID/);
  assert.match(plan({ [OWN]: '' }, otherGroup).refusal, /pvesm remove local-lvm$/);
  const renamed = { 'storage.cfg': DEFAULTS + NAS.replace('nas', 'filer') };
  assert.match(plan(renamed, { 'storage.cfg': DEFAULTS + NAS }).refusal, /filer .* is the cluster's storage nas /);
  const sameMount = { 'storage.cfg': `${DEFAULTS}\nnfs: old\n\tpath /mnt/pve/nas\n\tserver 192.0.2.9\n\texport /a\n` };
  assert.match(plan(sameMount, { 'storage.cfg': DEFAULTS + NAS }).refusal, /both use \/mnt\/pve\/nas/);
});

test('a storage must allow the content that the guests have there, and other differences are named', () => {
  const storages = { 'storage.cfg': DEFAULTS.replace('iso,', 'images,iso,') };
  const { refusal } = plan({ ...storages, [OWN]: 'scsi0: local:200/vm-200-disk-0.qcow2\n' });
  assert.match(refusal, /pvesm set local --content iso,vztmpl,backup,images$/);
  assert.match(plan(storages).losses.join(), /storage local replace those on pve4\. They differ in content\./);
  assert.match(plan({}, { 'storage.cfg': `${DEFAULTS}\tdisable\n` }).refusal, /--disable 0/);
});

test("a disk that the cluster uses, or that has a cluster's VMID, is refused", () => {
  const storages = { 'storage.cfg': DEFAULTS + NAS };
  const disk = 'scsi0: nas:200/vm-200-disk-0.raw\n';
  assert.equal(plan({ ...storages, [OWN]: disk }, storages).refusal, '');
  assert.match(plan({ ...storages, [OWN]: disk }, { ...storages, [OTHER]: disk }).refusal, /cluster uses its disk/);
  const clone = 'scsi0: nas:100/base-100-disk-0.qcow2/200/vm-200-disk-0.qcow2\n';
  assert.match(plan({ ...storages, [OWN]: clone }, storages).refusal, /base-100-disk-0\.qcow2, .* guest 100/);
});

test('the disk and the storage of a guest whose VMID clashes are not called unused', () => {
  const clashing = (disk: string): Files => ({ 'nodes/pve4/qemu-server/100.conf': `scsi0: ${disk}\n` });
  const disk = 'local-lvm:vm-100-disk-0';
  assert.match(plan({}, {}, { unused: [disk] }).warning, /^No guest on pve4 uses local-lvm:vm-100-disk-0\./);
  assert.equal(plan(clashing(disk)).warning, '');
  const otherGroup = { 'storage.cfg': DEFAULTS.replace('vgname pve', 'vgname ssd') };
  assert.match(plan({ [OWN]: '', ...clashing(disk) }, otherGroup).refusal, /change its ID.* No disk has to move\.$/);
});

test("a backup job that names one of the cluster's VMIDs gets a warning", () => {
  const warningFor = (option: string): string => plan({ 'jobs.cfg': `vzdump: daily\n\t${option}\n` }).warning;
  for (const option of ['vmid 100,200', 'exclude 100']) assert.match(warningFor(option), /daily names guest 100, but/);
  assert.equal(warningFor('vmid 200'), '');
});

test('each volume is looked for, and a storage that does not answer is not taken for empty', () => {
  const text = `ide2: local:iso/a b.iso,media=cdrom\nide3: cdrom,media=cdrom\nscsi0: zfs:base-9-disk-0/vm-200-disk-0\nscsi1: /dev/sdb\nhookscript: local:snippets/h.sh\n[s]\nvmstate: zfs:vm-200-state-s\n`;
  assert.deepEqual(
    listVolumes({ kind: 'vm', vmid: 200, text }).map(({ content, volume }) => `${content} ${volume}`),
    [
      'iso local:iso/a b.iso',
      'images zfs:base-9-disk-0/vm-200-disk-0',
      'images /dev/sdb',
      'images zfs:vm-200-state-s',
      'images zfs:base-9-disk-0',
      'snippets local:snippets/h.sh',
    ],
  );
  assert.deepEqual(
    readVolumeList(
      'storage a\nvolume a:iso/a b.iso   iso     iso   12\nvolume a:vm-1-disk-0 raw images  ~5 100\nvolume /x y',
    ),
    {
      storages: ['a'],
      volumes: ['a:iso/a b.iso', 'a:vm-1-disk-0', '/x y'],
    },
  );
  assert.match(plan({}, {}, { absent: 'local-lvm' }).refusal, /"pvesm list local-lvm" fails/);
  const gone = plan(
    { [OWN]: 'scsi0: local-lvm:vm-200-disk-0\nunused0: local-lvm:vm-200-disk-1\n' },
    {},
    { absent: 'local-lvm:vm-200-disk-1' },
  );
  assert.deepEqual([gone.refusal, gone.volumes.length], ['', 1]);
  assert.match(gone.warning, /vm-200-disk-1, which pve4 does not have/);
});

test('jobs, mappings and CPU models are imported, named as lost, or refused', () => {
  const jobs = 'vzdump: all\n\tall 1\n\texclude-path /a\n\texclude-path /b\n\nvzdump: pooled\n\tpool web\n';
  const files = {
    'jobs.cfg': jobs,
    'mapping/pci.cfg': 'gpu\n\tmap node=pve4,path=0000:01:00\n',
    [OWN]: 'hostpci0: mapping=gpu\n',
  };
  const first = plan(files, { 'jobs.cfg': 'vzdump: old\n\tall 1\n' });
  assert.equal(
    first.texts.get('jobs.cfg'),
    'vzdump: old\n\tall 1\n\nvzdump: all\n\tall 1\n\texclude-path /a\n\texclude-path /b\n\tnode pve4\n',
  );
  assert.equal(first.texts.get('mapping/pci.cfg'), files['mapping/pci.cfg']);
  assert.match(first.losses.join(), /job pooled, because its pool web/);
  const again = plan(files, Object.fromEntries(first.texts));
  assert.deepEqual([again.refusal, again.texts.size], ['', 0]);
  assert.match(
    plan(files, { 'mapping/pci.cfg': 'gpu\n\tmap node=pve1,path=0000:02:00\n' }).refusal,
    /PCI mapping gpu differs/,
  );
  assert.match(
    plan({ 'sdn/vnets.cfg': 'vnet: dmz\n\tzone a\n', [OWN]: 'net0: virtio=BC:24:11:00:00:01,bridge=dmz\n' }).refusal,
    /VNet dmz/,
  );
});

test('a firewall rule must mean the same in the cluster', () => {
  const names = (address: string): string =>
    `[OPTIONS]\nenable: 1\n[ALIASES]\noffice ${address}\n[group web]\nIN ACCEPT -source office\n`;
  const host = {
    'firewall/200.fw': '[OPTIONS]\nenable: 1\n[RULES]\nGROUP web\n',
    'firewall/cluster.fw': names('192.0.2.0/24'),
  };
  const same = { 'firewall/cluster.fw': `# Moved down\n${names('192.0.2.0/24')}` };
  assert.match(plan(host).refusal, /200\.fw, line 4 uses an alias/);
  assert.match(plan(host, { 'firewall/cluster.fw': names('198.51.100.0/24') }).refusal, /line 4/);
  assert.deepEqual(
    [plan(host, same).refusal, plan(host, same).confirmations, plan(host, same).companions],
    ['', [], ['firewall/200.fw']],
  );
  assert.match(plan(host, same, { running: [200] }).confirmations[0]?.text ?? '', /without firewall rules/);
  const off = { 'firewall/cluster.fw': names('192.0.2.0/24').replace('enable: 1', 'enable: 0') };
  assert.match(plan(host, off).confirmations[0]?.text ?? '', /^Stop filtering/);
  assert.match(plan(host, off).confirmations[0]?.id ?? '', /-200$/);
  assert.match(plan({}, { 'firewall/200.fw': '[RULES]\n' }).refusal, /from a former guest/);
});

test('a lock, Ceph, and entries of a former guest with the VMID are refused', () => {
  assert.match(plan({ [OWN]: 'lock: backup\n' }).refusal, /locked \(backup\)/);
  assert.equal(plan({ [OWN]: 'lock: suspended\n' }).refusal, '');
  assert.match(plan({ 'ceph.conf': '' }).refusal, /Ceph configuration/);
  const stale = { 'ha/resources.cfg': 'vm: 200\n', 'user.cfg': 'pool:web::100,200::\n' };
  assert.match(plan({}, stale).refusal, /an HA resource and a permission or pool entry for a former guest 200/);
  assert.equal(plan({}, { 'user.cfg': 'acl:1:/vms/2000:a@pve:PVEAdmin:\n' }).refusal, '');
});
