/** Computes a value for each resource from the values of those that it depends on, although constraints can form circles. Pure. */

interface Visit<Node> {
  readonly node: Node;
  readonly edges: readonly Node[];
  /** Its place among the nodes that have no value yet. */
  readonly position: number;
  /** The lowest such place that it reaches. */
  lowest: number;
  nextEdge: number;
}

/**
 * `fold` runs once for each circle, or for each node that is in none, and gets the values behind the edges that leave it. All nodes of a
 * circle share one value. This is Tarjan's algorithm for strongly connected components, without recursion because a chain can be long.
 */
export function foldGraph<Node, Value extends object>(
  edgesOf: (node: Node) => readonly Node[],
  fold: (circle: readonly [Node, ...Node[]], reached: readonly Value[]) => Value,
): (node: Node) => Value {
  const values = new Map<Node, Value>();
  function evaluate(start: Node): Value {
    const visits = new Map<Node, Visit<Node>>();
    const open: Visit<Node>[] = [];
    const callers: Visit<Node>[] = [];
    const enter = (node: Node): Visit<Node> => {
      const visit = { node, edges: edgesOf(node), position: open.length, lowest: open.length, nextEdge: 0 };
      visits.set(node, visit);
      open.push(visit);
      return visit;
    };
    const close = (first: Visit<Node>): Value => {
      const members = open.splice(first.position);
      const reached = members.flatMap(({ edges }) => edges.flatMap((other) => values.get(other) ?? []));
      const value = fold([first.node, ...members.slice(1).map(({ node }) => node)], reached);
      for (const { node } of members) values.set(node, value);
      return value;
    };
    for (let visit = enter(start); ;) {
      const other = visit.edges[visit.nextEdge++];
      if (other === undefined) {
        const caller = callers.pop();
        if (caller === undefined) return close(visit);
        if (visit.lowest === visit.position) close(visit);
        caller.lowest = Math.min(caller.lowest, visit.lowest);
        visit = caller;
      } else if (!values.has(other)) {
        const seen = visits.get(other);
        if (seen === undefined) {
          callers.push(visit);
          visit = enter(other);
        } else visit.lowest = Math.min(visit.lowest, seen.position);
      }
    }
  }
  return (node) => values.get(node) ?? evaluate(node);
}
