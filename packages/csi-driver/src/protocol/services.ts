/** The gRPC services, as the .proto files beside this one define them. */
import type { ServiceDefinition } from '@grpc/grpc-js';
import { loadSync } from '@grpc/proto-loader';

/** The name by which StorageClasses and PersistentVolumes name the driver. */
export const DRIVER_NAME = 'holdfast';

const DEFINITIONS = loadSync(['csi.proto', 'registration.proto'], {
  includeDirs: [import.meta.dirname],
  longs: Number,
  enums: String,
  defaults: true,
});

/** By their short names. */
export const SERVICES = {
  identity: DEFINITIONS['csi.v1.Identity'] as ServiceDefinition,
  controller: DEFINITIONS['csi.v1.Controller'] as ServiceDefinition,
  groups: DEFINITIONS['csi.v1.GroupController'] as ServiceDefinition,
  node: DEFINITIONS['csi.v1.Node'] as ServiceDefinition,
  registration: DEFINITIONS['pluginregistration.Registration'] as ServiceDefinition,
};
