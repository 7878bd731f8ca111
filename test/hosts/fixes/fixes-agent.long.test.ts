/** Runs the fixes for the faults of our agent. One cluster on the bundled engine serves all of them. */
import { after, before, describe } from 'node:test';
import { openAgentRig, type AgentRig } from '../../fixes/agent-rig.ts';
import { PROOFS as MEMBERS } from '../../fixes/proofs/agent-members.ts';
import { PROOFS as SERVICES } from '../../fixes/proofs/agent-services.ts';
import { testProofs } from '../../fixes/prove.ts';
import { whyNoHosts } from '../lab/host-lab.ts';

describe('the fixes on our agent', { skip: whyNoHosts() }, () => {
  let rig: AgentRig;
  before(async () => void (rig = await openAgentRig()));
  after(() => rig.close());

  describe('members', () => testProofs(() => rig, MEMBERS));
  describe('services', () => testProofs(() => rig, SERVICES));
});
