/** Tells an orchestrator what the driver is: the Identity service, and the kubelet's registration. */
import type { Log } from '@holdfast/runtime';
import type { CallAnswers } from './protocol/serve.ts';
import { DRIVER_NAME } from './protocol/services.ts';

/** The answers of the Identity service. */
export function identityAnswers(version: string): CallAnswers {
  return {
    GetPluginInfo: () => ({ name: DRIVER_NAME, vendorVersion: version }),
    GetPluginCapabilities: () => ({
      capabilities: [
        { service: { type: 'CONTROLLER_SERVICE' } },
        { service: { type: 'GROUP_CONTROLLER_SERVICE' } },
        { volumeExpansion: { type: 'ONLINE' } },
      ],
    }),
    // A driver that is not ready gets restarted, which does not bring a quorum back.
    Probe: () => ({ ready: { value: true } }),
  };
}

/** The answers to a kubelet, which finds the driver at the socket `endpoint`. */
export function registrationAnswers(endpoint: string, log: Log): CallAnswers {
  return {
    GetInfo: () => ({
      type: 'CSIPlugin',
      name: DRIVER_NAME,
      endpoint,
      supportedVersions: ['1.0.0'],
    }),
    NotifyRegistrationStatus(told: { pluginRegistered: boolean; error: string }) {
      // After a failure, the kubelet tries again by itself.
      if (told.pluginRegistered) log.info({ event: 'csi.registered', endpoint });
      else log.error({ event: 'csi.not-registered', reason: told.error });
      return {};
    },
  };
}
