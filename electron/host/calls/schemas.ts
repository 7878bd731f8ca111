/**
 * Describes the calls of the page: their arguments, and what they change. Even a compromised page can do no more than that, and
 * cannot change anything that is read-only (guarded-api.ts).
 */
import { z } from 'zod';
import type { BackendApi } from '../api.ts';
import { CLUSTER_COLOURS } from '../cluster-marks.ts';
import { words } from '../../words/index.ts';

const id = z.string().min(1).max(200);
const hostIds = z.array(id).min(1).max(400);

/** No control characters and no leading dash, because these values reach ssh, shells and configuration files. */
const word = (what: string, most: number): z.ZodString =>
  z
    .string()
    .trim()
    .min(1, words.isMissing(what))
    .max(most, words.isTooLong(what, most))
    .regex(/^[^\p{Cc}]*$/u, words.hasControlCharacter(what))
    .regex(/^[^-]/, words.beginsWithDash(what));

const address = word(words.theAddress, 253).regex(/^[A-Za-z0-9._:%[\]-]+$/, words.addressForm);

const hostAddress = z.object({
  name: z.string().trim().max(100, words.isTooLong(words.theName, 100)),
  address,
  port: z.number(words.portIsNumber).int(words.portIsWhole).min(1, words.portTooLow).max(65535, words.portTooHigh),
  user: z
    .string()
    .trim()
    .max(64, words.isTooLong(words.theUserName, 64))
    .regex(/^(?:[A-Za-z0-9_][A-Za-z0-9._\\@-]*)?$/, words.userForm),
  identityFile: z.union([z.null(), word(words.thePathOfKey, 4096)]),
  jump: word(words.theJumpHosts, 1000).optional(),
});

/** A path below /etc/pve: relative, without `..`; '' is the root. */
const treePath = z
  .string()
  .max(4096, words.isTooLong(words.thePath, 4096))
  .regex(/^(?!\/)[^\0]*$/, words.pathIsRelative)
  .refine((path) => !path.split('/').includes('..'), words.pathClimbs);

/** A path that may be changed. corosync.conf is excluded: it is changed by an apply, which every node can undo. */
const changedPath = treePath
  .min(1, words.isMissing(words.thePath))
  .refine((path) => path !== 'corosync.conf', words.confHasOwnPage);
/** Base64 of at most 1 MiB. */
const fileContents = z
  .string()
  .max(4 * Math.ceil((1024 * 1024) / 3), words.fileTooLarge)
  .regex(/^[A-Za-z0-9+/]*={0,2}$/, words.notBase64);

const clusterName = z
  .string()
  .trim()
  .regex(/^[A-Za-z0-9](?:[A-Za-z0-9-]{0,13}[A-Za-z0-9])?$/, words.clusterNameForm);

const engine = z.enum(['totem', 'corosync'], words.engineForm);

const newLink = z.object({
  link: z.number().int().min(0, words.linkNumbers).max(7, words.linkNumbers),
  address,
  priority: z.union([z.null(), z.number().int().min(0).max(255, words.priorityTooHigh)]),
});

const createRequest = z.object({
  clusterName,
  engine,
  links: z.array(newLink).max(8, words.linkNumbers),
  linkMode: z.union([z.null(), z.enum(['passive', 'active'])]),
  nodeId: z.union([z.null(), z.number().int().min(1, words.nodeIdTooLow).max(0xffffffff)]),
  votes: z.number().int(words.votesAreWhole).min(0, words.votesTooLow).max(255, words.votesTooHigh),
});

const nodeId = z.number().int().min(1, words.nodeIdTooLow).max(0xffffffff);
const nodeIds = z.array(nodeId).min(1).max(400);

