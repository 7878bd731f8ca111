/** Reads the facts for the import of a joining host's guests, and turns its plan into steps around node-scripts/join-guests.sh. */
import { describeGuests } from '../../../../agent/core/changes/join/guest-import.ts';
import { listed } from '../../../../agent/core/conf/named-node.ts';
import { guestFile } from '../../../../agent/core/firewall/conf/index.ts';
import { messageOf } from '../../../../agent/core/result.ts';
import { quote, quoteAll } from '../../../../agent/core/shell-word.ts';
import type { RemoteHost } from '../../fleet/remote-host.ts';
import { JOIN_GUESTS_SHELL, NODE_SHELL } from '../../node-scripts/scripts.ts';
import { checkNoJob, connectTo, newScriptDirectory, runJob, uploadJob } from '../adopted/membership/node-job.ts';
import { endHalfUndoneJob } from '../adopted/membership/node-job.ts';
import type { HostStep } from '../adopted/membership/procedure.ts';
import type { TrialHost } from '../adopted/trial/trial-host.ts';
import { until } from '../adopted/wait.ts';
import { COMPARED_FILES, MERGED_FILES } from './join-definitions.ts';
import { planImport, type ImportPlan } from './join-import-plan.ts';
import { formatMemberScripts, formatPlaceholder, type NodeEntry } from './join-reservation.ts';
import type { StorageFacts } from './join-storage/contents.ts';
import { formatVolumeQuestions, isListed, listVolumes, readVolumeList, type GuestVolume } from './join-volumes.ts';
import { hasFolder, listGuestPaths, readFiles, type GuestFile, type HostState } from './pve-contents.ts';
import { SETTLE_MS, type Member } from './pvecm-steps.ts';

const VOLUMES_MS = 300_000;
const RELEASE_MS = 300_000;

/** An interrupted join may have left its placeholders in the cluster. They do not count as guests. */
export async function withoutPlaceholders(member: TrialHost, cluster: HostState, names: readonly string[]) {
  const files = await readFiles(
    member,
    listGuestPaths(cluster).filter(({ node }) => names.includes(node)),
  );
  const stale = files.flatMap(({ node, path, text }) => (text.trim() === formatPlaceholder(node) ? path : []));
  return { ...cluster, paths: cluster.paths.filter((path) => !stale.includes(path)) };
}

interface Request {
  readonly name: string;
  readonly host: TrialHost;
  readonly link: RemoteHost;
  readonly state: HostState;
  readonly guests: readonly GuestFile[];
  /** Those of the host's guests that are not imported. */
  readonly otherGuests: readonly GuestFile[];
  readonly member: Member;
  readonly cluster: HostState;
  readonly storageFacts: StorageFacts;
}

interface ImportSteps {
  /** Runs before anything changes in the cluster. */
  readonly upload: HostStep;
  /** Takes the place of "pvecm add". */
  readonly add: Pick<HostStep, 'command' | 'run' | 'title' | 'outcome'>;
  readonly verify: HostStep;
}

export interface GuestImport extends Pick<ImportPlan, 'checks' | 'confirmations' | 'losses'> {
  /** The files of the host's /etc/pve that this plan accounts for. */
  readonly handled: readonly string[];
  planSteps(addCommand: string, memberAddress: string, entry: NodeEntry): ImportSteps;
}

type Files = ReadonlyMap<string, { readonly text: string; readonly digest: string }>;

async function readSide(host: TrialHost, { paths }: HostState, wanted: readonly string[]): Promise<Files> {
  const existing = wanted.filter((path) => paths.includes(path)).map((path) => ({ path }));
  return new Map((await readFiles(host, existing)).map((file) => [file.path, file]));
}

const findVolumes = async (host: TrialHost, volumes: readonly GuestVolume[]) =>
  readVolumeList(await host.shell(formatVolumeQuestions(volumes), VOLUMES_MS));

function verifyStep({ guests, link, member, name }: Request, { volumes }: ImportPlan): HostStep {
  const findMissing = async (): Promise<string | null> => {
    const inCluster = await readFiles(member.host, guests);
    const changed = inCluster.filter(({ text }) => text.trim() === formatPlaceholder(name)).map(({ vmid }) => vmid);
    if (changed.length > 0) return `${member.name} does not have the configuration of ${describeGuests(changed)}`;
    const found = await findVolumes(connectTo(link), volumes);
    const missing = volumes.filter((volume) => !isListed(found, volume)).map(({ volume }) => volume);
    return missing.length === 0 ? null : `${name} no longer finds ${listed(missing)}`;
  };
  const storages = [...new Set(volumes.flatMap(({ storage }) => storage ?? []))];
  return {
    id: `verify-guests-${name}`,
    title: 'Check the imported guests and each of their volumes',
    where: name,
    command: storages.map((id) => `pvesm list ${quote(id)}`).join('\n') || null,
    ignoresCancel: true,
    async run({ log }) {
      await until(SETTLE_MS, findMissing).catch((error: unknown) => {
        const advice = `No disk was changed. Check "pvesm status" on ${name} before you start these guests.`;
        throw new Error(`${name} has joined, but ${messageOf(error)}. ${advice}`, { cause: error });
      });
      for (const { vmid, volume } of volumes) log(`Guest ${vmid}: ${volume}`);
    },
    outcome: () => `Imported ${describeGuests(guests.map(({ vmid }) => vmid))}.`,
  };
}

