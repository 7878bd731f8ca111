/** Compares the corosync.conf on a node's disk with what its Corosync runs. Pure. */
import { cmapOf, model, parse, type CorosyncConf } from '../../conf/index.ts';
import { findDrift, recoverRunningConf } from '../../conf/running-conf.ts';
import { hasLostProvider, corosyncMajorOf, runningKeysOf } from '../observation/host-state.ts';
import { valueOf, statusOf, type Observation } from '../observation/observation.ts';
import { describeFirstError } from './conf-faults.ts';

const cache = new WeakMap<Observation, string[]>();

/** Empty where the two cannot be compared. Corosync 2 has other keys. */
function listUnloadedKeys(host: Observation): string[] {
  const conf = valueOf(host.diskConf);
  // Our agent also has a status for a Corosync that is down.
  const isRunning = host.engine.state === 'known' && host.runningConf.state === 'known';
  if (corosyncMajorOf(host) !== 3 || conf === null || !isRunning) return [];
  return cache.getOrInsertComputed(host, () => findDrift(conf, runningKeysOf(host)));
}

/** A clause for each setting that runs with another value than the file has. */
export function describeUnloadedSettings(host: Observation): readonly string[] {
  const writtenAs = (key: string): string => cmapOf(valueOf(host.diskConf) ?? '').get(key) ?? 'its default';
  const describe = (key: string): string =>
    `${key} is ${runningKeysOf(host).get(key) ?? 'not set'} instead of ${writtenAs(key)}`;
  return valueOf(host.unloadedSettings) ?? listUnloadedKeys(host).map(describe);
}

/** Nodes that differ in one of these cannot exchange packets. */
const WIRE_KEYS = /^totem\.(transport|secauth|crypto_cipher|crypto_hash)$/;
const DEFAULTS: Readonly<Record<string, string>> = {
  'totem.transport': 'knet',
  'totem.secauth': 'off',
  'totem.crypto_cipher': 'none',
  'totem.crypto_hash': 'none',
};

/** Continues the sentence "corosync.conf …" with the reason why the node would be isolated after a restart. Null if nothing says so. */
export function whyRestartFails(host: Observation): string | null {
  const cmap = runningKeysOf(host);
  const conf = valueOf(host.diskConf);
  const status = statusOf(host);
  const keys = listUnloadedKeys(host);
  if (conf === null || status === null) return null;
  // Some of our rules are stricter than Corosync, so an error counts only in a file that is not the one which it has loaded.
  const error = keys.length === 0 ? null : describeFirstError(host);
  if (error !== null) return `has an error in ${error}`;
  if (hasLostProvider(cmap) && model(parse(conf)).quorum.provider === null) return 'has no quorum provider.';
  if (keys.length === 0 || status.members.length < 2) return null;
  const written = cmapOf(conf);
  const file = model(parse(conf));
  const running = model(parse(recoverRunningConf(cmap, [])));
  const differing = keys.find(
    (key) => WIRE_KEYS.test(key) && (written.get(key) ?? DEFAULTS[key]) !== (cmap.get(key) ?? DEFAULTS[key]),
  );
  if (differing !== undefined) return `changes ${differing}.`;
  if (file.quorum.provider === null && running.quorum.provider !== null) return 'has no quorum provider.';
  // Corosync exits when its config_version is lower than that of the ring, unless it has none.
  if ((file.totem.configVersion || Infinity) < status.configVersion) return 'has a lower config_version than they run.';
  if (!file.nodelist.some(({ nodeId }) => nodeId === status.localNode))
    return 'does not list the node under its present id.';
  const peers = running.nodelist.flatMap(({ nodeId }) =>
    nodeId === null || nodeId === status.localNode ? [] : nodeId,
  );
  const before = (id: number): string[] => listEndpoints(running, cmap, id);
  const after = (id: number): string[] => listEndpoints(file, written, id);
  const keptLinks = (id: number): string[] =>
    after(id).flatMap((end) => (before(id).includes(end) ? end.charAt(0) : []));
  const reachesAll = peers.every((peer) => keptLinks(peer).some((link) => keptLinks(status.localNode).includes(link)));
  return reachesAll ? null : 'has other addresses or ports than the running Corosync.';
}

const DEFAULT_PORT = 5405;

/** Returns "LINK ADDRESS PORT TRANSPORT" for each link of a node. */
function listEndpoints({ nodelist }: CorosyncConf, keys: ReadonlyMap<string, string>, id: number): string[] {
  return (nodelist.find(({ nodeId }) => nodeId === id)?.addresses ?? []).map(({ address, link }) => {
    const setting = (name: string): string | undefined => keys.get(`totem.interface.${link}.${name}`);
    return [link, address, setting('mcastport') ?? DEFAULT_PORT + link, setting('knet_transport') ?? 'udp'].join(' ');
  });
}
