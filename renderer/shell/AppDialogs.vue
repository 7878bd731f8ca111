<script setup lang="ts">
import { defineAsyncComponent } from 'vue';
import AddressesDialog from '../features/addresses/AddressesDialog.vue';
import BridgeDialog from '../features/bridge/BridgeDialog.vue';
import GuestDialogs from '../features/guests/GuestDialogs.vue';
import HaDialogs from '../features/ha/HaDialogs.vue';
import HostDialog from '../features/hosts/HostDialog.vue';
import ImportHostsDialog from '../features/hosts/ImportHostsDialog.vue';
import OtherNodesDialog from '../features/hosts/OtherNodesDialog.vue';
import RemoveHostDialog from '../features/hosts/RemoveHostDialog.vue';
import UninstallAgentDialog from '../features/hosts/UninstallAgentDialog.vue';
import MonitoringKeyDialog from '../features/monitoring-key/MonitoringKeyDialog.vue';
import MarkDialog from '../features/color-and-read-only/MarkDialog.vue';
import MayStopDialog from '../features/may-stop/MayStopDialog.vue';
import CaptureDialog from '../features/captures/CaptureDialog.vue';
import ReportDialog from '../features/support-report/ReportDialog.vue';
import ChangeAddressDialog from '../features/topology/ChangeAddressDialog.vue';
import DrillDialog from '../features/drill/DrillDialog.vue';
import DissolveDialog from '../features/topology/DissolveDialog.vue';
import StandbyDialog from '../features/topology/StandbyDialog.vue';
import MarkOffDialog from '../features/topology/MarkOffDialog.vue';
import ShutdownDialog from '../features/shutdown/ShutdownDialog.vue';
import StartDialog from '../features/shutdown/StartDialog.vue';
import WakeDialog from '../features/topology/WakeDialog.vue';
import MoveEngineDialog from '../features/topology/MoveEngineDialog.vue';
import RemoveNodeDialog from '../features/topology/RemoveNodeDialog.vue';
import RestartEngineDialog from '../features/topology/RestartEngineDialog.vue';
import RenameDialog from '../features/topology/RenameDialog.vue';
import SeparateNodeDialog from '../features/topology/SeparateNodeDialog.vue';
import SetUpQDeviceDialog from '../features/qdevice/SetUpQDeviceDialog.vue';
import RemoveQDeviceDialog from '../features/qdevice/RemoveQDeviceDialog.vue';
import { useDialogs } from '../shared/stores/dialogs.ts';

const BuildDialog = defineAsyncComponent(() => import('../features/configuration/build/BuildDialog.vue'));
const RepairDialog = defineAsyncComponent(() => import('../features/repair/RepairDialog.vue'));

const dialogs = useDialogs();
</script>

