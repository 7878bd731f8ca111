/** The interface between the build of a cluster (electron/host/build) and the driver that creates it. */
import type { LinkAddress } from '../../../../agent/core/changes/join/new-node.ts';
import { model, parse } from '../../../../agent/core/conf/index.ts';
import type { CreateRequest } from '../../../../agent/rpc/api.ts';
import type { BuildRequest, ProcedurePlan } from '../../api.ts';
import type { RemoteHost } from '../../fleet/remote-host.ts';
import type { Running } from '../../operations.ts';
import type { HostStep } from '../adopted/membership/procedure.ts';

export interface DesignedNode {
  readonly link: RemoteHost;
  readonly name: string;
  readonly nodeId: number;
  readonly addresses: readonly LinkAddress[];
  /** An earlier attempt at this build has put it into the cluster. */
  readonly isMember: boolean;
}

export interface Design extends BuildRequest {
  /** The drawn file without its QDevice, which is added to the running cluster. */
  readonly text: string;
  readonly drawn: string;
  readonly clusterName: string;
  readonly nodes: readonly [DesignedNode, ...DesignedNode[]];
  /** Only a step may call this. */
  running(): Running;
}

export interface Creation extends Partial<Omit<ProcedurePlan, 'steps'>> {
  readonly tool: ProcedurePlan['tool'];
  /** A node of the cluster once `steps` have run. */
  readonly first: DesignedNode;
  /** These end with a running cluster. Unless one of them commits, a failure of any later step of the build undoes them. */
  readonly steps: readonly HostStep[];
  /** The nodes that join it afterwards, each with the command that does so. */
  readonly joins: readonly { readonly node: DesignedNode; readonly command: string }[];
  /** These run once the cluster has all its nodes and its QDevice. */
  readonly lastSteps?: readonly HostStep[];
}

/** The first node has one vote until the drawn file is applied, so that each join finds the usual quorum. */
export function toCreateRequest({ clusterName, engine, text }: Design, first: DesignedNode): CreateRequest {
  const { interfaces } = model(parse(text)).totem;
  const links = first.addresses.map((entry) => ({
    ...entry,
    priority: interfaces.find(({ linkNumber }) => linkNumber === entry.link)?.priority ?? null,
  }));
  return { clusterName, engine, links, linkMode: null, nodeId: first.nodeId, votes: 1 };
}
