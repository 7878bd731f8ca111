/** Derives the capabilities that the page reads, and the errors of calls, from the features of a driver. Pure. */
import { MONITORING_KEY_READS } from '../../../agent/core/guard/monitoring-key.ts';
import { lowerFirst } from '../../../agent/core/typography.ts';
import type { Capabilities, Procedure, ProcedureId } from '../api.ts';
import type { ClusterDriver, Features } from './driver.ts';
import { PROCEDURE_IDS, procedureTitle, whyUnavailable } from './procedures.ts';

function isAvailable(driver: ClusterDriver, id: ProcedureId): boolean {
  if (id === 'editConf' || id === 'repair') return true;
  if (id === 'networkTest') return driver.lacksNetworkTest !== true;
  if (id === 'qdeviceRemoval') return driver.qdevice !== undefined;
  if (id === 'fencing') return (driver.fencing ?? driver.haSetup) !== undefined;
  if (id === 'files') return driver.traits.shareFiles;
  return driver[id] !== undefined;
}

function describeProcedure(driver: ClusterDriver, id: ProcedureId): Procedure {
  const title = procedureTitle(id);
  return isAvailable(driver, id) ? { title } : { title, unavailable: whyUnavailable(id, driver.type) };
}

export function capabilitiesOf(driver: ClusterDriver): Capabilities {
  const procedures = PROCEDURE_IDS.map((id) => [id, describeProcedure(driver, id)]);
  return {
    ...driver.traits,
    isLive: true,
    procedures: Object.fromEntries(procedures) as Capabilities['procedures'],
    changeLive: isAvailable(driver, 'liveChange'),
    changeEngine: isAvailable(driver, 'engine'),
    changeQDevice: isAvailable(driver, 'qdevice'),
    dissolve: isAvailable(driver, 'dissolution'),
    upgradeAgents: isAvailable(driver, 'agentUpgrade'),
    joinSeveral: driver.join !== undefined && driver.join.takesOneHost !== true,
    firewall: driver.firewall?.program ?? null,
    listGuests: isAvailable(driver, 'guests'),
    editGuests: isAvailable(driver, 'guestEditing'),
    listStorages: isAvailable(driver, 'storage'),
    editStorages: isAvailable(driver, 'storageEditing'),
    rollingBy: driver.rolling?.ledBy ?? null,
  };
}

/** `reason` refuses all other procedures. `whyNoRepair`: null where the capture has the evidence for a repair. */
export function restrictToCapture(
  capabilities: Capabilities,
  reason: string,
  whyNoRepair: string | null,
): Capabilities {
  const procedures = Object.entries(capabilities.procedures).map(([id, procedure]) => {
    if (id === 'repair' && whyNoRepair !== null)
      return [id, { title: procedure.title, unavailable: { reason: whyNoRepair } }];
    const isKept = id === 'editConf' || id === 'repair' || procedure.unavailable?.isNeedless === true;
    return [id, isKept ? procedure : { title: procedure.title, unavailable: { reason } }];
  });
  return {
    ...capabilities,
    procedures: Object.fromEntries(procedures) as Record<ProcedureId, Capabilities['procedures'][ProcedureId]>,
    isLive: false,
    shareFiles: false,
    changeQDevice: false,
    firewall: null,
    listGuests: false,
    listStorages: false,
    rollingBy: null,
  };
}

/** A monitoring key gives captures, so it can do what a capture can. */
export const restrictToMonitoring = (capabilities: Capabilities, hasAgent: boolean): Capabilities => ({
  ...restrictToCapture(capabilities, MONITORING_KEY_READS, hasAgent ? MONITORING_KEY_READS : null),
  isMonitored: true,
});

/** The message for a call on a feature that the driver omits. `place` is the name of the cluster or host. */
export function unavailableMessage({ type }: ClusterDriver, id: ProcedureId, place: string): string {
  const title = procedureTitle(id);
  const { command, reason } = whyUnavailable(id, type);
  const advice = command === undefined ? '' : ` Use “${command}”.`;
  return `Cannot ${lowerFirst(title)} on ${place}. ${reason}${advice}`;
}

/** Throws an Error for the user, before any host is touched, when the driver omits the feature. `procedure` gives its reason. */
export function requireFeature<Id extends keyof Features>(
  driver: ClusterDriver,
  id: Id,
  place: () => string,
  procedure: ProcedureId = id,
): Features[Id] {
  const features: Partial<Features> = driver;
  const feature = features[id];
  if (feature === undefined) throw new Error(unavailableMessage(driver, procedure, place()));
  return feature;
}
