/** The causes for which the HA of Proxmox VE does not run or recover a guest. */
import { haOf } from '../cluster/proxmox-ha.ts';
import { runsDaemon } from '../observation/host-state.ts';
import { onNodes, type Fault } from './fault.ts';

export const PROXMOX_HA_FAULTS: readonly Fault[] = [
  {
    id: 'no-watchdog-mux',
    releasedId: 'no-fencing',
    check: 'recovery',
    needs: ['processes', 'proxmoxHa'],
    severity: 'error',
    impact: 'redundancy',
    during: ['ha', 'restart'],
    explanation: 'watchdog-mux is not running on a node of Proxmox VE, so HA cannot arm its watchdog.',
    fix: 'remedy',
    find(hosts) {
      if (!hosts.some((host) => Object.keys(haOf(host)?.requested ?? {}).length > 0)) return [];
      const bare = hosts.filter(
        ({ observation }) => observation.pmxcfs.state === 'known' && runsDaemon(observation, 'watchdog-mux') === false,
      );
      return onNodes(bare, (names) => ({
        message: `HA manages guests, but ${names} cannot be fenced: watchdog-mux is not running there.`,
        evidence: bare.map(({ name }) => ({ node: name, text: 'The process watchdog-mux is not running.' })),
        remedy: { text: 'Find out why the service stopped, and start it.', command: 'systemctl status watchdog-mux' },
      }));
    },
  },
];
