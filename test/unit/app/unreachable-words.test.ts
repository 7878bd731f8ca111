/** Tests the explanation why a host cannot be reached over SSH: for a wrong address, it must not blame the network. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { describeError } from '../../../electron/host/ssh/login-failures.ts';

const said = (code: string, platform: NodeJS.Platform = 'linux'): string =>
  describeError(Object.assign(new Error(code), { code }), { address: '10.0.0.9', port: 22 }, platform);

test('an address that no host has, a host without SSH and a missing route are told apart', () => {
  assert.match(said('EHOSTUNREACH'), /^No response from 10\.0\.0\.9 port 22\. Check the address/);
  assert.match(said('ETIMEDOUT'), /^No response from 10\.0\.0\.9 port 22\./);
  assert.match(said('ECONNREFUSED'), /^Cannot connect to 10\.0\.0\.9 port 22: connection refused/);
  assert.match(said('ENETUNREACH'), /no route to that network/);
});

test('on macOS the permission for the local network is named before the address', () => {
  assert.match(said('EHOSTUNREACH', 'darwin'), /Privacy & Security, Local Network\. .*check the address/);
  assert.doesNotMatch(said('ETIMEDOUT', 'darwin'), /Local Network/);
});
