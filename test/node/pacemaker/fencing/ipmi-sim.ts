/** Configures OpenIPMI's simulator as one management controller, with the user admin. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';

/** ipmi_lan(5) */
const lanConf = (folder: string, address: string, password: string): string => `name "${address}"
set_working_mc 0x20
startlan 1
  addr ${address} 623
  priv_limit admin
  allowed_auths_admin md5
  guid a123456789abcdefa123456789abcdef
endlan
chassis_control "${folder}/chassis ${folder}"
user 2 true "admin" "${password}" admin 10 md5
`;
const CHASSIS = `#!/bin/sh
if [ "$2" = get ]; then echo "power:$(cat "$1/power")"; elif [ "$3" = power ]; then echo "$4" >> "$1/requests"; fi
`;
/** ipmi_sim_cmd(5) */
const COMMANDS = 'mc_setbmc 0x20\nmc_add 0x20 0 no-device-sdrs 0x23 9 8 0x9f 0x1291 0xf02\nmc_enable 0x20\n';

/**
 * Returns the command line of the simulator. It reports the file `power` of the folder as the state of its machine, at first 1. For
 * each request to switch, it appends a line with 0 or 1 to `requests`.
 */
export function writeIpmiSim(folder: string, address: string, password: string): [string, ...string[]] {
  const files = { power: '1', requests: '', lan: lanConf(folder, address, password), commands: COMMANDS };
  for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), text);
  writeFileSync(join(folder, 'chassis'), CHASSIS, { mode: 0o755 });
  return ['ipmi_sim', '-n', '-p', '-c', join(folder, 'lan'), '-f', join(folder, 'commands'), '-s', folder];
}