const nodeName = z.string().regex(/^[A-Za-z0-9](?:[A-Za-z0-9.-]{0,251}[A-Za-z0-9])?$/, words.notANodeName);
/** Corosync takes any text for a name, and a cluster that has such a name can be changed like any other. */
const presentName = z
  .string()
  .min(1)
  .max(255, words.isTooLong(words.theName, 255))
  .regex(/^[^\p{Cc}]*$/u, words.hasControlCharacter(words.theName));

const link = z.number().int().min(0, words.linkNumbers).max(7, words.linkNumbers);
const nodeAddresses = z
  .record(presentName, address)
  .refine((given) => Object.keys(given).length <= 400, words.tooManyNodes);
const priority = z.union([z.null(), z.number().int().min(0).max(255, words.priorityTooHigh)]);
const liveOrder = z.discriminatedUnion('kind', [
  z.object({ kind: z.literal('add-link'), link, addresses: nodeAddresses, priority }),
  z.object({ kind: z.literal('remove-link'), link }),
  z.object({ kind: z.literal('readdress'), link, addresses: nodeAddresses }),
  z.object({ kind: z.literal('rename-node'), from: presentName, to: nodeName }),
  z.object({ kind: z.literal('rename-cluster'), to: clusterName }),
]);

const confText = z.string().max(1024 * 1024, words.confTooLarge);
const digest = z.string().regex(/^[0-9a-f]{64}$/, words.notADigest);
const firewallPath = treePath.regex(
  /^(?:firewall\/(?:cluster|[1-9][0-9]{2,8})\.fw|nodes\/[^/]+\/host\.fw)$/,
  words.notAFirewallFile,
);
const firewallText = z.union([z.null(), confText]);
const seenFile = z.union([z.null(), digest]);

const secretQuestion = z.object({
  kind: z.enum(['password', 'passphrase', 'sudo']),
  target: z.string().min(1).max(4096),
});
/** sudo reads one line as the password; anything after a line break would become input of the command. */
const secret = z
  .string()
  .min(1, words.isEmpty)
  .max(1000, words.tooLong)
  .regex(/^[^\r\n\0]*$/, words.hasLineBreak);

const terminalSize = z.object({
  columns: z.number().int().min(2).max(2000),
  rows: z.number().int().min(1).max(2000),
});

const vmid = z.number().int().min(100, words.notAGuestNumber).max(999_999_999, words.notAGuestNumber);
const vmids = z.array(vmid).min(1).max(10_000);
const storageId = z.string().regex(/^[A-Za-z][A-Za-z0-9_.-]{0,99}$/, words.notAStorage);
const optionName = z.string().regex(/^[a-z][a-z0-9_-]{0,40}$/, words.notAnOption);
/** The value becomes one line of the guest's file, and one argument of a command. */
const optionValue = word(words.theValue, 10_000);
const guestOptions = z.record(optionName, optionValue);
const base64 = z
  .string()
  .max(4 * 1024 * 1024, words.tooLong)
  .regex(/^[A-Za-z0-9+/]*={0,2}$/, words.notBase64);

const guestsOrder = z.discriminatedUnion('kind', [
  z.object({ kind: z.enum(['start', 'shut-down', 'stop', 'destroy']), vmids }),
  z.object({ kind: z.literal('move'), vmids, target: presentName }),
  z.object({
    kind: z.literal('spread'),
    moves: z
      .array(z.object({ vmid, target: presentName }))
      .min(1, words.nameAGuest)
      .max(1_000),
  }),
  z.object({ kind: z.literal('back-up'), vmids, to: storageId, mode: z.enum(['snapshot', 'suspend', 'stop']) }),
  z.object({ kind: z.literal('change'), vmid, set: guestOptions, remove: z.array(optionName).max(100) }),
  z.object({
    kind: z.literal('create'),
    node: presentName,
    guest: z.enum(['vm', 'container']),
    name: nodeName,
    options: guestOptions,
    storage: storageId.nullable(),
    start: z.boolean(),
  }),
  z.object({
    kind: z.literal('restore'),
    node: presentName,
    archive: word(words.theValue, 4096),
    storage: storageId.nullable(),
    start: z.boolean(),
    unique: z.boolean(),
  }),
]);

