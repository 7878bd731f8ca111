/** The captures that are open. They are kept in memory only. Each has its own fleet, which the code for live clusters reads. */
import { randomBytes } from 'node:crypto';
import { join } from 'node:path';
import { listed } from '../../../agent/core/conf/named-node.ts';
import { messageOf } from '../../../agent/core/result.ts';
import type { BackendApi, CaptureFile, CaptureView, ClusterView } from '../api.ts';
import type { PartialView } from '../api/captures.ts';
import { capabilitiesOf, restrictToCapture } from '../drivers/capabilities.ts';
import { driverOf } from '../drivers/pick-driver.ts';
import { diagnoseCluster } from '../drivers/repair/run-repair.ts';
import { CapturedHost, NOT_IN_CAPTURE } from '../fleet/captured-host.ts';
import { checkCluster } from '../fleet/check-cluster.ts';
import { Checkups } from '../fleet/checkups.ts';
import { withCheckup } from '../fleet/cluster-view.ts';
import { Diagnoses } from '../fleet/diagnoses.ts';
import { Fleet } from '../fleet/fleet.ts';
import { describeEdits } from '../read-host/capture-checks.ts';
import { UNNAMED_CLUSTER } from '../../../agent/core/read-host/partial/observe-excerpts.ts';
import { readCaptureFiles, readPartial, type CaptureContents } from './read-files.ts';

const MAX_OPEN = 8;
const MAX_NODES = 64;
const READ_ONLY = 'This is a capture, so nothing can be changed.';
const NO_REPAIR =
  'A partial capture lacks the evidence for a repair. Run the capture script on every node, and open its outputs.';

/** renderer/shared/routing/address.ts knows this form too. */
const CAPTURE_ID = /^capture-[0-9a-f]{6}(?=:)/;

/** These calls are answered from the capture. All others on its hosts and clusters are refused. */
const ANSWERED: ReadonlySet<keyof BackendApi> = new Set([
  'openConf',
  'machines',
  'checkUp',
  'planRepair',
  'forecastFailure',
] as const);

interface Capture extends CaptureContents {
  readonly id: string;
  readonly fleet: Fleet;
  readonly checkups: Checkups;
  /** Null where the capture lacks the evidence. */
  readonly diagnoses: Diagnoses | null;
}

const describeLimit = ({ nodes, partial }: CaptureContents): string | null =>
  partial === null ? describeEdits(nodes) : NO_REPAIR;

export class OpenCaptures {
  readonly #open = new Map<string, Capture>();
  readonly #settingsDirectory: string;
  readonly #changed: () => void;

  constructor(settingsDirectory: string, changed: () => void) {
    this.#settingsDirectory = settingsDirectory;
    this.#changed = changed;
  }

