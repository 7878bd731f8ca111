/** Creates, clones and restores guests through the agent of their node. */
import { nextNumber } from '../../../../agent/core/conf/guest-numbers.ts';
import { messageOf } from '../../../../agent/core/result.ts';
import type { GuestRequest } from '../../api.ts';
import { author } from '../../author.ts';
import type { Running } from '../../operations.ts';
import type { DriverContext } from '../driver.ts';
import { guestName, hostOfNode, placeOfOperation, type Making } from '../guest-operation.ts';
import { agentOn } from './members.ts';
import { throughAgent } from './through-agent.ts';

type Cloning = Extract<Making, { readonly kind: 'clone' }>;

/** The numbers that running operations will give to their guests, by cluster. Until then no node knows that they are taken. */
const promisedIn = new Map<string, Set<number>>();

/** Returns the id of the operation, whose `guests` has the number of the new guest. */
export async function makeGuest(context: DriverContext, id: string, request: Making): Promise<string> {
  const { fleet, operations } = context;
  const { kind, node } = request;
  const name = kind === 'restore' ? request.archive : request.name;
  const hostId = hostOfNode(fleet, id, node, name).id;
  const target = kind === 'clone' ? request.target : node;
  const targetId = hostOfNode(fleet, id, target, name).id;
  const promised = promisedIn.getOrInsert(id, new Set());
  // An operation may end during the search, after the agent has read the tree.
  const earlier = [...promised];
  const free = nextNumber(await agentOn(fleet, hostId).takenNumbers(), [...earlier, ...promised]);
  if (!free.ok) throw new Error(free.error);
  const vmid = free.value;
  const work = async (running: Running): Promise<void> => {
    const notes = await throughAgent(context, running, hostId, 'new', makingRequest(request, vmid));
    // A copy may have the addresses of a running guest, which nobody would see in a folded step. New options outdate the notes.
    if (kind === 'restore' || (kind === 'clone' && Object.keys(request.set).length === 0))
      for (const note of notes) running.addToResult(`Note: ${note}.`);
    if (kind !== 'clone') return;
    try {
      for (const next of afterClone(request, vmid)) {
        if (running.signal.aborted) throw new Error('Canceled.');
        await throughAgent(context, running, targetId, next.kind, next);
      }
    } catch (error) {
      throw new Error(`${guestName(name, vmid)} was cloned, but could not be configured: ${messageOf(error)}`, {
        cause: error,
      });
    }
  };
  const operation = operations.start(
    {
      kind: 'change-guests',
      title: kind === 'restore' ? `Restore ${name} on ${node}` : `Create ${name} on ${target}`,
      result: kind === 'restore' ? `The restored guest is on ${node}.` : `${name} is on ${target}.`,
      cancellable: true,
      locks: [`${id}/guest/${vmid}`],
      ...placeOfOperation(fleet, id, { doing: kind, vmids: [vmid] }),
    },
    (running) => work(running).finally(() => promised.delete(vmid)),
  );
  promised.add(vmid);
  return operation;
}

function makingRequest(request: Making, vmid: number): GuestRequest {
  const by = author();
  if (request.kind === 'clone') {
    const { full, name, target, vmid: source } = request;
    return { kind: 'clone', vmid: source, clone: { newid: vmid, name, full, target, by } };
  }
  const common = { vmid, storage: request.storage, start: request.start, by };
  if (request.kind === 'restore')
    return { kind: 'restore', restore: { ...common, archive: request.archive, unique: request.unique } };
  const named = { [request.guest === 'vm' ? 'name' : 'hostname']: request.name };
  const { password } = request;
  const login = password === undefined ? {} : { [request.guest === 'vm' ? 'cipassword' : 'password']: password };
  const options = { ...request.options, ...named, ...login };
  return {
    kind: 'create',
    guest: { ...common, kind: request.guest, options },
  };
}

function afterClone({ password, resize, set: options, start }: Cloning, vmid: number): GuestRequest[] {
  const set = { ...options, ...(password !== undefined && { cipassword: password }) };
  const by = author();
  const requests: GuestRequest[] = [];
  if (Object.keys(set).length > 0) requests.push({ kind: 'change', vmid, change: { set, remove: [], by } });
  if (resize !== null) requests.push({ kind: 'resize', vmid, resize: { ...resize, by } });
  if (start) requests.push({ kind: 'start', vmid, by });
  return requests;
}
