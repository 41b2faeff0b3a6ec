/** The services Controller and GroupController. They keep nothing: each call reads from the cluster how far an earlier one has come. */
import { KeyedQueue } from '@holdfast/attachment/keyed-queue';
import type { CallAnswers } from '../protocol/serve.ts';
import type { ClusterVolumes } from './cluster-volumes.ts';
import { GroupCalls } from './group-calls.ts';
import { SnapshotCalls } from './snapshot-calls.ts';
import { VolumeCalls } from './volume-calls.ts';

/** PUBLISH_UNPUBLISH_VOLUME is missing on purpose: a volume's shard decides which host has it, and sooner than Kubernetes. */
const CAPABILITIES = [
  'CREATE_DELETE_VOLUME',
  'LIST_VOLUMES',
  'GET_VOLUME',
  'VOLUME_CONDITION',
  'GET_VOLUME_HEALTH',
  'LIST_VOLUME_HEALTH',
  'CLONE_VOLUME',
  'EXPAND_VOLUME',
  'CREATE_DELETE_SNAPSHOT',
  'LIST_SNAPSHOTS',
  'SINGLE_NODE_MULTI_WRITER',
];

/** Calls that change one volume run one after the other. */
export function controllerAnswers(
  cluster: ClusterVolumes,
): Record<'controller' | 'groups', CallAnswers> {
  const queue = new KeyedQueue();
  const volumes = new VolumeCalls(cluster, queue);
  const snapshots = new SnapshotCalls(cluster, queue);
  const groupCalls = new GroupCalls(cluster, snapshots, queue);
  const controller: CallAnswers = {
    ControllerGetCapabilities: () => ({
      capabilities: CAPABILITIES.map((type) => ({ rpc: { type } })),
    }),
    CreateVolume: (request) => volumes.createVolume(request),
    DeleteVolume: (request) => volumes.deleteVolume(request),
    ControllerExpandVolume: (request) => volumes.expandVolume(request),
    ValidateVolumeCapabilities: (request) => volumes.validateVolumeCapabilities(request),
    ControllerGetVolume: (request) => volumes.getVolume(request),
    ListVolumes: (request) => volumes.listVolumes(request),
    ControllerGetVolumeHealth: (request) => volumes.getVolumeHealth(request),
    ControllerListVolumeHealth: (request) => volumes.listVolumeHealth(request),
    CreateSnapshot: (request) => snapshots.createSnapshot(request),
    DeleteSnapshot: (request) => snapshots.deleteSnapshot(request),
    ListSnapshots: (request) => snapshots.listSnapshots(request),
  };
  const groups: CallAnswers = {
    GroupControllerGetCapabilities: () => ({
      capabilities: [{ rpc: { type: 'CREATE_DELETE_GET_VOLUME_GROUP_SNAPSHOT' } }],
    }),
    CreateVolumeGroupSnapshot: (request) => groupCalls.createVolumeGroupSnapshot(request),
    DeleteVolumeGroupSnapshot: (request) => groupCalls.deleteVolumeGroupSnapshot(request),
    GetVolumeGroupSnapshot: (request) => groupCalls.getVolumeGroupSnapshot(request),
  };
  return { controller, groups };
}
