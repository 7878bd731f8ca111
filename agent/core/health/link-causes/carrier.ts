/** Finds the interfaces whose lack of a carrier takes a link down. The assessment and the diagnosis share this. Pure. */

interface Interface {
  readonly hasCarrier: boolean;
  /** The administrative state, where it is known. */
  readonly isUp?: boolean;
}

/** A bridge keeps its carrier for as long as a guest is attached, so the uplinks that `listBelow` returns decide. */
export function listDeadNics<Nic extends Interface>(nic: Nic, listBelow: (nic: Nic) => readonly Nic[]): Nic[] {
  if (nic.isUp === false) return [nic];
  const dead = listBelow(nic).map((lower) => listDeadNics(lower, listBelow));
  if (dead.length === 0) return nic.hasCarrier ? [] : [nic];
  return dead.every(({ length }) => length > 0) ? dead.flat() : [];
}
