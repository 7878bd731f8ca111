/** Drafts a corosync.conf for a Pacemaker node whose file is empty or missing. The CIB has the name of the cluster, and the names and ids of its nodes. */
import { newConf, setValue } from '../conf/index.ts';

const readName = (tag: string, attribute: string): string | undefined =>
  new RegExp(`\\s${attribute}="(\\w[\\w.-]*)"`).exec(tag)?.[1];

/** It has the defaults of `pcs cluster setup`, which uses the node names as addresses. Null when the CIB lacks these facts. */
export function draftConfFromCib(xml: string): string | null {
  const clusterName = readName(/<nvpair [^>]*name="cluster-name"[^>]*>/.exec(xml)?.[0] ?? '', 'value');
  const nodes = (xml.match(/<node [^>]*>/g) ?? []).flatMap((tag) => {
    const name = readName(tag, 'uname');
    const nodeId = Number(readName(tag, 'id'));
    const isMember = name !== undefined && Number.isInteger(nodeId) && readName(tag, 'type') !== 'remote';
    return isMember ? { name, nodeId, votes: 1, addresses: [{ link: 0, address: name }] } : [];
  });
  // Debian's example cluster has one node.
  if (clusterName === undefined || nodes.length < 2) return null;
  const text = newConf({ clusterName, nodes, transport: 'knet', secauth: 'on' });
  return nodes.length === 2 ? setValue(text, 'quorum', 'two_node', '1') : text;
}