  /** Resolves to the id of the cluster. Rejects with an Error for the user, and then nothing has changed. */
  async open(files: readonly CaptureFile[], addTo?: string): Promise<string> {
    const target = this.#open.get(addTo ?? '');
    const contents = await readCaptureFiles(files, target?.partial?.texts);
    const { nodes: parsed, partial } = contents;
    const repeated = [...Map.groupBy(parsed, ({ address, hostname }) => address ?? hostname)].filter(
      ([, same]) => same.length > 1,
    );
    if (repeated.length > 0 && partial === null)
      throw new Error(
        `The files have more than one capture of ${listed(repeated.map(([name]) => name))}. Open one for each node.`,
      );
    const extended = partial !== null && target?.partial ? target : undefined;
    let capture = this.#create(extended?.id ?? `capture-${randomBytes(3).toString('hex')}`, contents);
    const incomplete = extended ?? [...this.#open.values()].findLast((open) => lacksNodes(open, capture));
    if (incomplete !== undefined && extended === undefined) {
      release(capture);
      capture = this.#create(
        incomplete.id,
        partial === null
          ? { nodes: [...incomplete.nodes, ...parsed], partial }
          : readPartial([...(incomplete.partial?.texts ?? []), ...partial.texts]),
      );
    }
    const clusters = capture.fleet.clusters();
    const [first] = clusters;
    if (first === undefined || (incomplete === undefined && this.#open.size >= MAX_OPEN)) {
      release(capture);
      throw new Error(
        first === undefined
          ? (describeEdits(parsed) ?? `No cluster is configured on ${listed(parsed.map(({ hostname }) => hostname))}.`)
          : `${MAX_OPEN} captures are open. Close one first.`,
      );
    }
    // A failed health check is shown with the cluster.
    await Promise.allSettled(clusters.map(({ id }) => capture.checkups.run(id)));
    for (const { id } of clusters) await capture.diagnoses?.run(id);
    this.close(capture.id);
    this.#open.set(capture.id, capture);
    this.#changed();
    return first.id;
  }

  close(id: string): void {
    const capture = this.#open.get(id);
    if (capture === undefined) return;
    release(capture);
    this.#open.delete(id);
    this.#changed();
  }

  closeAll(): void {
    for (const capture of this.#open.values()) release(capture);
    this.#open.clear();
  }

  views(): CaptureView[] {
    return [...this.#open.values()].map(({ checkups, diagnoses, fleet, id, nodes, partial }) => {
      const times = nodes.flatMap(({ failure, startMs }) => (failure === null ? startMs : []));
      const clusters = fleet.clusters().map((cluster): ClusterView => {
        const adopted = cluster.adopted && { ...cluster.adopted, readOnly: READ_ONLY, offers: [] };
        const { trial: _trial, ...checked } = withCheckup(
          cluster,
          checkups.stateOf(cluster),
          diagnoses?.stateOf(cluster),
        );
        // A countdown that ran during the capture cannot be followed or confirmed.
        return { ...checked, adopted, firewallChange: null };
      });
      const alteration = describeEdits(nodes);
      return {
        id,
        firstMs: Math.min(...times),
        lastMs: Math.max(...times),
        alteration,
        ...(partial !== null && { partial: withoutTexts(partial) }),
        hosts: fleet.hosts(),
        clusters,
      };
    });
  }

  /** The state that replaces the app's own for a call on a capture; null for any other call. Throws when the capture cannot answer. */
  scopeOf(call: keyof BackendApi, args: readonly unknown[]): Pick<Capture, 'checkups' | 'fleet'> | null {
    const [id] = args.flat().flatMap((arg) => (typeof arg === 'string' ? (CAPTURE_ID.exec(arg) ?? []) : []));
    if (id === undefined) return null;
    const capture = this.#open.get(id);
    if (capture === undefined) throw new Error('This capture has been closed.');
    if (!ANSWERED.has(call)) throw new Error(NOT_IN_CAPTURE);
    const whyNoRepair = call === 'planRepair' ? describeLimit(capture) : null;
    if (whyNoRepair !== null) throw new Error(whyNoRepair);
    return { fleet: capture.fleet, checkups: capture.checkups };
  }

  #create(id: string, contents: CaptureContents): Capture {
    const { nodes } = contents;
    if (nodes.length > MAX_NODES) throw new Error(`A capture can have at most ${MAX_NODES} nodes.`);
    const hosts = nodes.map((node, index) => {
      try {
        return new CapturedHost(`${id}:host:${index + 1}`, node);
      } catch (error) {
        throw new Error(`The capture of ${node.hostname} is damaged: ${messageOf(error)}.`, { cause: error });
      }
    });
    const ignore = (): void => undefined;
    // No call that saves a setting reaches this fleet, so its directory is never created.
    const paths = { settingsDirectory: join(this.#settingsDirectory, id), knownHostsFile: '', bundleDirectory: '' };
    const fleet = new Fleet(
      { ...paths, lab: null, capture: { id, hosts } },
      {
        changed: ignore,
        measured: ignore,
        event: ignore,
        step: ignore,
        treeChanged: ignore,
        inspected: ignore,
        isUnwatched: () => true,
        changing: () => null,
        capabilities: (cluster) =>
          restrictToCapture(
            capabilitiesOf(driverOf(cluster)),
            NOT_IN_CAPTURE,
            describeLimit(contents) ?? (cluster.adopted === null ? NOT_IN_CAPTURE : null),
          ),
      },
    );
    const watched = {
      clusters: () => fleet.clusters(),
      changed: this.#changed,
      operations: () => [],
      isShown: () => false,
    };
    const checkups = new Checkups({
      ...watched,
      examine: (clusterId) => checkCluster(fleet, clusterId),
      haState: async () => null,
      keep: async () => undefined,
    });
    const hasEvidence = fleet.clusters().every(({ capabilities }) => !capabilities.procedures.repair.unavailable);
    const diagnoses = new Diagnoses({
      ...watched,
      news: (cluster) => checkups.stateOf(cluster).last?.news ?? [],
      diagnose: (clusterId) => diagnoseCluster({ checkups, fleet }, clusterId),
    });
    return { ...contents, id, fleet, checkups, diagnoses: hasEvidence ? diagnoses : null };
  }
}

const withoutTexts = ({ texts: _texts, ...view }: NonNullable<Capture['partial']>): PartialView => view;

function release({ checkups, diagnoses, fleet }: Capture): void {
  diagnoses?.close();
  checkups.close();
  fleet.close();
}

/** True when the nodes of `added` are missing from an open capture of their cluster. */
function lacksNodes(open: Capture, added: Capture): boolean {
  if ((open.partial === null) !== (added.partial === null)) return false;
  if (added.nodes.some(({ hostname }) => open.nodes.some((node) => node.hostname === hostname))) return false;
  const clusters = added.fleet.clusters();
  return open.fleet.clusters().some(({ facts, members, name }) => {
    // Two outputs without a cluster name may come from any two clusters.
    if (name === UNNAMED_CLUSTER) return false;
    const missing = members.filter(({ hostId }) => hostId === null);
    // A node that has lost its corosync.conf is in no cluster by its own capture.
    return clusters.length === 0
      ? added.nodes.every(({ hostname }) => missing.some((member) => member.name === hostname))
      : (missing.length > 0 || facts.unnamedVotes !== undefined) && clusters.some((cluster) => cluster.name === name);
  });
}
