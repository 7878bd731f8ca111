/** Finds all that is not as it was when a run ends. Pure. */
import { cephLosses, lossesIn } from './comparison.ts';
import type { Inquiry, SeenCluster } from './facts.ts';
import { findingsOf } from './gate-findings.ts';
import type { Fault } from './gates.ts';
import { keyOfWorkload } from '../health/baseline/workloads.ts';
import { ignoredByHa, ledgerOf, type Stray } from './ledger.ts';
import type { Run } from './run.ts';

function straysIn(run: Run, { guests }: SeenCluster): (Stray & { readonly node: string })[] {
  return ledgerOf(run).ran.flatMap(({ id, kind, name, nodes: [home = ''] }) => {
    const guest = guests.find(({ vmid }) => kind === 'guest' && `${vmid}` === id);
    const isAsBefore = guest === undefined || (guest.node === home && guest.state === 'running');
    return isAsBefore ? [] : [{ vmid: guest.vmid, name, home, node: guest.node }];
  });
}

const isOffline = ({ cluster }: SeenCluster, node: string): boolean =>
  cluster.nodes.some(({ name, state }) => name === node && state === 'absent');

/** A turn ends only with current replicas, unless the person has accepted an old one or has aborted. */
function oldReplicas({ abort, known, nodes }: Run, inquiry: Inquiry): Fault[] {
  if (abort === null && !known.some((key) => key.startsWith('replica:'))) return [];
  return nodes.flatMap(({ name: node, state }) => {
    // A question to a dead node would hold up the end of the run until it times out.
    const work = state === 'done' && !isOffline(inquiry.seen, node) ? inquiry.ask({ kind: 'work', node }) : null;
    const found = work?.ok === true ? findingsOf(inquiry.seen, node, work.value) : [];
    return found.flatMap(({ id, key, message }) => (id === 'replica' && key ? { key, text: message } : []));
  });
}

/** Returns the notes and the ledger of a run that ends now. After a second abort it asks the nodes nothing. */
export function differences(run: Run, inquiry: Inquiry): Pick<Run, 'ledger' | 'notes'> {
  const { seen } = inquiry;
  const mayAsk = !run.abort?.givenUp;
  const ceph = mayAsk ? cephLosses(run, inquiry, '') : null;
  const losses = [...lossesIn(run, seen, null), ...(ceph?.ok === true ? ceph.value : [])];
  const lost = [
    ...losses.map(({ item, text }) => ({ key: keyOfWorkload(item), text })),
    ...(mayAsk ? oldReplicas(run, inquiry) : []),
  ];
  const strays = straysIn(run, seen);
  const moved = strays.flatMap(({ home, name, node, vmid }) => {
    const isTold = (run.staying ?? []).some((guest) => guest.vmid === vmid && guest.node === node);
    return node === home || isTold ? [] : `${name} stays on ${node}.`;
  });
  const notes = [
    ...run.notes,
    ...lost.map(({ text }) => text),
    ...moved,
    ...run.nodes.flatMap(({ name, state }) => (state === 'done' && isOffline(seen, name) ? `${name} is offline.` : [])),
    ...ignoredByHa(run, seen).map(({ command, name }) => `HA ignores ${name}. Run "${command.join(' ')}".`),
    ...(ceph?.ok === false ? [`It is unknown whether all Ceph daemons are running. ${ceph.error}`] : []),
  ];
  return {
    ledger: {
      ...ledgerOf(run),
      strays: strays.map(({ home, name, vmid }) => ({ vmid, name, home })),
      lost: [...new Set(lost.map(({ key }) => key))],
    },
    notes: [...new Set(notes)],
  };
}