const keptName = z
  .string()
  .regex(/^(?:(?:vm|ct):)?[1-9][0-9]{2,8}$|^service:[A-Za-z0-9_.@\\:-]{1,200}$/, words.notAKeptName);
const haOrder = z.object({
  names: z.array(keptName).min(1).max(100),
  fencing: z.union([
    z.null(),
    z.object({ kind: z.literal('watchdog') }),
    z.object({
      kind: z.literal('agent'),
      agent: z.string().regex(/^fence_[a-z0-9_]{1,60}$/, words.notAFenceAgent),
      options: z.record(optionName, secret),
      nodeOptions: z.record(nodeName, z.record(optionName, secret)),
    }),
  ]),
});
const haRule = z.discriminatedUnion('kind', [
  z.object({ kind: z.enum(['together', 'apart']), names: z.tuple([keptName, keptName]) }),
  z.object({ kind: z.literal('prefer'), names: z.tuple([keptName]), node: presentName }),
]);

interface Call {
  readonly input: z.ZodType<readonly unknown[]>;
  /** How many of the first arguments name what the call changes: clusters, hosts, lists of hosts, or operations. */
  readonly changes: 0 | 1 | 2;
}

/** A call that is also allowed in read-only mode. */
const always = (...input: z.ZodType[]): Call => ({ input: z.tuple(input as []), changes: 0 });
/** A call that changes the subject of its first argument. */
const changes = (...input: z.ZodType[]): Call => ({ ...always(...input), changes: 1 });
/** A call that changes the subjects of its first two arguments. */
const changesBoth = (...input: z.ZodType[]): Call => ({ ...always(...input), changes: 2 });

/**
 * Read-only mode allows the failures that the lab plays, because it does not prevent real failures either. It also allows
 * consoles, which serve for reading too; their tabs show the mode.
 */
