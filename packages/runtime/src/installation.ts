/** Tells how Holdfast is installed where this process runs, so that messages give advice that works there. */
import { existsSync } from 'node:fs';

/** Made by docker/Dockerfile. A variable would not reach the plugin's commands. */
const IMAGE_MARK = '/.holdfast-image';
/** Written by docker/plugin/entrypoint. */
const PLUGIN_MARK = '/host/run/holdfast/plugin';

/** 'host': from the archive or a clone. The others run the image, which starts all parts by itself. */
export type InstallationKind = 'host' | 'container' | 'plugin' | 'pod';

/** That of this process. Other hosts may have another. */
export function installation(): InstallationKind {
  if (!existsSync(IMAGE_MARK)) return 'host';
  if (existsSync(PLUGIN_MARK)) return 'plugin';
  // The kubelet sets it in every container.
  return process.env['KUBERNETES_SERVICE_HOST'] === undefined ? 'container' : 'pod';
}

const ADVICE: Readonly<
  Record<InstallationKind, { readonly log: string; readonly restart: string }>
> = {
  host: {
    log: "'journalctl -u holdfast'",
    restart: "start Holdfast again ('systemctl restart holdfast', or 'holdfast run')",
  },
  container: {
    log: "'docker logs holdfast'",
    restart: "run 'docker restart holdfast'",
  },
  plugin: {
    log: "'journalctl -u docker'",
    restart: "run 'docker plugin disable -f holdfast' and 'docker plugin enable holdfast'",
  },
  pod: {
    log: "'kubectl logs' of Holdfast's pods on this node",
    restart: "delete Holdfast's pods on this node, which Kubernetes makes again",
  },
};

/** Where this host's log is read, as words for a message. */
export function logAdvice(): string {
  return ADVICE[installation()].log;
}

/** How all of Holdfast is started again on this host, as words for a message. */
export function restartAdvice(): string {
  return ADVICE[installation()].restart;
}

/** What to do about a part that does not run: `onHost` where people start it, and else to look why the image cannot. */
export function startAdvice(onHost: string): string {
  if (installation() === 'host') return onHost;
  return `Holdfast starts it by itself; if it stays away, the log says why (${logAdvice()})`;
}

/** Ends a message about a host that has just become a member. Empty in the image, which waits for that. */
export function firstStartAdvice(command: 'run' | 'mount' = 'run'): string {
  if (installation() !== 'host') return '';
  return `; then start this host with 'holdfast ${command}', unless a service does`;
}
