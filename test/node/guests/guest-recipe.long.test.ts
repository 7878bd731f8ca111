/** Tests imports, cloud-init, templates, clones and snapshots with real libvirt, qemu-img and lxc, on guests that start in a second. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { readPulse, TINY_ROOT, tinyDisk, type Pulse } from '../../../electron/lab/guests/tiny-guests.ts';
import { GuestNodes, whyNoGuests } from '../guest-nodes.ts';
import { until } from '../lab-nodes.ts';
import { hasMemoryGroups, MEMORY_GROUPS, memoryGroupFor } from '../memory-group.ts';

const IMAGES = '/var/lib/vz/images';
const BASE = `${IMAGES}/9000/base-9000-disk-0.qcow2`;
const diskOf = (vmid: number): string => `${IMAGES}/${vmid}/vm-${vmid}-disk-0.qcow2`;
const WAIT_MS = 45_000;
const CPUSETS = '/sys/fs/cgroup/cpuset';

describe('from an image to clones with snapshots', { skip: whyNoGuests }, () => {
  const nodes = new GuestNodes();
  const cpuset = join(CPUSETS, basename(nodes.directory));
  const memoryGroup = memoryGroupFor(basename(nodes.directory));
  const file = (path: string): string => join(nodes.directory, 'nodes/pve1', path);
  const run = (script: string, node = 'pve1'): string => nodes.run(node, `set -e; cd /root; ${script}`);
  const conf = (vmid: number, node = 'pve1'): string => run(`cat /etc/pve/nodes/${node}/*/${vmid}.conf`);
  const refused = (script: string, reason: RegExp, node = 'pve1'): void => {
    const { code, err } = nodes.on(node, `cd /root; ${script}`);
    assert.match(err, reason);
    assert.equal(code, 255);
  };
  /** Reads the counters that the test guest writes to its disk. Returns null if the guest has not written them yet. */
  const findPulse = (vmid: number, node = 'pve1', options = ''): Pulse | null =>
    readPulse(
      run(`qemu-img convert -U ${options} -O raw ${diskOf(vmid)} read.raw; tail -c +513 read.raw | head -c 27`, node),
    );
  const pulse = (vmid: number, node?: string, options?: string): Pulse =>
    findPulse(vmid, node, options) ?? assert.fail(`the disk of ${vmid} has no pulse`);
  const beats = (vmid: number, boots: number, least: number, node = 'pve1'): Promise<true> =>
    until(`boot ${boots} of ${vmid}`, WAIT_MS, () => {
      const found = findPulse(vmid, node);
      return found?.boots === boots && found.beats > least;
    });
  const seed = (vmid: number, name: string): string =>
    run(
      `qemu-img convert -U -O raw ${IMAGES}/${vmid}/vm-${vmid}-cloudinit.qcow2 seed.iso; isoinfo -R -x /${name} -i seed.iso`,
    );
  /** Kills the command when it runs qemu-img with these words for the second time. A wrapper in its place does that. */
  const killedAt = (words: string, script: string): void => {
    const wrapper = `#!/bin/sh