export const calls: Readonly<Record<keyof BackendApi, Call>> = {
  watch: always(),
  eventLog: always(),
  tasks: always(
    z.object({
      text: z.string().max(1000, words.tooLong).optional(),
      beforeMs: z.number().optional(),
      sinceMs: z.number().optional(),
      most: z.number().int().min(1).max(200),
    }),
  ),
  addHost: always(hostAddress),
  configuredHosts: always(),
  changeHost: always(id, hostAddress),
  removeHost: always(id),
  reconnect: always(id),
  approveKey: always(id, z.string().regex(/^SHA256:[A-Za-z0-9+/]{43}$/, words.notAFingerprint)),
  giveSecret: always(id, secretQuestion, secret, z.boolean()),
  forgetSecrets: always(id),
  markCluster: always(id, z.object({ colour: z.enum(CLUSTER_COLOURS).nullable(), readOnly: z.boolean() })),
  installAgent: changes(id),
  uninstallAgent: changes(id),
  upgradeAgents: changes(id),
  openConf: always(id),
  planConf: always(id, confText, digest),
  applyConf: changes(
    id,
    z.object({
      text: confText,
      baseDigest: digest,
      method: z.enum(['reload', 'rolling-restart', 'whole-restart']),
      confirmWithinMs: z.number().int().min(5_000, words.tooShort).max(3_600_000, words.tooLong),
      disarmHa: z.boolean().optional(),
    }),
  ),
  confirmConf: changes(id),
  revertConf: changes(id),
  planMove: always(id, engine),
  moveEngine: changes(id, engine),
  restartEngine: changes(id, nodeId),
  bringBack: changes(id, nodeId),
  maintain: changes(id, nodeId, z.boolean()),
  askBeforeStop: always(id, nodeId),
  planWitness: always(id, id),
  addWitness: changesBoth(id, id),
  removeWitness: changes(id),
  planLiveChange: always(id, liveOrder),
  changeLive: changes(id, liveOrder),
  confHistory: always(id),
  expectVotes: changes(id, z.number().int().min(1, words.expectsOneVote).max(1_000_000)),
  emergencyConf: changes(id, confText),
  listPage: always(
    id,
    treePath,
    z.object({
      from: z.number().int().min(0),
      most: z.number().int().min(1).max(5_000),
      around: z.string().max(255).optional(),
      filter: z.string().max(255).optional(),
    }),
  ),
  readFile: always(id, treePath),
  writeFile: changes(id, changedPath, fileContents, seenFile),
  removeFile: changes(id, changedPath, seenFile),
  renameFile: changes(id, changedPath, changedPath),
  makeFolder: changes(id, changedPath),
  fileHistory: always(id, treePath),
  fileVersion: always(id, z.string().regex(/^[0-9a-f]{10}$/, words.notAVersion)),
  createCluster: changes(id, createRequest),
  preflightJoin: always(id, hostIds),
  join: changesBoth(id, hostIds),
  planRemoval: always(id, nodeIds),
  removeNodes: changes(id, nodeIds, z.boolean()),
  standAlone: changes(id),
  dissolve: changes(id),
  checkNetwork: always(id),
  testNetwork: always(
    z.object({
      clusterId: z.union([z.null(), id]),
      freeHostIds: z.array(id).max(400),
      packets: z.number().int().min(1).max(1_000_000),
      intervalMs: z.number().min(1).max(10_000),
      soakS: z.number().int().min(0).max(86_400),
      multicast: z.boolean(),
    }),
  ),
  cancel: always(id),
  retry: changes(id),
  dismiss: always(id),
  openConsole: always(id, terminalSize, z.boolean()),
  readConsole: always(id, z.number().int().min(0)),
  writeConsole: always(id, z.string().max(100_000, words.tooLong)),
  resizeConsole: always(id, terminalSize),
  closeConsole: always(id),
  guests: always(id),
  guestMaterial: always(id, presentName),
  changeGuests: changes(id, guestsOrder),
  openGuestConsole: always(id, vmid, terminalSize),
  openGuestScreen: always(id, vmid),
  readScreen: always(id),
  writeScreen: always(id, base64),
  closeScreen: always(id),
  beginUpload: changes(
    id,
    presentName,
    z.object({
      storage: storageId,
      name: z.string().regex(/^[A-Za-z0-9][A-Za-z0-9._+-]{0,200}\.(?:iso|img|qcow2|raw)$/i, words.notAnImageName),
      size: z.number().int().min(1).max(Number.MAX_SAFE_INTEGER),
    }),
  ),
  sendUpload: always(id, base64),
  endUpload: always(id),
  firewall: always(id),
  applyFirewall: changes(
    id,
    z.object({
      files: z
        .array(z.object({ path: firewallPath, text: firewallText, seen: seenFile }))
        .min(1)
        .max(400),
      confirmWithinMs: z.number().int().min(5_000, words.tooShort).max(3_600_000, words.tooLong),
    }),
  ),
  confirmFirewall: changes(id),
  undoFirewall: changes(id),
  reaches: always(
    id,
    z.object({
      source: address,
      node: presentName,
      port: z.string().max(40, words.tooLong),
      files: z
        .array(z.object({ path: firewallPath, text: firewallText }))
        .max(400)
        .optional(),
    }),
  ),
  haState: always(id),
  planHa: always(id, haOrder),
  addToHa: changes(id, haOrder),
  removeFromHa: changes(id, z.array(keptName).min(1).max(100)),
  setHaRule: changes(id, haRule, z.boolean()),
  pauseHa: changes(id, z.boolean()),
  labKill: always(nodeName),
  labStart: always(nodeName),
  labCut: always(z.array(nodeName).min(1, words.nameANode).max(64)),
  labHeal: always(),
};