<template>
  <template v-if="dialogs.current !== null">
    <HostDialog
      v-if="dialogs.current.kind === 'add-host'"
      :known="dialogs.current.known ?? {}"
      @close="dialogs.close()"
    />
    <HostDialog
      v-else-if="dialogs.current.kind === 'change-host'"
      :changed-id="dialogs.current.hostId"
      @close="dialogs.close()"
    />
    <CaptureDialog v-else-if="dialogs.current.kind === 'capture'" @close="dialogs.close()" />
    <ImportHostsDialog
      v-else-if="dialogs.current.kind === 'import-hosts'"
      :is-read-only="dialogs.current.isReadOnly === true"
      @close="dialogs.close()"
    />
    <OtherNodesDialog
      v-else-if="dialogs.current.kind === 'other-nodes'"
      :cluster-id="dialogs.current.clusterId"
      @close="dialogs.close()"
    />
    <RemoveNodeDialog
      v-else-if="dialogs.current.kind === 'remove-node'"
      :along-with="dialogs.current.alongWith"
      :cluster-id="dialogs.current.clusterId"
      :node-id="dialogs.current.nodeId"
      @close="dialogs.close()"
    />
    <SeparateNodeDialog
      v-else-if="dialogs.current.kind === 'separate-node'"
      :node-name="dialogs.current.name"
      :cluster-id="dialogs.current.clusterId"
      :node-id="dialogs.current.nodeId"
      @close="dialogs.close()"
    />
    <ChangeAddressDialog
      v-else-if="dialogs.current.kind === 'change-address'"
      :cluster-id="dialogs.current.clusterId"
      :subject="dialogs.current.subject"
      @close="dialogs.close()"
    />
    <RepairDialog
      v-else-if="dialogs.current.kind === 'repair'"
      :cluster-id="dialogs.current.clusterId"
      :first-request="dialogs.current.request"
      :opens-file="dialogs.current.opensFile"
      @close="dialogs.close()"
    />
    <BridgeDialog
      v-else-if="dialogs.current.kind === 'bridge'"
      :cluster-id="dialogs.current.clusterId"
      bridge="vmbr0"
      @close="dialogs.close()"
    />
    <DrillDialog
      v-else-if="dialogs.current.kind === 'drill'"
      :cluster-id="dialogs.current.clusterId"
      :fault="dialogs.current.fault"
      @close="dialogs.close()"
    />
    <DissolveDialog
      v-else-if="dialogs.current.kind === 'dissolve'"
      :cluster-id="dialogs.current.clusterId"
      @close="dialogs.close()"
    />
    <MoveEngineDialog
      v-else-if="dialogs.current.kind === 'move-engine'"
      :cluster-id="dialogs.current.clusterId"
      :to="dialogs.current.to"
      @close="dialogs.close()"
    />
    <RestartEngineDialog
      v-else-if="dialogs.current.kind === 'restart-engine'"
      :cluster-id="dialogs.current.clusterId"
      :node-id="dialogs.current.nodeId"
      @close="dialogs.close()"
    />
    <HaDialogs
      v-else-if="dialogs.current.kind === 'ha'"
      :cluster-id="dialogs.current.clusterId"
      :ask="dialogs.current.ask"
      @close="dialogs.close()"
    />
    <MayStopDialog
      v-else-if="dialogs.current.kind === 'may-stop'"
      :cluster-id="dialogs.current.clusterId"
      :node-id="dialogs.current.nodeId"
      @close="dialogs.close()"
    />
    <StandbyDialog
      v-else-if="dialogs.current.kind === 'standby'"
      :cluster-id="dialogs.current.clusterId"
      :node-id="dialogs.current.nodeId"
      @close="dialogs.close()"
    />
    <MarkOffDialog
      v-else-if="dialogs.current.kind === 'mark-off'"
      :cluster-id="dialogs.current.clusterId"
      :node-id="dialogs.current.nodeId"
      @close="dialogs.close()"
    />
    <StartDialog
      v-else-if="dialogs.current.kind === 'start-cluster'"
      :shutdown-id="dialogs.current.shutdownId"
      :name="dialogs.current.name"
      @close="dialogs.close()"
    />
    <ShutdownDialog
      v-else-if="dialogs.current.kind === 'shut-down-cluster'"
      :cluster-id="dialogs.current.clusterId"
      @close="dialogs.close()"
    />
    <WakeDialog
      v-else-if="dialogs.current.kind === 'wake'"
      :cluster-id="dialogs.current.clusterId"
      :node-id="dialogs.current.nodeId"
      @close="dialogs.close()"
    />
    <SetUpQDeviceDialog
      v-else-if="dialogs.current.kind === 'add-qdevice'"
      :typed="dialogs.current.typed ?? null"
      :cluster-id="dialogs.current.clusterId"
      @close="dialogs.close()"
    />
    <RemoveQDeviceDialog
      v-else-if="dialogs.current.kind === 'remove-qdevice'"
      :cluster-id="dialogs.current.clusterId"
      @close="dialogs.close()"
    />
    <AddressesDialog
      v-else-if="dialogs.current.kind === 'addresses'"
      :cluster-id="dialogs.current.clusterId"
      :link="dialogs.current.link"
      @close="dialogs.close()"
    />
    <RenameDialog
      v-else-if="dialogs.current.kind === 'rename'"
      :name="dialogs.current.name ?? null"
      :cluster-id="dialogs.current.clusterId"
      :node-id="dialogs.current.nodeId"
      @close="dialogs.close()"
    />
    <GuestDialogs
      v-else-if="dialogs.current.kind === 'guests'"
      :cluster-id="dialogs.current.clusterId"
      :ask="dialogs.current.ask"
      @close="dialogs.close()"
    />
    <BuildDialog
      v-else-if="dialogs.current.kind === 'build'"
      :document-id="dialogs.current.documentId"
      @close="dialogs.close()"
    />
    <ReportDialog
      v-else-if="dialogs.current.kind === 'support-report'"
      :cluster-id="dialogs.current.clusterId"
      :since-ms="dialogs.current.sinceMs"
      @close="dialogs.close()"
    />
    <MonitoringKeyDialog
      v-else-if="dialogs.current.kind === 'monitoring-key'"
      :cluster-id="dialogs.current.clusterId"
      @close="dialogs.close()"
    />
    <MarkDialog
      v-else-if="dialogs.current.kind === 'mark'"
      :cluster-id="dialogs.current.clusterId"
      @close="dialogs.close()"
    />
    <RemoveHostDialog
      v-else-if="dialogs.current.kind === 'remove-host'"
      :host-id="dialogs.current.hostId"
      @close="dialogs.close()"
    />
    <UninstallAgentDialog
      v-else-if="dialogs.current.kind === 'uninstall-agent'"
      :host-id="dialogs.current.hostId"
      @close="dialogs.close()"
    />
  </template>
</template>
