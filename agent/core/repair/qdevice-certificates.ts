/**
 * Gives nodes QDevice certificates that their server accepts. The server only signs one request: its CA stays and it keeps running,
 * so other clusters that use it are not disturbed.
 */
import { model, parse } from '../conf/index.ts';
import { quote } from '../shell-word.ts';
import type { ClusterEvidence } from './evidence.ts';
import { hasQDeviceVote } from './host.ts';
import { NODE_CERTIFICATES, TRANSFER } from './qdevice-transfer.ts';
import type { Member } from './roster.ts';
import { commandOn, stepOn, type NamedHost, type Step } from './step.ts';

export const SERVER_CERTIFICATES = '/etc/corosync/qnetd/nssdb';

interface CertificateRepair {
  /** The certificate fault of each affected node, as a sentence. */
  readonly faults: ReadonlyMap<Member, string>;
  /** Empty when no node has a good certificate and the app cannot log in to the server. */
  readonly steps: readonly Step[];
}

/** The messages of NSS in the client's log, for a server whose CA cannot be read. */
const TLS_ERROR = /certificate|SSL peer|SSL_ERROR|SEC_ERROR/i;

export const findTlsError = ({ log }: Member['node']): string | undefined =>
  log.slice(-5).findLast((text) => text.includes('qdevice') && TLS_ERROR.test(text));

function findFault({ node }: Member, ca: string | null, host: string): string | null {
  const { certificates } = node;
  if (hasQDeviceVote(node)) return null;
  if (certificates === null) return 'It has no QDevice certificates.';
  if (certificates?.isValid === false) return 'Its cluster certificate is missing or has expired.';
  if (ca !== null && certificates !== undefined)
    return certificates.ca === ca ? null : `Its certificates are not from the CA that ${host} uses now.`;
  const line = findTlsError(node);
  return line === undefined ? null : `Its client reports a certificate error: ${line}`;
}

export const formatCertificateRemoval = (backupDirectory: string): string =>
  `[ ! -e ${NODE_CERTIFICATES} ] || [ -e ${quote(`${backupDirectory}/nssdb`)} ] || cp -a ${NODE_CERTIFICATES} ${quote(backupDirectory)} || exit
rm -rf ${NODE_CERTIFICATES} || exit`;

const RECEIVE = 'file=$(mktemp) && trap \'rm -f "$file"\' EXIT && base64 -d > "$file" || exit';

function issueSteps(first: Member, server: NamedHost, clusterName: string, backupDirectory: string): Step[] {
  const name = quote(clusterName);
  const certutil = 'corosync-qdevice-net-certutil';
  return [
    stepOn(
      first,
      { kind: 'request-certificate' },
      'Create a new QDevice certificate request',
      `${RECEIVE}\n${formatCertificateRemoval(backupDirectory)}\n${certutil} -i -c "$file" && ${certutil} -r -n ${name}`,
      commandOn(server, `ca=$(certutil -L -d ${SERVER_CERTIFICATES} -n 'QNet CA' -a) && echo "$ca" | base64`),
    ),
    stepOn(
      server,
      { kind: 'sign-certificate' },
      'Sign the request',
      `${RECEIVE}\ncorosync-qnetd-certutil -s -c "$file" -n ${name}`,
      commandOn(first, `base64 < ${NODE_CERTIFICATES}/qdevice-net-node.crq`),
    ),
    stepOn(
      first,
      { kind: 'import-certificate' },
      'Import the signed certificate',
      `${RECEIVE}\n${certutil} -M -c "$file"`,
      commandOn(server, `base64 < ${quote(`${SERVER_CERTIFICATES}/cluster-${clusterName}.crt`)}`),
    ),
  ];
}

const ENCRYPTED = '/run/ringmaster-qdevice.cms';

const copySteps = (member: Member, source: Member, backupDirectory: string): Step[] => [
  stepOn(
    source,
    { kind: 'encrypt-certificates' },
    `Encrypt the QDevice certificates for ${member.name}`,
    `${TRANSFER.encrypt} > ${ENCRYPTED}`,
    commandOn(member, TRANSFER.offer),
  ),
  stepOn(
    member,
    { kind: 'copy-certificates' },
    `Copy the QDevice certificates from ${source.name}`,
    `${TRANSFER.decrypt}\n${formatCertificateRemoval(backupDirectory)}\n${TRANSFER.unpack}`,
    commandOn(source, `cat ${ENCRYPTED} && rm ${ENCRYPTED}`),
  ),
];

export function planCertificates(
  text: string,
  members: readonly Member[],
  { dialect, name, qnetd }: ClusterEvidence,
  backupDirectory: string,
): CertificateRepair {
  const { device } = model(parse(text)).quorum;
  const usesTls = device !== null && !/^\s*tls\s*:\s*off\b/m.test(text) && dialect !== 'bundled';
  const voter = members.find(({ node }) => hasQDeviceVote(node) && node.certificates?.isValid === true);
  const ca = qnetd?.ca ?? voter?.node.certificates?.ca ?? null;
  const faults = new Map(
    members.flatMap((member) => {
      const fault = usesTls ? findFault(member, ca, device.host) : null;
      return fault === null ? [] : [[member, fault] as const];
    }),
  );
  const [first, ...others] = faults.keys();
  if (first === undefined) return { faults, steps: [] };
  const isGood = ({ node: { certificates } }: Member): boolean =>
    certificates?.isValid === true && (ca === null || certificates.ca === ca);
  const source = members.find((member) => !faults.has(member) && isGood(member));
  if (source !== undefined)
    return { faults, steps: [first, ...others].flatMap((member) => copySteps(member, source, backupDirectory)) };
  if (qnetd === null || qnetd.ca === null) return { faults, steps: [] };
  const server = { name: qnetd.name, node: qnetd };
  return {
    faults,
    steps: [
      ...issueSteps(first, server, name, backupDirectory),
      ...others.flatMap((member) => copySteps(member, first, backupDirectory)),
    ],
  };
}
