/** The language of corosync.conf. Pure: the same code runs on a node, in the app and in the page. */
export { networkOf, plainAddress } from './address.ts';
export type { Advice } from './advice/advice.ts';
export type { Builds } from './builds.ts';
export { cmapOf, multicastGroup } from './cmap.ts';
export {
  ACK_PORT,
  bundledLinks,
  bundledTimers,
  bundledTransport,
  derivedValues,
  effectiveTimers,
  standardOf,
  type BundledLink,
  type BundledTransport,
  type DerivedValue,
} from './defaults.ts';
export { deviceOf, fitExpectedVotes, fitVotes, hasHalves, restingHost, withDevice, withoutDevice } from './device.ts';
export { consequencesOf, type Consequence } from './consequences/consequences.ts';
export { diagnose, findEngineErrors, syntaxErrorOf } from './diagnose.ts';
export type { ConfFacts } from './facts.ts';
export { quorumWithout } from './voting.ts';
export {
  completions,
  detectIndent,
  foldings,
  format,
  hover,
  listChoices,
  outline,
  TEMPLATES,
  type Completion,
  type Hover,
  type OutlineItem,
} from './editor.ts';
export {
  addInterface,
  addLink,
  addNode,
  applyEdits,
  changeLink,
  configVersionOf,
  nameAt,
  newConf,
  raiseConfigVersion,
  removeKey,
  removeLink,
  removeNode,
  renameNode,
  setConfigVersion,
  setNodeKey,
  setValue,
  whyNotValue,
  withoutVersion,
} from './edits.ts';
export { encryptionOf, protect, protectionOf, type Protection } from './encryption.ts';
export { isSilent, plannedChanges, type Effect } from './effects.ts';
export { isFlag, type KeyFact } from './key-facts.ts';
export { isBundledKey, keysOf } from './keys.ts';
export { isHostName, machineScript, readMachine } from './machines/ask-machine.ts';
export { diagnoseMachines, findLoadFaults, refusalOf } from './machines/diagnose-machines.ts';
export { roundTripsOf, withPrefixes, type Machine } from './machines/machine.ts';
export { linksOnNewPorts } from './machines/ports.ts';
export { readStorageServers, STORAGE_RISK, STORAGE_SCRIPT } from './machines/storage-networks.ts';
export { isManualPage } from './manual.ts';
export { mergeConf, type Conflict, type Side } from './merge.ts';
export { linksOf, model, type ConfNode, type CorosyncConf, type QuorumDevice } from './model.ts';
export { hasRingKeys, isOldDialect, rrpToKnet } from './rings-to-links.ts';
export { logFolderOf, namesToResolve, pathsToLookAt } from './rules/environment.ts';
export { LIMITS } from './rules/limits.ts';
export type { Diagnostic, Dialect, Environment, PathFact } from './rules/report.ts';
export { reviewChange, type Review, type ReviewFacts } from './review.ts';
export { remembered } from './remembered.ts';
export { parse, print } from './syntax.ts';
export { detectProgram, isFromProxmox, recogniseDialect } from './dialect.ts';
export { confTextOf, MAX_CONF_BYTES } from './bytes.ts';
