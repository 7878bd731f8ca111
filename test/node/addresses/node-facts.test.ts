/** The real scripts of a change of addresses, in namespaces with an /etc and a network of their own. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { describe, test } from 'node:test';
import { readNodeNetwork } from '../../../agent/core/changes/addresses/node-network.ts';
import { quote } from '../../../agent/core/shell-word.ts';
import { ADDRESS_FACTS_SHELL, ADDRESS_TIMER_FILES, NODE_SHELL } from '../../../electron/host/node-scripts/scripts.ts';
import { whyNoNamespaces } from '../namespaces.ts';

/** Debian finds awk through /etc/alternatives. The processes of the PID namespace end with the script. */
const SET_UP = `set -e
mount -t tmpfs scratch /var/lib && cp -a /etc/alternatives /var/lib && mount -t tmpfs scratch /etc && cp -a /var/lib/alternatives /etc
mkdir /etc/pve && ip link set lo up && ip address add 192.0.2.1/24 dev lo
set +e
connect() {
  ${quote(process.execPath)} -e "const net = require('node:net'), [port, ms] = process.argv.slice(1);
net.createServer((socket) => socket.on('error', () => {})).listen(port, () => net.connect(port, '192.0.2.1', () => {
  require('node:fs').writeFileSync('/var/lib/' + port, '');
  setTimeout(() => process.exit(), ms);
}).on('error', () => {}))" "$1" "$2" &
  for _ in $(seq 300); do [ -e "/var/lib/$1" ] && return; sleep 0.1; done
}`;

function run(files: Readonly<Record<string, string>>, steps: string): string {
  const writes = Object.entries(files).map(
    ([name, text]) => `printf '%s\\n' ${quote(text)} > ${quote(`/etc/${name}`)}`,
  );
  const script = [
    NODE_SHELL,
    ADDRESS_FACTS_SHELL,
    ADDRESS_TIMER_FILES['address-network.sh'],
    SET_UP,
    ...writes,
    steps,
  ].join('\n');
  return execFileSync('unshare', ['--net', '--mount-proc', '--pid', '--fork', 'sh', '-c', script], {
    encoding: 'utf8',
  });
}

describe('the scripts of an address change', { skip: whyNoNamespaces }, () => {
  test('find addresses outside comments, names in storage files, and lasting connections', () => {
    const files = {
      'my app.conf': 'peers=192.0.2.1:80,192.0.2.0/24 secret=hunter2 # 192.0.2.9\n; 192.0.2.8\nother 198.51.100.1',
      'auto.nfs': 'iso PVE1:/iso\nbackup pve10:/a',
      mailname: 'pve1',
    };
    const output = run(files, 'connect 5432 60000; connect 8080 1000; (print_uses 192.0.2.1 pve1)');
    const { mentions, sockets, unsearched } = readNodeNetwork(output);
    assert.deepEqual(mentions, [
      { text: '192.0.2.1', prefix: null, path: '/etc/my app.conf' },
      { text: '192.0.2.0', prefix: 24, path: '/etc/my app.conf' },
      { text: 'pve1', prefix: null, path: '/etc/auto.nfs' },
    ]);
    assert.deepEqual(
      [5432, 8080].map((port) => sockets.some(({ peer }) => peer.port === port)),
      [true, false],
    );
    assert.deepEqual(unsearched, []);
    assert.doesNotMatch(output, /hunter2/);
  });

  test('read storages, mounts and resources without their passwords', () => {
    const cib = `<resources>\n<primitive id="power" class="stonith" type="fence_ipmilan">\n<instance_attributes>
<nvpair id="a" name="ip" value="192.0.2.9"/>\n<nvpair id="b" name="password" value="hunter2"/>\n</instance_attributes>\n</primitive>\n</resources>`;
    const files = {
      'pve/storage.cfg': 'cifs: nas\n\tserver nas\n\tpassword hunter2',
      fstab: 'UUID=1f0e / ext4 defaults 0 1\n#old:/a /old nfs defaults\nnas:/a /mnt/a\\040b nfs defaults 0 0',
      cib,
    };
    const tools = 'pidof() { [ "$1" = pacemakerd ]; }; limited() { shift; "$@"; }; cibadmin() { cat /etc/cib; }';
    const { mounts, resources, storages, unsearched } = readNodeNetwork(run(files, `${tools}; print_services`));
    assert.deepEqual([...(storages.at(-1)?.options ?? [])], [['server', 'nas']]);
    assert.deepEqual(resources[0]?.parameters, [['ip', '192.0.2.9']]);
    assert.deepEqual(
      mounts.flatMap(({ isMounted, target }) => (isMounted ? [] : target)),
      ['/mnt/a b'],
    );
    assert.deepEqual(unsearched, []);
  });

  test('name what does not answer', () => {
    const output = run({}, 'pidof() { true; }; limited() { return 124; }; print_services; print_uses 192.0.2.1');
    assert.deepEqual(
      [...new Set(readNodeNetwork(output).unsearched)],
      ['/etc/pve/storage.cfg', '/etc/pve/datacenter.cfg', 'the CIB', 'the connections', '/etc'],
    );
  });

  test('accept the IPv6 address that pmxcfs takes for a name with both, but not its old address', () => {
    const restartWith = (address: string): string => {
      const members = `"cluster": { "quorate": 1 },\n"pve1": { "id": 1, "online": 1, "ip": "${address}"},\n"pve2": { "id": 2, "online": 1, "ip": "2001:db8::2"}`;
      const tools = 'limited() { shift; "$@"; }; systemctl() { :; }; seq() { echo 1; }; sleep() { :; }';
      return run({ 'pve/.members': members }, `${tools}; node_id=1; restart_pmxcfs 192.0.2.21/24; echo $?`).trim();
    };
    assert.deepEqual(['192.0.2.21', '2001:db8::1', '192.0.2.1'].map(restartWith), ['0', '0', '1']);
  });

  test('end the storage connections of an address that they remove, and no others', () => {
    const steps = `connect 2049 60000; connect 5432 60000; device=lo; remove_address 192.0.2.1/24
ss -Hnt | awk '$5 ~ /:(2049|5432)$/ { print $5 }'`;
    assert.equal(run({}, steps).trim(), '192.0.2.1:5432');
  });
});
