/**
 * Plans the addition of a QDevice, or new certificates for the present one. pvecm and pcs would need SSH or pcsd on the server, so the app
 * does their work itself: the server only signs one request.
 */
import { withNewDevice } from '../../../../../agent/core/conf/device-settings.ts';
import { QNETD_PORT } from '../../../../../agent/core/conf/model.ts';
import { deviceOf } from '../../../../../agent/core/conf/index.ts';
import { listed } from '../../../../../agent/core/conf/named-node.ts';
import { SEE_HEALTH } from '../../../../../agent/core/conf/repair-advice.ts';
import { isOrAre } from '../../../../../agent/core/counted.ts';
import { LOCAL_CONF } from '../../../../../agent/core/read-host/observation/questions.ts';
import { NODE_CERTIFICATES } from '../../../../../agent/core/repair/qdevice-transfer.ts';
import { quote } from '../../../../../agent/core/shell-word.ts';
import { readAnswer, type QDeviceAnswer } from '../../../../../agent/os/qdevice-answer.ts';
import { formatRequestScript, formatSigningScript } from '../../../../../agent/os/qdevice-host.ts';
import type { QDeviceServer } from '../../../api.ts';
import type { Fleet } from '../../../fleet/fleet.ts';
import { notConnected, type RemoteHost } from '../../../fleet/remote-host.ts';
import { findRequester } from '../../qdevice-request.ts';
import { backupStep, backupWithUndo } from '../membership/backup.ts';
import { guardHealth } from '../membership/health-guard.ts';
import type { PlannedServer } from '../membership/operations.ts';
import { failOn, prepareProcedure, type HostStep, type PreparedProcedure } from '../membership/procedure.ts';
import { compareTolerance } from '../membership/tolerance.ts';
import { absentOf, surveyMembers, whyNotChanged, type Survey } from '../survey.ts';
import { TrialHost } from '../trial/trial-host.ts';
import { copyCertificatesStep, findKeeper, forgetRequestStep } from './certificates.ts';
import { importStep, restoreCertificatesStep } from './certificates.ts';
import { configureSteps, startStep, voteStep, type EditConf } from './clients.ts';
import { mergePreparations, portStep, prepareNodes, prepareServer, whyNotServer } from './preparation.ts';
import type { Preparation } from './preparation.ts';
import { checkQnetd, readQnetd } from './rules.ts';
import { runQDeviceShell } from './shell.ts';

/** The parts of an addition that differ by type of cluster. */
export interface QDeviceTraits {
  readonly editConf: EditConf;
  /** Removes the options that the cluster's own tool would remove for a QDevice. */
  dropOptions(conf: string): string;
  check(survey: Survey, after: string): Promise<Partial<Preparation>>;
}

/** The steps that leave the certificates on `holder`. */
interface Source extends Partial<Preparation> {
  readonly holder: TrialHost;
  readonly install: readonly HostStep[];
  readonly needsAnswer?: boolean;
  /** False until the plan starts corosync-qnetd. */
  readonly isListening?: boolean;
}

const SIGN_MS = 60_000;

/** A removed node that still runs reports the cluster too. */
export const listMembers = ({ nodes, status }: Survey): TrialHost[] =>
  nodes
    .filter(({ nodeId }) => status.members.some((member) => member.nodeId === nodeId && member.state === 'member'))
    .map(({ host }) => host);

async function planSigning(survey: Survey, holder: TrialHost, { entry, ssh }: RemoteHost): Promise<Source> {
  if (ssh === null) throw new Error(notConnected(entry.name));
  const server = new TrialHost(entry.name, 0, ssh);
  const { clusterName } = survey.status;
  const qnetd = readQnetd(await runQDeviceShell(server, 'describe_qnetd'));
  let output = '';
  let publicKey = '';
  const sign: HostStep = {
    id: 'qdevice-sign',
    title: `Sign a certificate request of ${holder.name}`,
    where: server.name,
    command: `corosync-qnetd-certutil -s -c qdevice-net-node.crq -n ${quote(clusterName)}`,
    async run() {
      const request = await holder.shell(formatRequestScript('corosync', clusterName), SIGN_MS);
      publicKey = await runQDeviceShell(holder, 'print_qdevice_public_key');
      output = await server.shell(formatSigningScript(clusterName), SIGN_MS, request);
    },
  };
  const read = (): QDeviceAnswer => {
    const answer = readAnswer(output, { engine: 'corosync', clusterName }, [publicKey]);
    if (!answer.ok) throw new Error(`${server.name} has not signed the request. It printed: ${output}`);
    return answer.value;
  };
  const checks = deviceOf(survey.present) === null ? checkQnetd(server.name, qnetd, clusterName) : [];
  return {
    ...mergePreparations([{ checks }, await prepareServer(server, qnetd, sign)]),
    holder,
    install: [importStep(holder, read)],
    isListening: qnetd.isRunning,
  };
}

