/** Reads the CIB of a host, whether or not its Pacemaker runs. The observation, the health check and the repair share this. Pure. */
import type { Element } from '@xmldom/xmldom';
import { plainAddress } from '../conf/address.ts';
import type { CibOptions, NodeStandby } from '../health/observation/observation.ts';
import { ifExists } from '../tool-output/sections.ts';
import { quote } from '../shell-word.ts';
import { isFencingEnabled } from '../conf/watchdogs/fencing-properties.ts';
import { isTrue } from '../conf/watchdogs/pacemaker-values.ts';
import { configurationIn, fenceDevices, isDevice, pairsIn } from './configuration.ts';
import type { Constraints } from '../health/observation/pacemaker-facts.ts';
import { readConstraints, readExclusions } from './constraints.ts';
import { readFloatingChoices } from './resource-parameters.ts';
import {
  hasDefaultStickiness,
  listWithoutMonitor,
  readDisabledMonitors,
  readLimits,
  readSwitches,
} from './switches.ts';
import { allIn, childOf, childrenOf, readXml, valueOf } from './xml.ts';

/** The copy of the configuration that Pacemaker keeps on the disk of every node. */
export const CONFIGURATION_FILE = '/var/lib/pacemaker/cib/cib.xml';

/** The time limit for a question that reads the CIB, in seconds. */
export const READ_CIB_S = 10;

const LOAD_CIB = `{ command -v cibadmin && pidof pacemakerd; } >/dev/null && cib=$(timeout -k 1 6 cibadmin --query 2>/dev/null) ||
  cib=$(${ifExists(CONFIGURATION_FILE, 'cat "$file"')}) || exit`;

/** Prints the CIB of the running Pacemaker, or else the file on the disk. Exits with NO_FILE without one. It may hold passwords. */
export const READ_CIB = `${LOAD_CIB}\nprintf '%s\\n' "$cib"`;

const FENCING_PROPERTIES =
  '(stonith-|fencing-)[a-z-]*|no-quorum-policy|priority-fencing-delay|concurrent-fencing|shutdown-lock(-limit)?';
const DEVICE_OPTIONS =
  'pcmk_(delay_base|delay_max|reboot_timeout|monitor_retries|action_limit)|action|method|delay|power_timeout';
const LIMITS = 'placement-strategy|(clone|promoted|master)(-node)?-max|#health[a-zA-Z0-9_-]*';
const PUBLIC_NAMES = `${FENCING_PROPERTIES}|${DEVICE_OPTIONS}|${LIMITS}|pcmk_host_[a-z-]*|have-watchdog|cluster-name|maintenance(-mode)?|is-managed|(ringmaster-)?standby|ip|ipv6addr|nic|(cidr_)?netmask|server`;

const pick = (pairs: ReadonlyMap<string, string>, names: string): Record<string, string> =>
  Object.fromEntries([...pairs].filter(([name]) => new RegExp(`^(${names})$`).test(name)));

/** Any other attribute may be free text with a password, such as a description or the options of a bundle. */
const PUBLIC_ATTRIBUTES = [
  'id|id-ref|name|uname|type|class|provider|template|role|interval|timeout|on-fail|enabled',
  'crm_feature_set|validate-with|admin_epoch|epoch|num_updates|have-quorum|dc-uuid|in_ccm|crmd|join|expected',
  '(with-)?rsc(-role|-pattern)?|(first|then)(-action)?|kind|symmetrical|sequential|require-all|action|score|node|ticket|loss-policy',
  'attribute|operation|boolean-op|devices|index|target(-pattern|-attribute)?|replicas|promoted-max',
].join('|');
const QUOTED = `("[^"]*"|'[^']*')`;

/**
 * Gets one tag on each line, without its "<". A line break marks each attribute that stays. The history of the resources is
 * left out, because it is most of a large CIB. A tag that is not well-formed is replaced, so the result does not parse either.
 */
