/** An idle node notices that its addresses change, although it lists them only after a report of the kernel. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { test } from 'node:test';
import { whyNoNamespaces } from '../namespaces.ts';

const MODULE = JSON.stringify(new URL('../../../agent/os/address-text.ts', import.meta.url).href);

/** Prints the addresses after each step, and how often they were listed until then. */
const PROGRAM = `
  import { execSync } from 'node:child_process';
  import { syncBuiltinESMExports } from 'node:module';
  import os from 'node:os';
  const list = os.networkInterfaces;
  let listed = 0;
  os.networkInterfaces = () => ((listed += 1), list());
  syncBuiltinESMExports();
  const text = (await import(${MODULE})).openAddressText();
  for (const step of JSON.parse(process.argv[1])) {
    execSync(step);
    const addresses = Object.values(JSON.parse(text.read())).flat().map(({ address }) => address);
    console.log(addresses.filter((address) => address.startsWith('192.')).join(), listed);
  }`;

test('addresses are listed again after each change, and only then', { skip: whyNoNamespaces }, () => {
  const steps = [
    'true',
    'true',
    'echo 1 > /proc/sys/net/ipv6/conf/lo/disable_ipv6; ip link set lo up && ip address add 192.0.2.1/24 dev lo',
    'true',
    'ip address add 192.0.2.2/32 dev lo',
    'ip link set lo down',
  ];
  const program = [process.execPath, '--input-type=module', '-e', PROGRAM, JSON.stringify(steps)];
  const lines = execFileSync('unshare', ['--net', ...program], { encoding: 'utf8' }).split('\n');
  assert.deepEqual(lines, [' 1', ' 1', '192.0.2.1 2', '192.0.2.1 2', '192.0.2.1,192.0.2.2 3', ' 4', '']);
});
