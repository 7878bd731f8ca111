/** Invariant 4: a ring id has one set of members, and a node never joins the same ring twice, even after losing its disk. */
import type { NodeId } from '../../../agent/core/totem/ids.ts';
import { showRing, type Checker, type Report, type View } from './checker.ts';

export class Views implements Checker {
  readonly invariant = 'views';
  private readonly report: Report;
  private readonly membersOf = new Map<string, string>();
  private readonly ringsOf = new Map<NodeId, Set<string>>();

  constructor(report: Report) {
    this.report = report;
  }

  view(node: NodeId, { regular, ring, members }: View): void {
    const name = showRing(ring);
    const list = members.join(' ');
    if (!members.includes(node)) this.report(this.invariant, `node ${node} is not in its own view ${name} {${list}}`);
    if (!regular) return;
    const rings = this.ringsOf.get(node) ?? new Set();
    this.ringsOf.set(node, rings);
    if (rings.has(name)) this.report(this.invariant, `ring ${name} came twice to node ${node}`);
    rings.add(name);
    const known = this.membersOf.get(name);
    if (known === undefined) this.membersOf.set(name, list);
    else if (known !== list) {
      this.report(this.invariant, `ring ${name} has members {${known}} for some and {${list}} for node ${node}`);
    }
  }
}