// shellcheck skip: This is a sed program.
const FILTER = String.raw`1d; /^[?]/d
/^!--/{ :comment
  /-->/d; $d; N; b comment
}
/^\/?lrm/d
/^nvpair .*name="(${PUBLIC_NAMES})"/{ /name="[^"]*(passw|secret)/!s/[[:blank:]]+value=/\nvalue=/; }
s/[[:blank:]]+(${PUBLIC_ATTRIBUTES})[[:blank:]]*=[[:blank:]]*${QUOTED}/\n&/g
s/\n[[:blank:]]+/\n/g
s/[[:blank:]]+[[:alnum:]:_-]+[[:blank:]]*=[[:blank:]]*${QUOTED}//g
s/^(\/?[[:alnum:]_-]+(\n[[:alnum:]_-]+[[:blank:]]*=[[:blank:]]*${QUOTED})*)[[:blank:]]*(\/?>).*/<\1\4/
/^</!s/.*/<damaged/
s/\n/ /g`;

/** Prints the CIB like READ_CIB, but without comments and without every value that could be a password. */
export const READ_PUBLIC_CIB = `${READ_CIB} | tr '<\\n\\r' '\\n  ' | sed -E ${quote(FILTER)}`;

interface CibSummary {
  /** The addresses that Pacemaker moves between the nodes. */
  readonly serviceAddresses: readonly string[];
  readonly options: CibOptions;
  readonly fenceDevices: ReturnType<typeof fenceDevices>;
  readonly constraints: Constraints;
  /** The nodes in standby. Null when the CIB was read from the disk, because that file lacks temporary standbys. */
  readonly standby: readonly NodeStandby[] | null;
}

/** Throws when the text is not XML. */
export function summarizeCib(text: string): CibSummary {
  const root = readXml(text, 'the CIB');
  const configuration = configurationIn(root);
  const nodes = childrenOf(childOf(childOf(root, 'configuration'), 'nodes'), 'node');
  const isLive = childOf(root, 'status') !== null;
  return {
    // Fence devices have a parameter `ip` too.
    serviceAddresses: configuration.primitives
      .filter(({ agent }) => /:IP(addr2?|v6addr)$/.test(agent))
      .flatMap(({ options }) => (options.get('ip') ?? options.get('ipv6addr'))?.split('/', 1).map(plainAddress) ?? []),
    options: {
      maintenanceMode: configuration.properties.get('maintenance-mode') ?? '',
      isFencingEnabled: isFencingEnabled(configuration),
      exclusions: readExclusions(root),
      floating: readFloatingChoices(root),
      disabledMonitors: readDisabledMonitors(root),
      withoutMonitor: listWithoutMonitor(root),
      switches: readSwitches(root),
      ...(hasDefaultStickiness(root) && { isSticky: true }),
      limits: readLimits(root, configuration.properties),
      remoteAddresses: Object.fromEntries(
        configuration.primitives
          .filter(({ agent }) => agent === 'ocf:pacemaker:remote')
          .map(({ id, options }) => [id, options.get('server') ?? id]),
      ),
      fencing: {
        properties: pick(configuration.properties, FENCING_PROPERTIES),
        ...(configuration.featureSet !== undefined && { featureSet: configuration.featureSet }),
        devices: configuration.primitives.filter(isDevice).map(({ agent, id, options }) => ({
          id,
          agent: agent.slice('stonith:'.length),
          options: pick(options, `${DEVICE_OPTIONS}|pcmk_host_(list|map)`),
        })),
        hasDlm: configuration.primitives.some(({ agent }) => agent.endsWith(':controld')),
      },
    },
    fenceDevices: fenceDevices(configuration),
    constraints: readConstraints(root),
    standby: isLive ? listStandby([...nodes, ...allIn(root, 'transient_attributes')]) : null,
  };
}

/** Both kinds of element have Corosync's node id as their id. That of a remote node is a name. */
function listStandby(elements: readonly Element[]): NodeStandby[] {
  const found = elements
    .map((element) => ({ nodeId: Number(valueOf(element, 'id')), pairs: pairsIn(element, 'instance_attributes') }))
    .filter(({ nodeId, pairs }) => nodeId > 0 && isTrue(pairs.get('standby'), false));
  return [...Map.groupBy(found, ({ nodeId }) => nodeId)].map(([nodeId, some]) => ({
    nodeId,
    sinceMs: null,
    by: null,
    // drivers/pacemaker/standby.ts sets this attribute beside its own standby.
    isForeign: !some.every(({ pairs }) => pairs.has('ringmaster-standby')),
  }));
}
