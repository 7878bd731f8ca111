/** Tests what an installation says about its host. The fields of os-release(5) are those of each distribution's own file. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { platformNotes, type Platform } from '../../../agent/cli/installation/platform.ts';

const DEBIAN: Platform = {
  release: { ID: 'debian', VERSION_ID: '13', PRETTY_NAME: 'Debian GNU/Linux 13 (trixie)' },
  isArm: false,
  hasApt: true,
  hasVmPrograms: false,
  hasOtherQemu: false,
  isSelinuxEnforcing: false,
  firewall: null,
};
const ROCKY: Partial<Platform> = {
  release: { ID: 'rocky', ID_LIKE: 'rhel centos fedora', PRETTY_NAME: 'Rocky Linux 9.4 (Blue Onyx)' },
  hasApt: false,
  isSelinuxEnforcing: true,
  firewall: 'firewalld',
};
const said = (platform: Partial<Platform>, isQDevice = false): string =>
  platformNotes({ ...DEBIAN, ...platform }, { home: '/var/lib/ringmaster', isQDevice }).join('\n');

test('a tested Debian gets no note, and another one is called untried', () => {
  assert.equal(said({}), '');
  assert.match(said({ release: { ID: 'debian', VERSION_ID: '11' } }), /is untested .* with apt-get/);
});

test('Rocky Linux hears of its packages, its QEMU, SELinux and firewalld', () => {
  const notes = said(ROCKY);
  assert.match(notes, /untested on Rocky Linux 9\.4.* nothing is installed automatically/);
  assert.match(notes, /Virtual machines cannot run here: .*\/usr\/libexec\/qemu-kvm/);
  assert.match(notes, /SELinux is enforcing.*restorecon -R \/var\/lib\/ringmaster/);
  assert.match(notes, /firewalld is active.*5404-5412\/udp/);
  assert.doesNotMatch(said({ ...ROCKY, isSelinuxEnforcing: false, firewall: null }), /SELinux|firewalld/);
  assert.doesNotMatch(said(ROCKY, true), /machines|packages/);
});

test('other hosts hear only what holds for them', () => {
  const ubuntu = said({ release: { ID: 'ubuntu', ID_LIKE: 'debian' }, firewall: 'ufw' });
  assert.match(ubuntu, /with apt-get[^]*netplan[^]*ufw allow/);
  assert.doesNotMatch(ubuntu, /Virtual machines/);
  assert.match(said({ release: { ID: 'fedora' }, hasApt: false }), /Virtual machines need libvirtd/);
  assert.match(said({ isArm: true }), /^This host is arm64.*emulation[^\n]*$/);
});