case "$*" in "${words}"*) [ -e /root/killed ] || mkdir /root/seen 2> /dev/null || { : > /root/killed; kill -9 $PPID; exit 1; } ;; esac
exec /root/qemu-img "$@"
`;
    writeFileSync(file('root/wrapper'), wrapper, { mode: 0o755 });
    run('rm -rf seen killed; cp -n /usr/bin/qemu-img .; mount --bind wrapper /usr/bin/qemu-img');
    const { code } = nodes.on('pve1', script);
    run('umount --lazy /usr/bin/qemu-img');
    assert.equal(code, 137);
  };

  before(async () => {
    await nodes.formed({ nodes: 2, free: 1 });
    for (const node of ['pve1', 'pve2']) nodes.run(node, 'ip link add vmbr0 up type bridge');
    writeFileSync(file('root/tiny.img'), tinyDisk());
    run("ssh-keygen -q -t ed25519 -N '' -C 'anna: #1' -f key");
  });
  after(() => {
    nodes.remove();
    for (const group of [cpuset, memoryGroup].filter(existsSync)) spawnSync('find', [group, '-type', 'd', '-delete']);
  });

  test('the recipe makes a template, and refuses an image that needs other files', () => {
    run('qm create 9000 --memory 16 --core 1 --net0 virtio,bridge=vmbr0');
    run('qemu-img create -q -f qcow2 -F raw -b /root/tiny.img backed.qcow2');
    run('qemu-img create -q -f qcow2 -o data_file=/root/data.raw split.qcow2 1M');
    for (const image of ['backed', 'split'])
      refused(`qm disk import 9000 ${image}.qcow2 local`, /depends on the backing file/);
    assert.equal(
      run('qm importdisk 9000 tiny.img local'),
      "unused0: successfully imported disk 'local:9000/vm-9000-disk-0.qcow2'\n",
    );
    // With this cache QEMU writes the tables of an image at once, so that the test can read what the guest has written.
    const drives =
      '--scsi0 local:9000/vm-9000-disk-0.raw,cache=writethrough --ide2 local:cloudinit --boot c --bootdisk scsi0';
    const login = "--ciuser anna --cipassword 'my #secret' --sshkey key.pub --ipconfig0 ip=dhcp";
    run(`qm set 9000 ${drives} --serial0 socket --vga serial0 ${login}; qm template 9000`);
    nodes.writeConf('firewall/9000.fw', 'pve1', ['[RULES]', 'IN ACCEPT -p tcp -dport 22']);
    const text = conf(9000);
    for (const line of [
      /^scsi0: local:9000\/base-9000-disk-0\.qcow2,cache=writethrough,size=1M$/m,
      /^ide2: local:9000\/vm-9000-cloudinit\.qcow2,media=cdrom$/m,
      /^scsihw: virtio-scsi-pci$/m,
      /^cipassword: \$6\$/m,
      /^sshkeys: ssh-ed25519%20AAAA/m,
      /^template: 1$/m,
    ])
      assert.match(text, line);
    assert.doesNotMatch(text, /secret|unused|lock/);
    assert.equal(run(`stat -c %a ${BASE}`), '440\n');
  });

  test('a linked clone has its own identity and data for cloud-init, and holds its template', async () => {
    run('qm clone 9000 123 --name web; qm set 123 --ipconfig0 ip=192.0.2.40/24,gw=192.0.2.1; qm start 123');
    assert.match(
      conf(123),
      /^scsi0: local:9000\/base-9000-disk-0\.qcow2\/123\/vm-123-disk-0\.qcow2,cache=writethrough,size=1M$/m,
    );
    for (const option of [/^net0: .*$/m, /^smbios1: .*$/m])
      assert.notEqual(option.exec(conf(123))?.[0], option.exec(conf(9000))?.[0]);
    run('cmp /etc/pve/firewall/9000.fw /etc/pve/firewall/123.fw');
    await beats(123, 1, 0);
    assert.match(seed(123, 'user-data'), /^#cloud-config\nhostname: web\n[^]*^user: anna$[^]*anna: #1"$/m);
    assert.match(seed(123, 'network-config'), /address: '192\.0\.2\.40'\n +netmask: '255\.255\.255\.0'/);
    assert.equal(run('blkid -p -o value -s LABEL seed.iso'), 'cidata\n');
    run('qm set 123 --ciuser bert; qm cloudinit update 123');
    assert.match(seed(123, 'user-data'), /^user: bert$/m);
    assert.match(
      run('virsh dumpxml vm-123'),
      /type='qcow2'\/>\s+<source file='[^']*cloudinit\.qcow2'[^]*?<target dev='\w+' bus='scsi'/,
    );
    for (const line of ['destroy 9000', 'migrate 9000 pve2']) refused(`qm ${line}`, /in use by linked clones: 123/);
    refused('qm set 9000 --template 0', /read-only base image/);
    run(`qemu-img compare -q tiny.img ${BASE}`);
  });

  test('a snapshot with memory continues the machine, and one without it boots', async () => {
    run("qm snapshot 123 warm --vmstate --description 'with: memory'");
    const warm = pulse(123, 'pve1', '-l snapshot.name=warm');
    await beats(123, 1, warm.beats);
    run('qm snapshot 123 cold');
    assert.match(conf(123), /^parent: cold\n\n\[cold\]\n[^]*^parent: warm\n[^]*\n\[warm\]\n#with%3A memory\n/m);
    assert.match(conf(123), /^vmstate: local:123\/vm-123-state-warm\.raw$/m);
    assert.match(
      run('qm listsnapshot 123'),
      /^`-> warm +\d{4}-.* with: memory\n {4}`-> cold .*\n {8}`-> current +You are here!\n$/,
    );
    run('qm resize 123 scsi0 +1M; qm rollback 123 cold');
    assert.deepEqual(pulse(123), pulse(123, 'pve1', '-l snapshot.name=cold'));
    assert.match(conf(123) + run(`qemu-img info ${diskOf(123)}`), /^(?!.*size=2M).*virtual size: 1 MiB/s);
    run('qm rollback 123 warm');
    await beats(123, 1, warm.beats + 4);
    refused('qm migrate 123 pve2 --online', /its snapshots depend on .*base-9000/);
    run('qm delsnapshot 123 warm; qm delsnapshot 123 cold');
    assert.doesNotMatch(conf(123) + run(`qemu-img snapshot -U -l ${diskOf(123)}; ls ${IMAGES}/123`), /warm|cold/);
  });

  test('a running linked clone is cloned, backed up and migrated as a whole disk', async () => {
    run('qm clone 123 124 --name copy; vzdump 123; qmrestore /var/lib/vz/dump/vzdump-qemu-123-*.vma 125 --unique');
    assert.match(conf(125), /^ide2: local:125\/vm-125-cloudinit\.qcow2,media=cdrom$/m);
    assert.equal(run(`ls ${IMAGES}/124`), 'vm-124-cloudinit.qcow2\nvm-124-disk-0.qcow2\n');
    run('qm migrate 123 pve2 --online; qm clone 9000 126 --target pve2');
    await beats(123, 1, pulse(123, 'pve2').beats, 'pve2');
    assert.match(conf(123, 'pve2'), /^scsi0: local:123\/vm-123-disk-0\.qcow2,cache=writethrough,size=1M$/m);
    assert.doesNotMatch(run('qm pending 123; qm stop 123', 'pve2'), /^new /m);
    for (const [vmid, node] of [
      [124, 'pve1'],
      [125, 'pve1'],
      [123, 'pve2'],
      [126, 'pve2'],
    ] as const) {
      assert.doesNotMatch(run(`qemu-img info ${diskOf(vmid)}`, node), /backing file/);
      assert.equal(pulse(vmid, node).boots, vmid === 126 ? 0 : 1);
    }
  });

  test('a killed snapshot or clone is undone, and a killed rollback is finished', async () => {
    const second = `${IMAGES}/124/vm-124-disk-1.qcow2`;
    const unlocked = (): Promise<true> => until('the repair', WAIT_MS, () => !conf(124).includes('lock:'));
    run('qm set 124 --scsi1 local:0.001');
    killedAt('snapshot -c', 'qm snapshot 124 first');
    // The same name is free again only when the first disk has lost the snapshot.
    run('qm snapshot 124 first');
    run(`for disk in ${diskOf(124)} ${second}; do qemu-io -c 'write -P 7 4096 512' $disk; done`);
    killedAt('snapshot -a', 'qm rollback 124 first');
    await unlocked();
    run(`for disk in ${diskOf(124)} ${second}; do qemu-io -c 'read -P 0 4096 512' $disk; done`);
    killedAt('convert', 'qm clone 124 127');
    await unlocked();
    await nodes.shows('pve1', `ls -d /etc/pve/qemu-server/127.conf ${IMAGES}/127`, '', WAIT_MS);
  });

  test('a full storage and a raw disk leave everything as it was', () => {
    run('mkdir -p /var/tmp/small; mount -t tmpfs -o size=64k tmpfs /var/tmp/small');
    nodes.writeConf('storage.cfg', 'pve1', ['dir: small', '\tpath /var/tmp/small']);
    run('qm set 125 --scsi1 local:0.001,format=raw');
    const before = conf(125);
    refused('qm clone 125 127 --storage small', /No space left/);
    refused('qm snapshot 125 first', /scsi1 .* is a raw disk/);
    assert.equal(conf(125), before);
    assert.equal(run('find /var/tmp/small -type f; find /etc/pve/nodes /etc/pve/firewall -name "127.*"'), '');
  });

  test('snapshots migrate with a machine that is off, and destroyed machines leave nothing', () => {
    run('qm migrate 124 pve2');
    run('qm rollback 124 first', 'pve2');
    run('qm create 128 --memory 16 --scsi0 local:124/vm-124-disk-1.qcow2', 'pve2');
    refused('qm rollback 124 first', /guest 128 uses .* nothing was rolled back/, 'pve2');
    refused('qm destroy 124', /it has snapshots: first\. .*--with-snapshots/, 'pve2');
    run(`qm destroy 128; qm destroy 124 --with-snapshots; test ! -e ${IMAGES}/124`, 'pve2');
    run('qm destroy 9000; qm destroy 125');
    assert.equal(run(`ls -A ${IMAGES}`), '');
  });

  test('a container is cloned, and its links lead no file to the node', () => {
    run(`set -- /root/tiny\n${TINY_ROOT}`);
    run('cd tiny; echo 0123 > etc/machine-id; echo www:x:33:33::/:/bin/sh > etc/passwd; mkdir root');
    run(
      'ln -s /root/secret tiny/link; ln -s ../../../../../../../../root tiny/up; echo node > secret; tar -C tiny -cf tiny.tar .',
    );
    run('pct create 201 /root/tiny.tar --rootfs local:0 --unprivileged 1 --cores 1 --net0 name=eth0,bridge=vmbr0');
    run('pct clone 201 202 --hostname copy; pct start 202');
    const root = (vmid: number): string => `${IMAGES}/${vmid}/subvol-${vmid}-disk-0.subvol`;
    assert.notEqual(run(`cat ${root(201)}/etc/machine-id`), run(`cat ${root(202)}/etc/machine-id`));
    assert.notEqual(/hwaddr=[^,]+/.exec(conf(201))?.[0], /hwaddr=[^,]+/.exec(conf(202))?.[0]);
    refused('pct pull 202 /up/secret pulled', /No such file/);
    run('pct push 202 tiny.img /link --user www --perms 0600; pct pull 202 /up/secret pulled; cmp pulled tiny.img');
    assert.equal(run('pct pull 202 /up/secret numbered --user 0; stat -c %u numbered'), '0\n');
    assert.equal(run(`cat secret; stat -c '%u %g %a' ${root(202)}/root/secret`), 'node\n100033 100000 600\n');
  });

  const hasGroups = hasMemoryGroups && existsSync(`${CPUSETS}/cpuset.cpus`);
  const whyNoGroups = !hasGroups && 'this machine has no cgroups of version 1 for memory and cpusets';
  test('a container sees its own memory and processors', { skip: whyNoGroups }, () => {
    for (const group of [cpuset, memoryGroup]) mkdirSync(group);
    for (const name of ['cpuset.cpus', 'cpuset.mems'])
      writeFileSync(join(cpuset, name), readFileSync(join(CPUSETS, name)));
    run(`mount -t tmpfs tmpfs /sys/fs/cgroup; mkdir ${CPUSETS} ${MEMORY_GROUPS}`);
    run(`mount -t cgroup -o cpuset cgroup ${CPUSETS}; mount -t cgroup -o memory cgroup ${MEMORY_GROUPS}`);
    // lxc makes the groups of a container below those of process 1.
    run(`for group in ${cpuset} ${memoryGroup}; do echo 1 > $group/cgroup.procs; done`);
    run('pct set 201 --memory 96; pct start 201');
    const lines = (path: string): string =>
      run(`pct exec 201 -- sh -c 'while read -r line; do echo "$line"; done < ${path}'`);
    assert.equal(lines('/proc/cpuinfo').match(/^processor/gm)?.length, 1);
    assert.match(lines('/proc/meminfo'), /^MemTotal: +98304 kB$/m);
  });
});