async function planImport(
  fleet: Fleet,
  survey: Survey,
  first: TrialHost,
  address: string,
  text: string,
): Promise<Source> {
  const check = { id: 'qdevice-answer', title: 'Certificate' };
  if (text.trim() === '') {
    const keeper = deviceOf(survey.present) === null ? await findKeeper(listMembers(survey), address) : undefined;
    const detail = `${keeper?.name} has kept the certificates from ${address}, so the server need not sign again.`;
    return keeper === undefined
      ? { holder: first, install: [], needsAnswer: true }
      : { holder: keeper, install: [restoreCertificatesStep(keeper)], checks: [{ ...check, state: 'pass', detail }] };
  }
  const found = await findRequester(fleet, survey.view.id, text);
  if (!found.ok) return { holder: first, install: [], checks: failOn(check.id, check.title, [found.error]) };
  const holder = survey.nodes.find(({ link }) => link === found.value.member)?.host ?? first;
  const detail = `It is signed for ${survey.status.clusterName}, and matches the key on ${holder.name}.`;
  return {
    holder,
    install: [importStep(holder, () => found.value.answer)],
    checks: [{ ...check, state: 'pass', detail }],
  };
}

export const planAddition =
  (traits: QDeviceTraits) =>
  async (fleet: Fleet, clusterId: string, server: QDeviceServer): Promise<PreparedProcedure & PlannedServer> => {
    const survey = await surveyMembers(fleet, clusterId);
    const { present, status } = survey;
    const nodes = listMembers(survey);
    const [first] = nodes;
    const device = deviceOf(present);
    const link = 'hostId' in server ? fleet.host(server.hostId) : null;
    const address = 'hostId' in server ? fleet.host(server.hostId).entry.address : server.address;
    const offline = absentOf(survey).map(({ name }) => name);
    const unlisted = status.members.filter(
      ({ nodeId, state }) => state === 'member' && !survey.nodes.some((node) => node.nodeId === nodeId),
    );
    const basics = [
      ...failOn('cluster', 'Cluster state', [
        whyNotChanged(survey),
        offline.length > 0 &&
          `${listed(offline)} ${isOrAre(offline)} offline, but every node needs the certificates. ${SEE_HEALTH}`,
        offline.length === 0 &&
          unlisted.length > 0 &&
          'Add every node as a host first: each one needs the certificates.',
      ]),
      ...failOn('qdevice-host', 'QDevice server', [
        device !== null &&
          (device.host !== address || device.port !== (server.port ?? device.port)) &&
          `The cluster already has a QDevice on ${device.host}. Remove it first.`,
        first !== undefined && (await whyNotServer(survey, first, address, link)),
      ]),
    ];
    if (first === undefined || basics.length > 0)
      return { ...prepareProcedure({ tool: null, checks: basics, steps: [] }), address, needsAnswer: false };

    const addDevice = (conf: string): string => withNewDevice(traits.dropOptions(conf), { ...server, host: address });
    const after = device === null ? addDevice(present) : present;
    const target = { host: address, port: deviceOf(after)?.port ?? QNETD_PORT };
    const source = await ('hostId' in server
      ? planSigning(survey, first, fleet.host(server.hostId))
      : planImport(fleet, survey, first, address, server.answer));
    const { holder, install, isListening = true, needsAnswer = false } = source;
    const { steps, ...parts } = mergePreparations([
      device === null ? await traits.check(survey, after) : {},
      await prepareNodes(nodes, target, isListening),
      source,
      { checks: failOn('qdevice-no-answer', 'Certificate', [needsAnswer && 'Paste the output of the server first.']) },
    ]);
    // The clients must restart after their earlier certificates are back.
    const undo = { ...startStep(nodes), id: 'qdevice-start-undo' };
    const procedure = prepareProcedure({
      ...parts,
      tool: null,
      tolerance: device === null ? compareTolerance(survey, present, after) : null,
      health: guardHealth(survey, { after }),
      steps: [
        { ...backupStep(holder, 'qdevice-setup', [LOCAL_CONF]), ...(device !== null && { undo }) },
        ...steps,
        portStep(nodes, target),
        ...nodes.map((node) => backupWithUndo(node, 'qdevice-certificates', [NODE_CERTIFICATES])),
        ...install,
        ...nodes.filter((node) => node !== holder).map((node) => copyCertificatesStep(holder, node)),
        ...(device === null ? configureSteps(nodes, traits.editConf, addDevice) : [startStep(nodes), voteStep(nodes)]),
        forgetRequestStep(nodes),
      ],
    });
    return { ...procedure, address, needsAnswer };
  };
