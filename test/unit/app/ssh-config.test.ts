import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import os, { tmpdir, userInfo } from 'node:os';
import { dirname, join } from 'node:path';
import { after, describe, test } from 'node:test';
import { parseConfig } from '../../../electron/host/ssh/config-file.ts';
import { settingsOf } from '../../../electron/host/ssh/log-in.ts';
import { parseSettings } from '../../../electron/host/ssh/ssh-program.ts';
import { nameUnsafeForShells, type ResolvedTarget, type SshTarget } from '../../../electron/host/ssh/target.ts';
import { configuredHosts, readUserConfig, resolveTarget, settingsFor } from '../../../electron/host/ssh/user-config.ts';
import { hostProblems } from '../../../renderer/features/hosts/host-form.ts';

const target: SshTarget = { address: 'pve1', port: 22, user: '', identityFile: null };
const resolved = (text: string, more: Partial<SshTarget> = {}): ResolvedTarget => {
  const found = resolveTarget({ ...target, ...more }, parseConfig(text));
  assert.ok(typeof found !== 'string', String(found));
  return found;
};

describe('~/.ssh/config', () => {
  test('values that the user typed take precedence over the file', () => {
    const text = 'Host pve1\n  HostName 10.0.0.1\n  Port 2200\n  User admin\n  IdentityFile /k';
    const { address, port, user, identityFiles } = resolved(text);
    assert.deepEqual(
      { address, port, user, identityFiles },
      {
        address: '10.0.0.1',
        port: 2200,
        user: 'admin',
        identityFiles: ['/k'],
      },
    );
    const typed = resolved(text, { port: 22022, user: 'root', identityFile: '/mine' });
    assert.deepEqual(
      [typed.address, typed.port, typed.user, typed.identityFiles],
      ['10.0.0.1', 22022, 'root', ['/mine']],
    );
  });
  test('without a user anywhere it is root, and without keys the default ones are used', () => {
    assert.equal(resolved('').user, 'root');
    assert.equal(resolved('').identityFiles, null);
    assert.deepEqual(resolved('IdentityFile none').identityFiles, []);
  });
  test('jump hosts are read in their order, and what is not understood is said', () => {
    const jump = { port: 22, user: '', identityFile: null };
    assert.deepEqual(resolved('Host *\n  ProxyJump ann@corp@gate:2222,[fd00::1],ssh://ann%40corp@b').jumps, [
      { ...jump, address: 'gate', port: 2222, user: 'ann@corp' },
      { ...jump, address: 'fd00::1' },
      { ...jump, address: 'b', user: 'ann@corp' },
    ]);
    assert.equal(resolved('Host *\n  ProxyJump ssh://%zz%c3%bc@gate').jumps[0]?.user, '%zzü');
    for (const configured of ['ProxyJump gate', 'ProxyCommand nc %h %p']) {
      const typed = resolved(`Host *\n  ${configured}`, { jump: 'other' });
      assert.deepEqual([typed.jumps.map(({ address }) => address), typed.proxyCommand], [['other'], null]);
    }
    assert.equal(typeof resolveTarget(target, parseConfig('Host *\n  ProxyJump a,,b')), 'string');
  });
  test('a jump host of ProxyJump gets the local user name, as with ssh', async (context) => {
    const account = { ...userInfo(), username: 'operator' };
    const replaced = context.mock.method(os, 'userInfo', () => account);
    syncBuiltinESMExports();
    context.after(() => {
      replaced.mock.restore();
      syncBuiltinESMExports();
    });
    const listUsers = async (entered: SshTarget): Promise<string[]> => {
      const found = await settingsOf(entered, {
        knownHostsFiles: [],
        timeoutMs: 0,
        userConfig: 'Host pve1\n  ProxyJump listed,gate,admin@named,configured\nHost configured\n  User guest',
        listed: (jump) => (jump.address === 'listed' ? { target: jump, secrets: () => null } : undefined),
      });
      assert.ok(typeof found !== 'string');
      return [found, ...found.jumps].map(({ user }) => user);
    };
    assert.deepEqual(await listUsers(target), ['root', '', 'operator', 'admin', '']);
    assert.deepEqual(await listUsers({ ...target, jump: 'gate' }), ['root', '']);
  });
  test('the form of a host takes the same jump hosts', () => {
    const form = { address: 'pve1', port: '22', user: '', identityFile: '', name: '' };
    assert.deepEqual(hostProblems({ ...form, jump: 'ann@corp@gate:2222, [fd00::1]' }), {});
    assert.notDeepEqual(hostProblems({ ...form, jump: 'ann@' }), {});
  });
  test('a ProxyCommand gets the names of the host', () => {
    const text = 'Host pve1\n  HostName 10.0.0.1\n  ProxyCommand nc "%h" %p # %n %r %%';
    assert.equal(resolved(text).proxyCommand, 'nc "10.0.0.1" 22 # pve1 root %');
  });
  test('its hosts can be imported, without patterns, and each says where it leads', () => {
    const text =
      'Host pve1 pve2\n  HostName 10.0.0.1\n  ProxyJump gate\nHost *.lan !x\nHost gate\n  User me\n  Port 2200';
    const found = configuredHosts(parseConfig(text)).map(
      ({ name, leadsTo }) => `${name}: ${leadsTo.replace(/^[^@]+/, 'U')}`,
    );
    assert.deepEqual(found, ['pve1: U@10.0.0.1 through gate', 'pve2: U@10.0.0.1 through gate', 'gate: U@gate:2200']);
  });
  test('our reader never runs a Match exec', () => {
    const found = resolved('Match exec "exit 0"\n  HostName evil\n');
    assert.equal(found.address, 'pve1');
  });
  test('names with characters for a shell are refused', () => {
    for (const address of ['a;b', '$(id)', '-oProxyCommand=x', 'a b', 'a`b`']) {
      assert.equal(nameUnsafeForShells({ address, user: '' }), address);
    }
    for (const user of ['a;b', '$(id)', '-l', 'a -o', 'a|b', 'a\\']) {
      assert.equal(nameUnsafeForShells({ address: 'a', user }), user);
    }
    assert.equal(nameUnsafeForShells({ address: 'fe80::1%eth0', user: 'CORP\\ann@corp' }), null);
  });
  test('the output of ssh -G has several files on one line', () => {
    const settings = parseSettings('user ann\r\nuserknownhostsfile /a b/known hosts /c\r\nidentityfile ~/x y\r\n');
    assert.deepEqual(settings.get('userknownhostsfile'), ['/a b/known hosts', '/c']);
    assert.deepEqual(settings.get('identityfile'), ['~/x y']);
  });
});

