/** Tests qm, pct, vzdump and qmrestore on real nodes, with guests that start in a second. */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { TINY_ROOT, tinyDisk } from '../../../electron/lab/guests/tiny-guests.ts';
import { GuestNodes, whyNoGuests } from '../guest-nodes.ts';
import { until } from '../lab-nodes.ts';

describe('commands for guests', { skip: whyNoGuests }, () => {
  const nodes = new GuestNodes();
  const file = (node: string, path: string): string => join(nodes.directory, 'nodes', node, path);
  /** Reads the line that the guest has written into the second sector of its disk, which has the format qcow2. */
  const line = (disk: string): string =>
    nodes.run(
      'pve1',
      `cd /tmp && qemu-img convert -U -O raw /var/lib/vz/images/${disk} read.raw && dd if=read.raw bs=512 skip=1 count=1 2> /dev/null | tr -d '\\0\\r'`,
    );

  before(async () => {
    await nodes.formed({ nodes: 2, free: 1 });
    nodes.run('pve1', 'ip link add vmbr0 type bridge && ip link set vmbr0 up');
    writeFileSync(file('pve1', 'root/tiny.raw'), tinyDisk());
    nodes.run(
      'pve1',
      `mkdir -p /var/lib/vz/template/cache\nset -- /root/tiny\n${TINY_ROOT}\ntar -C /root/tiny -czf /var/lib/vz/template/cache/tiny.tar.gz .`,
    );
  });
  after(() => nodes.remove());

  test('a virtual machine is made from an image, runs, and is backed up and restored', async () => {
    const options = '--name web --memory 16 -net0 virtio,bridge=vmbr0 --scsi0 local:0,import-from=/root/tiny.raw';
    nodes.run('pve1', `qm create 100 ${options} --start`);
    const listed = nodes.run('pve1', 'qm list');
    assert.match(listed, /^ {6}VMID NAME {17}STATUS {5}MEM\(MB\) {4}BOOTDISK\(GB\) PID\s*$/m);
    assert.match(listed, /^ {7}100 web +running +16 +0\.00 [1-9]\d* *$/m);
    await until('the guest has booted', 20_000, () => line('100/vm-100-disk-0.qcow2').startsWith('boot 00000001'));

    const backup = nodes.run('pve1', 'vzdump 100 --compress zstd --prune-backups keep-last=1');
    const [, archive = ''] = /archive '([^']+\.vma\.zst)'/.exec(backup) ?? [];
    assert.match(nodes.run('pve1', 'qm status 100; qm config 100'), /^status: running\n(?!.*lock:)/s);
    nodes.run('pve1', `qmrestore ${archive} 120 --unique`);
    assert.match(line('120/vm-120-disk-0.qcow2'), /^boot 00000001 beat \d{8}/);
    const [own, restored] = ['100', '120'].map((vmid) => nodes.run('pve1', `qm config ${vmid}`));
    for (const option of [/^net0: .*$/m, /^smbios1: .*$/m])
      assert.notEqual(option.exec(own ?? '')?.[0], option.exec(restored ?? '')?.[0]);
  });

  test('a backup that fails leaves no file, no lock, and the guest as it was', () => {
    // This file system is too small for the copy of the disk.
    nodes.run('pve1', 'mkdir -p /mnt/small && mount -t tmpfs -o size=16k tmpfs /mnt/small');
    const { code, err } = nodes.on('pve1', 'vzdump 100 --dumpdir /mnt/small');
    assert.equal(code, 255);
    assert.match(err, /ERROR: Backup of VM 100 failed - /);
    assert.equal(
      nodes.run('pve1', 'ls /mnt/small; qm status 100; qm config 100 | grep lock || true'),
      'status: running\n',
    );
  });

  test('a machine that writes all the time runs on after a backup onto a full disk', async () => {
    // Without "add bx, 5" and "hlt" it never waits between two writes.
    const busy = tinyDisk().toString('hex').replace('83c305f4', '83c3ff90');
    writeFileSync(file('pve1', 'root/busy.raw'), Buffer.from(busy, 'hex'));
    nodes.run('pve1', 'qm create 130 --memory 16 --scsi0 local:0,import-from=/root/busy.raw --start');
    await until('the guest has booted', 20_000, () => line('130/vm-130-disk-0.qcow2').startsWith('boot 00000001'));
    for (let round = 1; round <= 4; round += 1) {
      assert.match(nodes.on('pve1', 'vzdump 130 --dumpdir /mnt/small').err, /Backup of VM 130 failed/);
      assert.equal(nodes.run('pve1', 'virsh -q domstate vm-130 --reason').split(' ')[0], 'running', `round ${round}`);
    }
    nodes.run('pve1', 'qm stop 130 && qm destroy 130');
  });

  test('another node names the one that has the guest, and takes no second one with its number', () => {
    const { code, err } = nodes.on('pve2', 'qm config 100');
    assert.equal(code, 2);
    assert.match(
      err,
      /^Configuration file 'nodes\/pve2\/qemu-server\/100\.conf' does not exist: 100 is a virtual machine on pve1$/m,
    );
    const taken = nodes.on('pve2', 'qm create 100 --memory 16');
    assert.equal(taken.code, 255);
    assert.match(taken.err, /unable to create VM 100 - VM 100 already exists on node 'pve1'/);
  });

  test('disks are added, set aside, deleted and enlarged', () => {
    nodes.run('pve1', 'qm stop 100 && qm set 100 --scsi1 local:0.01,format=raw && qm set 100 --delete scsi1');
    assert.match(nodes.run('pve1', 'qm config 100'), /^unused0: local:100\/vm-100-disk-1\.raw$/m);
    nodes.run('pve1', 'qm set 100 --delete unused0 && qm resize 100 scsi0 +1M');
    assert.match(
      nodes.run('pve1', 'qm config 100; ls /var/lib/vz/images/100'),
      /size=2M\n[^]*\nvm-100-disk-0\.qcow2\n$/,
    );
    assert.match(nodes.on('pve1', 'qm resize 100 scsi0 1M').err, /shrinking disks is not supported/);
    const before = nodes.run('pve1', 'cat /etc/pve/qemu-server/100.conf');
    assert.equal(nodes.on('pve1', 'qm set 100 --memory 32 --hostpci0 00:02.0').code, 255);
    assert.equal(nodes.run('pve1', 'cat /etc/pve/qemu-server/100.conf'), before);
  });

  test('a container is made from a template, runs, and is backed up and restored', () => {
    const network = '--net0 name=eth0,bridge=vmbr0,ip=10.7.0.2/24';
    nodes.run(
      'pve1',
      `pct create 201 local:vztmpl/tiny.tar.gz --hostname db --rootfs local:0 --unprivileged 1 ${network} --start`,
    );
    assert.match(nodes.run('pve1', 'pct list'), /^201 {8}running {17}db/m);
    const { code, out } = nodes.on('pve1', 'pct exec 201 -- sh -c \'read line < /etc/hostname; echo "$line"; exit 7\'');
    assert.deepEqual([code, out], [7, 'db\n']);
    const backup = nodes.run('pve1', 'vzdump 201');
    const [, archive = ''] = /archive '([^']+\.tar)'/.exec(backup) ?? [];
    nodes.run('pve1', `pct restore 202 ${archive} --hostname copy`);
    const owner = "stat -c '%u %a' /var/lib/vz/images/202/subvol-202-disk-0.subvol/sbin/init";
    assert.equal(nodes.run('pve1', owner), '100000 755\n');
    assert.match(nodes.run('pve1', 'pct config 202'), /^hostname: copy$/m);
  });

  test('two jobs for one guest take turns, and call their script', () => {
    writeFileSync(
      file('pve1', 'root/hook'),
      '#!/bin/sh\necho "$1 $3" >> /root/phases\n[ "$1" != backup-start ] || sleep 1\n',
      { mode: 0o755 },
    );
    const job = 'vzdump 120 --dumpdir /root/turns --script /root/hook --quiet 1';
    const { code, err } = nodes.on('pve1', `mkdir /root/turns; ${job} & ${job} && wait $!`);
    assert.deepEqual([code, err], [0, '']);
    assert.equal(
      nodes.run('pve1', 'ls /root/turns | wc -l; grep ^backup /root/phases'),
      `2\n${'backup-start 120\nbackup-end 120\n'.repeat(2)}`,
    );
  });

  test('a container that has shut down leaves no mount and no loop device', () => {
    nodes.run('pve1', 'pct create 203 local:vztmpl/tiny.tar.gz --rootfs local:0.05 --mp0 local:0.01,mp=/srv --start');
    const held = (): string =>
      nodes.run(
        'pve1',
        'grep -c containers/203/ /proc/mounts; for image in /var/lib/vz/images/203/*; do losetup -j $image; done | wc -l',
      );
    assert.equal(held(), '2\n2\n');
    nodes.run('pve1', 'pct shutdown 203');
    assert.equal(held(), '0\n0\n');
    nodes.run('pve1', 'pct destroy 203');
  });

  test('a running machine gets another disc at once, and more memory at its next start', () => {
    nodes.run('pve1', 'mkdir -p /var/lib/vz/template/iso && truncate -s 1M /var/lib/vz/template/iso/a.iso');
    nodes.run('pve1', 'qm create 121 --memory 16 --cdrom local:iso/a.iso --start');
    assert.match(nodes.run('pve1', 'virsh domblklist vm-121'), /a\.iso/);
    nodes.run('pve1', 'qm set 121 --ide2 none --memory 32');
    assert.doesNotMatch(nodes.run('pve1', 'virsh domblklist vm-121'), /a\.iso/);
    assert.match(nodes.run('pve1', 'qm pending 121'), /^cur ide2: none,media=cdrom\ncur memory: 16\nnew memory: 32\n/m);
    assert.match(nodes.run('pve1', 'qm config 121 --current'), /^memory: 16$/m);
    nodes.run('pve1', 'echo "lock: snapshot" >> /etc/pve/qemu-server/121.conf');
    assert.match(nodes.on('pve1', 'qm stop 121').err, /VM 121 is locked \(snapshot\)/);
    nodes.run('pve1', 'qm suspend 121 --skiplock && qm unlock 121 && qm destroy 121 --force');
    assert.match(nodes.run('pve1', 'pvecm log'), /Unlock VM 121/);
  });

  test('commands at the same time all succeed, and the same command again changes nothing', async () => {
    const atOnce = async (...lines: readonly (readonly [node: string, line: string])[]): Promise<void> => {
      for (const { code, err } of await Promise.all(lines.map(([node, line]) => nodes.begin(node, line).ended)))
        assert.equal(code, 0, err);
    };
    await atOnce(
      ['pve1', 'qm create 130 --memory 16 --template 1 --scsi0 local:0.001'],
      ['pve2', 'qm create 135 --memory 16 --scsi0 local:0.001'],
    );
    await atOnce(
      ['pve1', 'qm clone 130 131'],
      ['pve1', 'qm clone 130 132 --target pve2'],
      ['pve1', 'qm clone 130 133 --target pve2'],
      ['pve2', 'qm clone 135 136'],
      ['pve2', 'qm clone 135 137'],
      ['pve2', 'qm snapshot 135 first'],
    );
    nodes.run('pve1', 'ssh-keygen -q -t ed25519 -N "" -f /root/anna');
    const sets = [
      'qm set 131 --cipassword secret --sshkeys /root/anna.pub --net0 virtio,bridge=vmbr0',
      'qm set 131 --ide2 local:cloudinit --scsi1 local:0.001',
      'qm resize 131 scsi0 4M',
    ];
    const state = (): string =>
      nodes.run('pve1', 'cat /etc/pve/qemu-server/131.conf; qm cloudinit dump 131 meta; ls /var/lib/vz/images/131');
    await atOnce(...sets.map((line) => ['pve1', line] as const));
    const first = state();
    for (const part of [/^cipassword: \$6\$/m, /^scsi1: /m, /size=4M/]) assert.match(first, part);
    await atOnce(...sets.map((line) => ['pve1', line] as const));
    assert.equal(state(), first);
  });

  test('a clone in the archive of removed nodes keeps its base, until its file is discarded', () => {
    const archive = '/etc/pve/priv/ringmaster/removed/pve1/qemu-server';
    nodes.run('pve1', `mkdir -p ${archive} && cp /etc/pve/qemu-server/131.conf ${archive}/139.conf`);
    const { err } = nodes.on('pve1', 'qm destroy 130');
    assert.match(err, /linked clones: .*139.*"pvecm restore-files pve1"/);
    nodes.run('pve1', `${/"(rm [^"]+)"/.exec(err)?.[1]} && qm destroy 131 && qm destroy 130`);
  });

  test('a script for Proxmox VE finds a number, allocates a disk, and frees it only when no guest has it', () => {
    const volume = 'local:300/vm-300-disk-0.qcow2';
    nodes.run('pve1', 'echo "next-id: lower=300" > /etc/pve/datacenter.cfg');
    const alloc = 'pvesm alloc local $(pvesh get /cluster/nextid) vm-300-disk-0.qcow2 4M';
    assert.equal(nodes.run('pve1', alloc), `successfully created '${volume}'\n`);
    assert.equal(nodes.run('pve1', 'pvesh get /cluster/nextid'), '301\n');
    assert.match(nodes.on('pve1', 'pvesm alloc local 300 vm-300-disk-0.qcow2 4M').err, /already exists/);
    nodes.run('pve1', `qm create 300 --memory 16 --scsi0 ${volume} && test -f $(pvesm path ${volume})`);
    assert.match(
      nodes.run('pve1', 'pvesh get /cluster/resources --type vm --output-format json'),
      /"id":"qemu\/300","maxcpu":1,"maxdisk":4194304,"maxmem":16777216,[^}]*"node":"pve1","status":"stopped"/,
    );
    assert.match(nodes.on('pve1', `pvesm free ${volume}`).err, /guest 300 uses it/);
    assert.match(nodes.on('pve1', 'pvesh get /cluster/ha --sid 1').err, /pvesh get \/cluster\/ha is not supported/);
    const free = `rm /etc/pve/qemu-server/300.conf /etc/pve/datacenter.cfg; pvesm free ${volume} && pvesm free ${volume}`;
    assert.equal(nodes.run('pve1', free), `Removed volume '${volume}'\n`);
  });

  test('a storage that is not mounted takes no disk and no backup', () => {
    nodes.writeConf('storage.cfg', 'pve1', ['dir: nas', '\tpath /var/tmp/nas', '\tis_mountpoint 1']);
    for (const line of ['qm set 100 --scsi1 nas:1', 'vzdump 100 --storage nas'])
      assert.match(nodes.on('pve1', `mkdir -p /var/tmp/nas; ${line}`).err, /nothing is mounted at \/var\/tmp\/nas/);
    assert.equal(nodes.run('pve1', 'ls /var/tmp/nas'), '');
  });

  test('the service goes on when a disk that it is to delete lies on a dead mount', async () => {
    const disk = '/var/tmp/dead/images/140/vm-140-disk-0.raw';
    nodes.run(
      'pve1',
      'mkdir /var/tmp/dead /var/tmp/served; touch /var/tmp/served/up\n' +
        'setsid bindfs -f /var/tmp/served /var/tmp/dead > /dev/null 2>&1 < /dev/null & echo $! > /var/tmp/pid',
    );
    await nodes.shows('pve1', 'ls /var/tmp/dead', 'up\n', 30_000);
    nodes.writeConf('storage.cfg', 'pve1', ['dir: dead', '\tpath /var/tmp/dead']);
    nodes.run('pve1', 'kill -STOP $(cat /var/tmp/pid)');
    try {
      // A killed import leaves this entry. The service drops it after its attempt to delete the disk.
      const entry = JSON.stringify({ vmid: 140, path: disk, process: '999999999 1' });
      const report = '/etc/pve/ringmaster/guests/pve1.json';
      const noted = `sed 's|}$|,"unfinished":[${entry}]}|' ${report} | tee /root/report; cat /root/report > ${report}`;
      assert.match(nodes.run('pve1', `${noted}; echo >> /etc/pve/qemu-server/120.conf`), /vm-140/);
      await nodes.shows('pve1', `grep -c vm-140 ${report}`, '0\n', 40_000);
    } finally {
      nodes.run('pve1', 'kill -KILL $(cat /var/tmp/pid); umount -l /var/tmp/dead; rm /etc/pve/storage.cfg');
    }
  });

  test('a destroyed guest leaves nothing', () => {
    assert.match(nodes.on('pve1', 'pct destroy 201').err, /CT 201 is running - destroy failed/);
    nodes.run('pve1', 'pct stop 201; for vmid in 201 202; do pct destroy $vmid; done; qm destroy 100; qm destroy 120');
    assert.equal(nodes.run('pve1', 'qm list; pct list; ls /var/lib/vz/images'), '');
  });
});
