/** An unprivileged container with systemd runs under AppArmor and cgroups version 2, on two nodes. m3 serves NFS. */
import assert from 'node:assert/strict';
import { quote } from '../../agent/core/shell-word.ts';
import { bootsWell, formCluster, scene, serveNfs } from './cluster.ts';
import { m1, m2, m3, servers, TEMPLATE, type Server } from './servers.ts';

const MEMORY_MIB = 128;
const NOTE = '/home/note';

const inside = (script: string): string => `pct exec 101 -- sh -ec ${quote(script)}`;
/** Perl fills the whole string at once. */
const allocate = (mebibytes: number): string => `perl -e '$size = ${mebibytes} << 20; $text = "x"; $text x= $size'`;

async function runsConfined(node: Server): Promise<void> {
  await bootsWell(node);
  const seen = await node.run(
    inside(`cat /proc/1/uid_map; grep MemTotal /proc/meminfo
      ${allocate(MEMORY_MIB / 4)}; ${allocate(2 * MEMORY_MIB)} || echo "ended with $?"`),
  );
  // The container has a namespace of AppArmor, in which it sees itself as unconfined.
  assert.match(await node.run('cat /proc/$(pgrep -x -u 100000 systemd)/attr/current'), /^lxc-101_.*\(enforce\)$/m);
  assert.match(seen, /^ +0 +[1-9]\d{4,} +65536$/m);
  assert.match(seen, new RegExp(`^MemTotal: +${MEMORY_MIB * 1024} kB$`, 'm'));
  assert.match(seen, /^ended with 137$/m);
}

async function hasNote(node: Server, text: string): Promise<void> {
  assert.equal(await node.run(inside(`stat -c '%u:%g %a' ${NOTE}; cat ${NOTE}`)), `1234:50 640\n${text}\n`);
}

scene('a container says "running", and keeps its limits', async () => {
  await servers('up', '3');
  await Promise.all([serveNfs(m3), formCluster('bundled', m1, m2)]);
  await m1.run(
    `pct create 101 ${TEMPLATE} --unprivileged 1 --memory ${MEMORY_MIB} --swap 0 --rootfs local:0.4 --start`,
  );
  await runsConfined(m1);
});

scene('it migrates with its files and limits', async () => {
  await m1.run(inside(`echo before the backup > ${NOTE}; chown 1234:50 ${NOTE}; chmod 640 ${NOTE}`));
  await m1.run('pct migrate 101 m2 --restart');
  await runsConfined(m2);
  await hasNote(m2, 'before the backup');
  assert.equal(await m1.run('lxc-ls --active; find /var/lib/vz/images -type f'), '');
});

scene('it is backed up to NFS while it runs', async () => {
  await m1.run(`pvesm add nfs nas --server ${m3.address} --export /srv/nfs`);
  await m2.run('vzdump 101 --storage nas --compress zstd');
  await m2.run(inside(`echo after the backup > ${NOTE}`));
  await hasNote(m2, 'after the backup');
});

scene('another node restores it onto NFS, and it runs as it was', async () => {
  await m2.run('pct destroy 101 --force');
  const archive = (await m3.run('cd /srv/nfs/dump; ls *.tar.zst')).trim();
  await m1.run(`pct restore 101 nas:backup/${archive} --storage nas --start`);
  await runsConfined(m1);
  await hasNote(m1, 'before the backup');
});
