/** The settings of the programs that make a lab host a node of Kubernetes. */
import { join } from 'node:path';
import type { Host } from './host.ts';
import { Switch } from './switch.ts';

/** The control plane is on h1. That is also the first address for Services, so pods find the API without kube-proxy. */
export const API_ADDRESS = Switch.address(1);
/** Busybox. Its command waits for ever, so it also serves as the sandbox of each pod. */
export const BASE_IMAGE = 'localhost/busybox:lab';

/** The command lines of the control plane. `folder` has the keys. */
export function controlPlane(folder: string): string[] {
  const [cert, accounts] = [join(folder, 'api.crt'), join(folder, 'accounts.key')];
  const client = `--kubeconfig ${join(folder, 'kubeconfig')} --leader-elect=false --secure-port 0`;
  const api = [
    `--etcd-servers http://127.0.0.1:2379 --advertise-address ${API_ADDRESS} --secure-port 443`,
    `--tls-cert-file ${cert} --tls-private-key-file ${join(folder, 'api.key')}`,
    `--token-auth-file ${join(folder, 'tokens.csv')} --authorization-mode RBAC`,
    `--service-account-issuer lab --service-account-key-file ${accounts} --service-account-signing-key-file ${accounts}`,
    `--service-cluster-ip-range ${API_ADDRESS}/24 --kubelet-preferred-address-types InternalIP --allow-privileged`,
  ];
  return [
    'etcd --data-dir /var/lib/etcd/data',
    `kube-apiserver ${api.join(' ')}`,
    // The default folder for flex volumes is below /usr, which is the machine's.
    `kube-controller-manager ${client} --service-account-private-key-file ${accounts} --root-ca-file ${cert} --flex-volume-plugin-dir /var/lib/flex`,
    `kube-scheduler ${client}`,
  ];
}

/** For the administrator, and for all parts of Kubernetes. Pods have their service accounts. */
export function kubeconfig(folder: string, token: string): object {
  const cluster = {
    server: `https://${API_ADDRESS}`,
    'certificate-authority': join(folder, 'api.crt'),
  };
  return {
    apiVersion: 'v1',
    kind: 'Config',
    'current-context': 'lab',
    contexts: [{ name: 'lab', context: { cluster: 'lab', user: 'admin' } }],
    clusters: [{ name: 'lab', cluster }],
    users: [{ name: 'admin', user: { token } }],
  };
}

/** Pods reach the hosts, but not the pods of other hosts. */
export function podNetwork({ number }: Host): object {
  const ipam = { type: 'host-local', subnet: `10.79.${number}.0/24` };
  const bridge = { type: 'bridge', bridge: 'cni0', isDefaultGateway: true, ipMasq: true, ipam };
  return { cniVersion: '0.4.0', name: 'lab', plugins: [bridge] };
}

/** `networks` is the folder that has the {@link podNetwork}. */
export function containerdSettings(networks: string): string {
  return `version = 2
disabled_plugins = ["io.containerd.internal.v1.opt"]
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "${BASE_IMAGE}"
# Without CAP_SYS_RESOURCE, no pod would start otherwise.
restrict_oom_score_adj = true
[plugins."io.containerd.grpc.v1.cri".cni]
bin_dir = "/usr/lib/cni"
conf_dir = "${networks}"
`;
}

/** The same on all hosts. */
export const KUBELET_SETTINGS = {
  apiVersion: 'kubelet.config.k8s.io/v1beta1',
  kind: 'KubeletConfiguration',
  containerRuntimeEndpoint: 'unix:///run/containerd/containerd.sock',
  cgroupDriver: 'cgroupfs',
  failCgroupV1: false,
  failSwapOn: false,
  // These four keep the kubelet from changing the machine; see kubelet-init.sh.
  protectKernelDefaults: true,
  oomScoreAdj: 0,
  makeIPTablesUtilChains: false,
  volumePluginDir: '/var/lib/flex',
  volumeStatsAggPeriod: '10s',
  // No image can be pulled again, so a full disk must neither evict pods nor delete images.
  evictionHard: { 'memory.available': '100Mi' },
  imageGCHighThresholdPercent: 100,
  // Only the lab's own network reaches a kubelet.
  authentication: { anonymous: { enabled: true }, webhook: { enabled: false } },
  authorization: { mode: 'AlwaysAllow' },
};