export async function planGuestImport(request: Request): Promise<GuestImport> {
  const { cluster, guests, host, link, member, name, otherGuests, state, storageFacts } = request;
  const wanted = ['storage.cfg', ...MERGED_FILES, ...COMPARED_FILES, ...guests.map(({ vmid }) => guestFile(vmid))];
  const keyFile = `nodes/${name}/ssh_known_hosts`;
  const [onHost, inCluster, clusterGuests, found, jobChecks] = await Promise.all([
    readSide(host, state, wanted),
    readSide(member.host, cluster, [...wanted, keyFile]),
    readFiles(member.host, listGuestPaths(cluster)),
    findVolumes(host, guests.flatMap(listVolumes)),
    checkNoJob(host),
  ]);
  const textsOf = ({ texts }: HostState, files: Files) =>
    new Map([...texts, ...[...files].map(([path, { text }]) => [path, text] as const)]);
  const plan = planImport({
    node: name,
    guests,
    host: textsOf(state, onHost),
    cluster: textsOf(cluster, inCluster),
    hostPaths: state.paths,
    clusterPaths: cluster.paths,
    clusterGuests,
    otherGuests,
    running: state.runningGuests,
    found,
    storageFacts,
  });
  const toLines = (lines: readonly string[]): string => lines.map((line) => `${line}\n`).join('');
  const compared = [
    ...guests,
    ...plan.companions.flatMap((path) => (onHost.has(path) ? { path, digest: onHost.get(path)?.digest } : [])),
  ];
  const planSteps: GuestImport['planSteps'] = (addCommand, memberAddress, entry) => {
    const scripts = formatMemberScripts({
      name,
      entry,
      knownKeys: `${state.publicKeys}\n${inCluster.get(keyFile)?.text ?? ''}`,
      paths: guests.map(({ path }) => path),
      texts: plan.texts,
      before: inCluster,
      hasFolder: hasFolder(cluster, name),
    });
    const files = {
      'job.sh': `${NODE_SHELL}${JOIN_GUESTS_SHELL}`,
      settings: `member=${quote(member.name)} member_address=${quote(memberAddress)} add_command=${quote(addCommand)}\n`,
      guests: toLines(guests.map(({ path }) => path)),
      companions: toLines(plan.companions),
      checksums: toLines(compared.map(({ digest, path }) => `${digest}  ${path}`)),
      ...scripts,
    };
    const job = { directory: newScriptDirectory('join'), files };
    let failures: readonly string[] = [];
    return {
      upload: {
        id: `upload-${name}`,
        title: 'Copy the script that completes or undoes the join without this app',
        where: name,
        command: null,
        run: () => uploadJob(link, job),
        undo: {
          id: `undo-reserve-${name}`,
          title: `Release the VMIDs and storage IDs of ${name}`,
          where: member.name,
          command: null,
          async run({ log }) {
            const output = await member.host.shell('sh -s', RELEASE_MS, scripts['release.sh']);
            if (output !== '') log(output);
            await endHalfUndoneJob(link, job, 'released');
          },
        },
      },
      add: {
        title: `Join ${name} with pvecm, and import its guests`,
        command: [
          `# On ${member.name}: reserve the VMIDs${plan.texts.size === 0 ? '' : `, and extend ${listed([...plan.texts.keys()])}`}`,
          `(cd /etc/pve && cp --parents ${quoteAll([...plan.companions, ...guests.map(({ path }) => path)])} SAVED && rm ${quoteAll(guests.map(({ path }) => path))})`,
          addCommand,
          'cp -r SAVED/. /etc/pve',
        ].join('\n'),
        async run({ log }) {
          failures = await runJob(link, job, log, `${name} is standalone, and has all of its guests.`);
        },
        outcome: () => failures.join(' ') || null,
      },
      verify: verifyStep(request, plan),
    };
  };
  const { checks, confirmations, losses } = plan;
  const handled = ['storage.cfg', ...MERGED_FILES, ...plan.companions];
  return { checks: [...jobChecks, ...checks], confirmations, losses, handled, planSteps };
}