const whyNoSsh = spawnSync('ssh', ['-V']).error === undefined ? false : 'there is no ssh (Debian: openssh-client)';

describe('our reader of the SSH configuration, compared with ssh -G', { skip: whyNoSsh }, () => {
  const home = mkdtempSync(join(tmpdir(), 'ringmaster-config-'));
  after(() => rmSync(home, { recursive: true, force: true }));

  const FILES = {
    config: `
Include "${home}/Cloud - Grain Ltd/shared.conf" ${home}/config.d/*
Host Barn
  Port 1001
Host barn !stable
  HostName %h.example # the old one
Match host barn.example user miller
  Port 1002
Match !host barn.example originalhost=db1
  Port = 1003
Host db?
  User "grain miller"
  ProxyCommand nc "%h" %p
  ProxyJump gate
Host within
  Include ${home}/within.conf
  HostKeyAlias after
Host gate mill
  ProxyJump ann@corp@bastion
  ProxyCommand never
Match all
  ConnectTimeout 7
  IdentityFile "~/my keys/%r"
  IdentityFile ~/other
`,
    'Cloud - Grain Ltd/shared.conf': 'Host mill\n  User miller\nHost barn\n  User miller\n',
    'config.d/10-first': 'Host mill\n  Port 1010\n',
    'config.d/20-second': 'Host mill\n  Port 1020\n',
    'config.d/.10-first.swp': 'Host mill\n  HostName old.example\n',
    'within.conf': 'Port 1030\nHost mill\n  HostKeyAlias never\nHost with*\n  User inner\n',
  };
  for (const [name, text] of Object.entries(FILES)) {
    mkdirSync(dirname(join(home, name)), { recursive: true });
    writeFileSync(join(home, name), text);
  }
  const file = join(home, 'config');
  const COMPARED = [
    'hostname',
    'port',
    'user',
    'proxyjump',
    'proxycommand',
    'hostkeyalias',
    'connecttimeout',
    'identityfile',
  ];

  for (const address of ['Barn', 'barn', 'mill', 'db1', 'db12', 'within', 'gate', 'elsewhere']) {
    test(`reads the same settings for ${address}`, () => {
      const theirs = parseSettings(
        execFileSync('ssh', ['-G', '-F', file, address], { encoding: 'utf8', stdio: 'pipe' }),
      );
      const settings = settingsFor({ address, user: '' }, readUserConfig(file));
      const withDefaults = new Map([
        ['hostname', [address.toLowerCase()]],
        ['port', ['22']],
        ['user', [userInfo().username]],
        ...settings,
      ]);
      for (const name of COMPARED) {
        assert.deepEqual(withDefaults.get(name), theirs.get(name), name);
      }
    });
  }

  test('a changed file is read again', () => {
    const port = (): unknown => settingsFor({ address: 'mill', user: '' }, readUserConfig(file)).get('port')?.[0];
    assert.equal(port(), '1010');
    writeFileSync(join(home, 'config.d/05-new'), 'Host mill\n  Port 1005\n');
    assert.equal(port(), '1005');
  });
});
