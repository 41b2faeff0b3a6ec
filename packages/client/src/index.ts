export type { CallRegistry } from './admin/registry-calls.ts';
export { Repositories } from './admin/repositories.ts';
export { type NamedDifference, Snapshots } from './admin/snapshots.ts';
export { Volumes } from './admin/volumes.ts';
export { certificateLife } from './cluster/certificate-watch.ts';
export { Cluster } from './cluster/cluster.ts';
export { type ClientIdentity, loadIdentity, loadMember } from './cluster/identity.ts';
export { ClusterClient, type ClusterClientOptions } from './cluster-client.ts';
