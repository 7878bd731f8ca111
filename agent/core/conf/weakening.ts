/** Finds out whether a quick fix leaves a cluster with less encryption or fault tolerance. */
import { afterFailures, survivableAtOnce, survivableFailures } from '../quorum/failures.ts';
import { encryptionOf } from './encryption.ts';
import { model, type CorosyncConf } from './model.ts';
import { normalizeSwitch } from './qdevice-faults.ts';
import type { ConfDocument } from './syntax.ts';
import { votingOf, type Reader, type Voting } from './voting.ts';

/** Returns a clause such as "turns off encryption", or null. */
export function describeWeakening(before: ConfDocument, after: ConfDocument, reader: Reader): string | null {
  const old = model(before);
  const next = model(after);
  const loses = (measure: (conf: CorosyncConf) => number | boolean): boolean =>
    Number(measure(next)) < Number(measure(old));
  const hasDevice = old.quorum.device !== null && next.quorum.device !== null;
  const losses = [
    [
      'turns off encryption',
      loses(({ totem }) => encryptionOf(totem, reader.dialect, reader.builds).cipher !== 'none'),
    ],
    [
      'turns off authentication',
      loses(({ totem }) => encryptionOf(totem, reader.dialect, reader.builds).hash !== 'none'),
    ],
    ['weakens TLS to the QDevice', hasDevice && loses(rankTls)],
    ['removes a link', loses(countCommonLinks)],
    ['tolerates fewer node failures', toleratesFewerFailures(old, next, reader)],
  ] as const;
  return losses.flatMap(([clause, applies]) => (applies ? clause : [])).join(', ') || null;
}

function rankTls({ deviceKeys }: CorosyncConf): number {
  const tls = normalizeSwitch(deviceKeys.get('quorum.device.net.tls') ?? 'on');
  return tls === 'off' ? 0 : tls === 'required' ? 2 : 1;
}

const countCommonLinks = ({ nodelist }: CorosyncConf): number =>
  (nodelist[0]?.addresses ?? []).filter(({ link }) =>
    nodelist.every(({ addresses }) => addresses.some((address) => address.link === link)),
  ).length;

/** The nodes whose failure alone leaves the cluster with quorum. */
const listExpendableNodes = ({ ring, quorum, deciding }: Voting): Voting['ring'] =>
  ring.filter(({ nodeId }) => afterFailures([nodeId], ring, quorum, deciding).quorate);

function toleratesFewerFailures(before: CorosyncConf, after: CorosyncConf, reader: Reader): boolean {
  const old = votingOf(before, reader);
  const next = votingOf(after, reader);
  // Without a quorum provider no failure is tolerated safely.
  if (!old.isCounted || JSON.stringify(old) === JSON.stringify(next)) return false;
  return (
    !next.isCounted ||
    listExpendableNodes(next).length < listExpendableNodes(old).length ||
    [survivableAtOnce, survivableFailures].some(
      (count) => count(next.ring, next.quorum, next.deciding) < count(old.ring, old.quorum, old.deciding),
    )
  );
}
